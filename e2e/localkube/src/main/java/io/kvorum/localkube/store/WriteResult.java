package io.kvorum.localkube.store;

/// The result of a write.
public sealed interface WriteResult {

  /// The write succeeded and is on disk.
  record Done(VersionedObject stored) implements WriteResult {}

  /// A conflict: the object already exists, is gone, or has another version.
  record Stale() implements WriteResult {}
}
