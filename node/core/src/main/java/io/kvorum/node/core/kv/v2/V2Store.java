package io.kvorum.node.core.kv.v2;

import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.V2Command;
import io.kvorum.node.core.kv.store.KvStore;

/// The state machine's only entry into API v2. One instance buffers the changes of one batch.
public interface V2Store {

  /// Starts a batch of changes on top of the store.
  static V2Store over(KvStore store) {
    return new V2Overlay(store);
  }

  /// Returns the tree as a snapshot of the store shows it.
  static V2View view(KvStore.Reader snapshot) {
    return new V2View(snapshot);
  }

  /// Applies a command and returns `V2Done`, `V2Expired` or `V2Rejected`.
  ///
  /// @param revision the current v3 revision, which API v2 reports but never changes
  Outcome apply(V2Command command, long revision, MemoryLimit limit);

  /// Returns the approximate size of the buffered changes.
  int sizeBytes();

  /// Moves the buffered changes into the store's batch.
  void drainTo(KvStore.Batch batch);

  /// Bounds the memory of a command, which may change any number of nodes.
  interface MemoryLimit {

    /// Marks a point at which the changes so far may be written to the store.
    void maybeCommitPart();

    /// Reserves memory for events; false if there is none left.
    boolean maybeReserveEvents(long bytes);
  }
}
