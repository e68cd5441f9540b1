package io.kvorum.operator.plan;

import org.jspecify.annotations.Nullable;

/// The part of the [ClusterRecord] about data that the cluster did not write itself.
///
/// @param recovery the recovery in progress
/// @param lastRecovery the latest recovery that was completed
public record DataOrigin(
    @Nullable RestoreRecord restore,
    @Nullable RecoveryRecord recovery,
    @Nullable RecoveryRecord lastRecovery) {

  public static final DataOrigin NONE = new DataOrigin(null, null, null);

  /// The latest recovery that has passed the point of no return.
  public @Nullable RecoveryRecord committedRecovery() {
    return recovery != null && recovery.stage() == RecoveryRecord.Stage.SWITCHING
        ? recovery
        : lastRecovery;
  }
}
