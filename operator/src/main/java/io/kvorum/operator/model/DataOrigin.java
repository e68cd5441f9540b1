package io.kvorum.operator.model;

import io.kvorum.crds.RestoredData;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The part of the [ClusterRecord] about data that the cluster did not write itself.
///
/// @param recovery the recovery in progress
/// @param lastRecovery the latest recovery that was completed
/// @param importStage as last read from the store; null without an import, and just after a
///   recovery
/// @param fenced whether a cut-over has fenced this cluster, as last seen
public record DataOrigin(
    @Nullable RestoreRecord restore,
    @Nullable RecoveryRecord recovery,
    @Nullable RecoveryRecord lastRecovery,
    @Nullable ImportStage importStage,
    boolean fenced) {

  public static final DataOrigin NONE = new DataOrigin(null, null, null, null, false);

  /// How far an import has come. Clients can write in the last two stages.
  public enum ImportStage {
    STANDBY,
    DRAINING,
    OPEN
  }

  public DataOrigin at(ImportStage stage) {
    return new DataOrigin(restore, recovery, lastRecovery, stage, fenced);
  }

  public DataOrigin withFence(boolean isRaised) {
    return new DataOrigin(restore, recovery, lastRecovery, importStage, isRaised);
  }

  /// The latest recovery that has passed the point of no return.
  public @Nullable RecoveryRecord committedRecovery() {
    return recovery != null && recovery.stage() == RecoveryRecord.Stage.SWITCHING
        ? recovery
        : lastRecovery;
  }

  /// An import is recorded as a restore, but its users are current.
  public boolean hasRestoredUsers(boolean isImport) {
    return committedRecovery() != null || (restore != null && !isImport);
  }

  /// The data that the latest recovery, or else the restore, started the cluster with.
  public Optional<RestoredData> latestData() {
    return Optional.ofNullable(committedRecovery())
        .map(RecoveryRecord::data)
        .or(() -> Optional.ofNullable(restore).map(RestoreRecord::data));
  }
}
