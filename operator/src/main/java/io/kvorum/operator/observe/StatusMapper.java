package io.kvorum.operator.observe;

import io.kvorum.crds.OperationStatus;
import io.kvorum.crds.ReplacementStatus;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.crds.StoreMember;
import io.kvorum.crds.StoreMemberStatus;
import io.kvorum.operator.plan.ClusterRecord;
import io.kvorum.operator.plan.StoreMemberRecord;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Converts between the planner's records and the status fields that store them.
public final class StatusMapper {

  private StatusMapper() {}

  public static ClusterRecord clusterRecord(@Nullable StoreClusterStatus status) {
    if (status == null) {
      return ClusterRecord.NONE;
    }
    return new ClusterRecord(
        Boolean.TRUE.equals(status.bootstrapped()),
        status.clusterID(),
        Objects.requireNonNullElse(status.lastSerial(), 0),
        operation(status.operation()),
        replacement(status.lastReplacement()),
        Objects.requireNonNullElse(status.lastOperationID(), 0L),
        OriginMapper.origin(status));
  }

  private static ClusterRecord.@Nullable Operation operation(@Nullable OperationStatus text) {
    if (text == null || text.target() == null || text.startedAt() == null) {
      return null;
    }
    for (ClusterRecord.Kind kind : ClusterRecord.Kind.values()) {
      if (kind.text().equals(text.kind())) {
        return new ClusterRecord.Operation(
            Objects.requireNonNullElse(text.id(), 0L),
            kind,
            text.target(),
            Instant.parse(text.startedAt()),
            Objects.requireNonNullElse(text.reason(), ""));
      }
    }
    return null;
  }

  private static ClusterRecord.@Nullable Replacement replacement(@Nullable ReplacementStatus text) {
    return text == null || text.member() == null || text.time() == null
        ? null
        : new ClusterRecord.Replacement(
            text.member(),
            Instant.parse(text.time()),
            Objects.requireNonNullElse(text.reason(), ""));
  }

  public static @Nullable OperationStatus text(
      ClusterRecord.@Nullable Operation operation, String message) {
    return operation == null
        ? null
        : new OperationStatus(
            operation.id(),
            operation.kind().text(),
            operation.target(),
            operation.startedAt().toString(),
            operation.reason(),
            message);
  }

  public static @Nullable ReplacementStatus text(ClusterRecord.@Nullable Replacement replacement) {
    return replacement == null
        ? null
        : new ReplacementStatus(
            replacement.member(), replacement.at().toString(), replacement.reason());
  }

  public static StoreMemberRecord record(StoreMember member) {
    String announced = Objects.requireNonNullElse(member.getSpec().peerURL(), "");
    StoreMemberStatus status = member.getStatus();
    if (status == null) {
      return StoreMemberRecord.announced(announced);
    }
    return new StoreMemberRecord(
        phase(status.phase()),
        Objects.requireNonNullElse(status.peerURL(), announced),
        status.memberID(),
        status.volumeUID(),
        outage(status),
        Objects.requireNonNullElse(status.reason(), ""));
  }

  private static StoreMemberRecord.@Nullable Outage outage(StoreMemberStatus status) {
    if (status.suspectSince() == null) {
      return null;
    }
    Instant since = Instant.parse(status.suspectSince());
    return new StoreMemberRecord.Outage(
        since, status.suspectSeen() == null ? since : Instant.parse(status.suspectSeen()));
  }

  private static StoreMemberRecord.Phase phase(@Nullable String text) {
    for (StoreMemberRecord.Phase phase : StoreMemberRecord.Phase.values()) {
      if (phase.text().equals(text)) {
        return phase;
      }
    }
    return StoreMemberRecord.Phase.JOINING;
  }

  public static StoreMemberStatus text(StoreMemberRecord record) {
    StoreMemberRecord.Outage outage = record.outage();
    return new StoreMemberStatus(
        record.phase().text(),
        record.memberId(),
        record.peerUrl(),
        record.volumeUid(),
        outage == null ? null : outage.since().toString(),
        outage == null ? null : outage.seen().toString(),
        record.reason().isEmpty() ? null : record.reason());
  }
}
