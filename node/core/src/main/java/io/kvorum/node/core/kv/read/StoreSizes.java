package io.kvorum.node.core.kv.read;

import io.kvorum.node.core.kv.store.KvStore;

/// How big the state is, in bytes. `onDisk` is never below `inUse`, and neither is ever 0.
///
/// @param onDisk `dbSize`: the size of the files, including unflushed data
/// @param inUse `dbSizeInUse`: the retained keys, values and history. The quota applies to it
public record StoreSizes(long onDisk, long inUse) {

  /// Returns the sizes at a view. Compressed files may be smaller than `inUse`. That would look
  /// like an error, so `onDisk` is raised to match.
  public static StoreSizes of(KvStore store, ReadView view) {
    long inUse = view.bytesInUse();
    return new StoreSizes(Math.max(store.bytesOnDisk(), inUse), inUse);
  }
}
