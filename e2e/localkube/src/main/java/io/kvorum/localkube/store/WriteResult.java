package io.kvorum.localkube.store;

/// The result of a write.
public sealed interface WriteResult {

  /// It is done, and on disk.
  record Done(StoredObject stored) implements WriteResult {}

  /// Somebody else was first: the object exists already, is gone, or has another version.
  record Stale() implements WriteResult {}
}
