package io.kvorum.node.etcdformat.bolt;

/// Iterates over the rows to write into a bucket, in ascending order of the keys' unsigned bytes.
/// Each row is copied directly into its page.
public interface BoltRows extends AutoCloseable {

  /// Moves to the next row; false when there is none.
  boolean next();

  int keyBytes();

  int valueBytes();

  /// Writes the key into the array at offset `at`.
  void writeKey(byte[] into, int at);

  /// Writes the value into the array at offset `at`.
  void writeValue(byte[] into, int at);

  @Override
  void close();
}
