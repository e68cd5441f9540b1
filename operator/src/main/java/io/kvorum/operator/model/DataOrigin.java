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
/// @param source null if the cluster is older than that record, or has lost it
public record DataOrigin(
    @Nullable RestoreRecord restore,
    @Nullable RecoveryRecord recovery,
    @Nullable RecoveryRecord lastRecovery,
    @Nullable ImportStage importStage,
    boolean fenced,
    @Nullable SourceRecord source) {

  public static final DataOrigin NONE = new DataOrigin(null, null, null, null, false, null);

  /// How far an import has come. Clients can write in the last two stages.
  public enum ImportStage {
    STANDBY,
    DRAINING,
    OPEN
  }

  public DataOrigin at(ImportStage stage) {
    return new DataOrigin(restore, recovery, lastRecovery, stage, fenced, source);
  }

  public DataOrigin withFence(boolean isRaised) {
    return new DataOrigin(restore, recovery, lastRecovery, importStage, isRaised, source);
  }

  DataOrigin withSource(@Nullable SourceRecord next) {
    return new DataOrigin(restore, recovery, lastRecovery, importStage, fenced, next);
  }

  /// The [BootstrapSource#id] that the cluster was restored from. Its new volumes note it.
  public Optional<String> restoredSource() {
    return Optional.ofNullable(source)
        .filter(known -> known.verdict() == SourceRecord.Verdict.RESTORED)
        .map(SourceRecord::id);
  }

  /// Whether the data must be compared with the backups before a client sees it.
  public boolean keepsClientsOut() {
    return source != null && source.keepsClientsOut();
  }

  /// The latest recovery that has passed the point of no return.
  public @Nullable RecoveryRecord committedRecovery() {
    return recovery != null && recovery.stage() == RecoveryRecord.Stage.SWITCHING
        ? recovery
        : lastRecovery;
  }

  /// An import and an empty start are recorded as restores too, but bring no earlier users.
  public boolean hasRestoredUsers(boolean isImport) {
    RestoredData data = restore == null || isImport ? null : restore.data();
    return committedRecovery() != null || (data != null && !data.isEmpty());
  }

  /// The data that the latest recovery, or else the restore, started the cluster with.
  public Optional<RestoredData> latestData() {
    return Optional.ofNullable(committedRecovery())
        .map(RecoveryRecord::data)
        .or(() -> Optional.ofNullable(restore).map(RestoreRecord::data));
  }
}
