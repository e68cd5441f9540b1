package io.kvorum.node.core.kv.read;

/// Iterates over changes in history order, with their keys and values.
public interface ChangeWalk extends WalkedChange, AutoCloseable {
  /// Moves to the next change; false when there is none.
  boolean next();

  /// Copies the current key into the array at offset `from`.
  void copyKey(byte[] into, int from);

  /// Copies the current value into the array at offset `from`.
  void copyValue(byte[] into, int from);

  @Override
  void close();
}
