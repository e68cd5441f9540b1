package io.kvorum.operator.observe;

import static java.util.Objects.requireNonNullElse;

import io.kvorum.crds.RecoveryStatus;
import io.kvorum.crds.RestoreStatus;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.operator.plan.DataOrigin;
import io.kvorum.operator.plan.RecoveryRecord;
import io.kvorum.operator.plan.RestoreRecord;
import io.kvorum.operator.plan.RestoredData;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Converts between the planner's [DataOrigin] and the status fields that store it.
public final class OriginMapper {

  private OriginMapper() {}

  static DataOrigin origin(StoreClusterStatus status) {
    return new DataOrigin(
        restore(status.restore()), recovery(status.recovery()), recovery(status.lastRecovery()));
  }

  private static @Nullable RestoreRecord restore(@Nullable RestoreStatus status) {
    return status == null
        ? null
        : new RestoreRecord(
            orEmpty(status.member()),
            orEmpty(status.settings()),
            failure(status.failure()),
            data(status.data()));
  }

  private static RestoreRecord.@Nullable Failure failure(RestoreStatus.@Nullable Failure status) {
    return status == null
        ? null
        : new RestoreRecord.Failure(
            orEmpty(status.jobUID()),
            orEmpty(status.reason()),
            orEmpty(status.message()),
            requireNonNullElse(status.count(), 1),
            status.time() == null ? Instant.EPOCH : Instant.parse(status.time()));
  }

  private static @Nullable RestoredData data(RestoreStatus.@Nullable Data status) {
    return status == null
        ? null
        : new RestoredData(
            orEmpty(status.source()),
            requireNonNullElse(status.revision(), 0L),
            orEmpty(status.time()),
            orEmpty(status.clusterID()),
            requireNonNullElse(status.seconds(), 0.0),
            orEmpty(status.warning()));
  }

  private static @Nullable RecoveryRecord recovery(@Nullable RecoveryStatus status) {
    return status == null
        ? null
        : new RecoveryRecord(
            orEmpty(status.operationUID()),
            orEmpty(status.survivor()),
            orEmpty(status.formerClusterID()),
            orEmpty(status.member()),
            orEmpty(status.peerURL()),
            new RecoveryRecord.Shortfall(
                requireNonNullElse(status.missingVoters(), 1),
                requireNonNullElse(status.lostNodes(), List.<String>of())),
            stage(orEmpty(status.stage())),
            data(status.data()),
            requireNonNullElse(status.highestRevision(), 0L),
            status.reason() == null
                ? null
                : new RecoveryRecord.Refusal(status.reason(), orEmpty(status.message())));
  }

  /// No guess is safe: one stage deletes the new volume, and another retires the old ones.
  private static RecoveryRecord.Stage stage(String text) {
    return Stream.of(RecoveryRecord.Stage.values())
        .filter(stage -> stage.text().equals(text))
        .findFirst()
        .orElseThrow(() ->
            new IllegalStateException(
                "the recovery in the status has the unknown stage '%s'; upgrade the operator"
                    .formatted(text)));
  }

  public static @Nullable RestoreStatus text(@Nullable RestoreRecord restore) {
    if (restore == null) {
      return null;
    }
    RestoreRecord.Failure failure = restore.failure();
    return new RestoreStatus(
        restore.member(),
        restore.settings(),
        failure == null
            ? null
            : new RestoreStatus.Failure(
                failure.jobUid(),
                failure.reason(),
                failure.message(),
                failure.count(),
                failure.at().toString()),
        text(restore.data()));
  }

  public static @Nullable RecoveryStatus text(@Nullable RecoveryRecord recovery) {
    if (recovery == null) {
      return null;
    }
    RecoveryRecord.Refusal failure = recovery.failure();
    return new RecoveryStatus(
        recovery.requestUid(),
        recovery.survivor(),
        recovery.formerClusterId(),
        recovery.member(),
        recovery.peerUrl(),
        recovery.shortfall().voters(),
        recovery.shortfall().lostNodes(),
        recovery.stage().text(),
        text(recovery.data()),
        recovery.highestRevision() == 0 ? null : recovery.highestRevision(),
        failure == null ? null : failure.reason(),
        failure == null ? null : failure.message());
  }

  private static RestoreStatus.@Nullable Data text(@Nullable RestoredData data) {
    return data == null
        ? null
        : new RestoreStatus.Data(
            data.source().isEmpty() ? null : data.source(),
            data.revision(),
            data.time().isEmpty() ? null : data.time(),
            data.clusterId(),
            data.seconds(),
            data.warning().isEmpty() ? null : data.warning());
  }

  private static String orEmpty(@Nullable String field) {
    return requireNonNullElse(field, "");
  }
}
