package io.kvorum.node.core.kv.read;

/// The current change of a walk, without the bytes of its key and value. A deletion has only a
/// position and a key.
public interface WalkedChange {

  /// The revision it was made in.
  long main();

  /// Its index among the changes of that revision.
  int sub();

  /// Whether it deleted the key.
  boolean isDeletion();

  long createRevision();

  long version();

  long lease();

  int keyLength();

  int valueLength();
}
