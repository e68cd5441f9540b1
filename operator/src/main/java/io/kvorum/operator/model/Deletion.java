package io.kvorum.operator.model;

import java.util.SortedMap;

/// What was observed of a StoreCluster that is being deleted, or is gone.
///
/// @param volumes for each volume, whether the cluster owns it. Kubernetes deletes those it owns.
public record Deletion(Stage stage, boolean orphans, SortedMap<String, Boolean> volumes) {
  /// How far the deletion has come.
  public enum Stage {
    /// The operator's finalizer keeps the StoreCluster.
    WAITS_FOR_OPERATOR,
    /// The StoreCluster was deleted at once, because it had no finalizer yet.
    SKIPPED_FINALIZER,
    /// Nothing is left to do, or nothing is known.
    SETTLED
  }
}
