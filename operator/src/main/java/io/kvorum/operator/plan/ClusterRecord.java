package io.kvorum.operator.plan;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/// The operator's persistent state for a cluster. It is stored in the StoreCluster's status.
///
/// Invariants: `bootstrapped` never becomes false again, only a recovery changes `clusterId`, and
/// `lastSerial` never decreases.
public record ClusterRecord(
    boolean bootstrapped,
    @Nullable String clusterId,
    int lastSerial,
    @Nullable Operation operation,
    @Nullable Replacement lastReplacement,
    long lastOperationId,
    DataOrigin origin) {

  public static final ClusterRecord NONE =
      new ClusterRecord(false, null, 0, null, null, 0, DataOrigin.NONE);

  /// The kinds of operation. Only one runs at a time.
  public enum Kind {
    BOOTSTRAP_CLUSTER("BootstrapCluster"),
    /// The cluster is started from existing volumes.
    TAKE_UP_VOLUMES("TakeUpVolumes"),
    RECOVER_QUORUM("RecoverQuorum"),
    ADD_MEMBER("AddMember"),
    REMOVE_MEMBER("RemoveMember"),
    REPLACE_MEMBER("ReplaceMember"),
    UPDATE_MEMBER("UpdateMember");

    private final String text;

    Kind(String text) {
      this.text = text;
    }

    public String text() {
      return text;
    }
  }

  /// The change in progress. It is saved with optimistic locking before the change is made, so only
  /// one of two operators can make it.
  public record Operation(long id, Kind kind, String target, Instant startedAt, String reason) {}

  /// The latest replacement of a failed member.
  public record Replacement(String member, Instant at, String reason) {}

  ClusterRecord formed(@Nullable String id) {
    return new ClusterRecord(
        true, id, lastSerial, operation, lastReplacement, lastOperationId, origin);
  }

  ClusterRecord begin(Kind kind, String target, Instant now, String reason) {
    long id = lastOperationId + 1;
    var begun = new Operation(id, kind, target, now, reason);
    return new ClusterRecord(
        bootstrapped, clusterId, lastSerial, begun, lastReplacement, id, origin);
  }

  ClusterRecord allocate(int serial) {
    return new ClusterRecord(
        bootstrapped, clusterId, serial, operation, lastReplacement, lastOperationId, origin);
  }

  ClusterRecord replacing(Replacement replacement) {
    return new ClusterRecord(
        bootstrapped, clusterId, lastSerial, operation, replacement, lastOperationId, origin);
  }

  ClusterRecord finished() {
    return new ClusterRecord(
        bootstrapped, clusterId, lastSerial, null, lastReplacement, lastOperationId, origin);
  }

  ClusterRecord restoring(RestoreRecord restore) {
    return with(new DataOrigin(restore, origin.recovery(), origin.lastRecovery()));
  }

  ClusterRecord recovering(@Nullable RecoveryRecord recovery) {
    return with(new DataOrigin(origin.restore(), recovery, origin.lastRecovery()));
  }

  ClusterRecord recovered(RecoveryRecord recovery) {
    return with(new DataOrigin(origin.restore(), null, recovery));
  }

  private ClusterRecord with(DataOrigin next) {
    return new ClusterRecord(
        bootstrapped, clusterId, lastSerial, operation, lastReplacement, lastOperationId, next);
  }
}
