package io.kvorum.node.core.replica;

/// The log stage and the apply stage. Both accept tasks without blocking and run them later, in
/// order.
public interface Stages {
  void log(LogWork work);

  void apply(ApplyWork work);

  /// A snapshot of the leader is to be fetched; [Replica#snapshotFetched] or
  /// [Replica#snapshotFailed] tells the end. A second offer while a fetch runs is dropped.
  void fetch(SnapshotOffer offer);
}
