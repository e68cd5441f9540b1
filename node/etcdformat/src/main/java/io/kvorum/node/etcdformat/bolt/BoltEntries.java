package io.kvorum.node.etcdformat.bolt;

/// Iterates over keys and values in ascending order of the keys' unsigned bytes.
public interface BoltEntries extends AutoCloseable {

  /// Moves to the next entry; false when there is none.
  boolean next();

  /// The current entry's key.
  byte[] key();

  /// The current entry's value.
  byte[] value();

  @Override
  void close();
}
