package io.kvorum.localkube.store;

import org.jspecify.annotations.Nullable;

/// One change of one object, in the order of versions.
///
/// @param version the store's version after the change
/// @param before the object before, or null when it was created
/// @param after the object after, or null when it was deleted
public record ObjectChange(
    long version, @Nullable VersionedObject before, @Nullable VersionedObject after) {

  public ObjectKey key() {
    VersionedObject either = after != null ? after : before;
    if (either == null) {
      throw new IllegalStateException("a change of nothing");
    }
    return either.key();
  }
}
