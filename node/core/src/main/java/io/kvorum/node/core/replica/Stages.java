package io.kvorum.node.core.replica;

/// The log stage and the apply stage. Both accept tasks without blocking and run them later, in
/// order.
public interface Stages {
  void log(LogWork work);

  void apply(ApplyWork work);

  /// Fetches the leader's snapshot, then calls [Replica#snapshotFetched] or
  /// [Replica#snapshotFailed]. An offer that arrives during a fetch is dropped.
  void fetch(SnapshotOffer offer);
}
