package io.kvorum.operator.cluster;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.kvorum.crds.ConditionType;
import io.kvorum.crds.Finding;
import io.kvorum.crds.OperationType;
import io.kvorum.crds.Reason;
import io.kvorum.crds.RunPhase;
import io.kvorum.crds.StoreOperation;
import io.kvorum.crds.StoreOperationSpec;
import io.kvorum.crds.StoreOperationStatus;
import io.kvorum.operator.kubernetes.ConditionList;
import io.kvorum.operator.kubernetes.SavedStatus;
import io.kvorum.operator.model.OperationRequest;
import io.kvorum.operator.model.OperationRequest.Phase;
import io.kvorum.operator.model.OperationRequest.Progress;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Converts StoreOperations to the planner's requests, and their progress back to a status.
public final class OperationMapper {

  private OperationMapper() {}

  /// The name of the operation's target cluster.
  public static String cluster(StoreOperation operation) {
    return operation.getSpec().clusterRef().name();
  }

  /// The unfinished operations, oldest first. Skips types that only a newer operator knows, and
  /// cut-overs, which do not queue.
  public static List<OperationRequest> requests(Collection<StoreOperation> operations) {
    return unfinished(operations, type -> type != OperationType.CUT_OVER);
  }

  static List<OperationRequest> unfinished(
      Collection<StoreOperation> operations, Predicate<OperationType> types) {
    return operations.stream()
        .filter(each ->
            !each.isMarkedForDeletion()
                && each.getSpec().type() != null
                && types.test(each.getSpec().type())
                && !progress(each).phase().isFinal())
        .sorted(
            Comparator.comparing((StoreOperation each) -> each.getMetadata().getCreationTimestamp())
                .thenComparing(each -> each.getMetadata().getName()))
        .map(OperationMapper::request)
        .toList();
  }

  private static OperationRequest request(StoreOperation operation) {
    StoreOperationSpec spec = operation.getSpec();
    return new OperationRequest(
        operation.getMetadata().getName(),
        operation.getMetadata().getUid(),
        spec.type(),
        text(member(spec)),
        progress(operation),
        SavedStatus.of(operation).startTime(),
        spec.restore() != null
            ? spec.restore().confirmClusterID()
            : spec.recoverQuorum() == null ? "" : spec.recoverQuorum().confirmClusterID(),
        spec.rollout() == null ? 0 : spec.rollout().clusterGeneration());
  }

  private static @Nullable String member(StoreOperationSpec spec) {
    if (spec.recoverQuorum() != null) {
      return spec.recoverQuorum().survivor();
    }
    if (spec.replaceMember() != null) {
      return spec.replaceMember().member();
    }
    return spec.moveLeader() == null ? null : spec.moveLeader().to();
  }

  public static Progress progress(StoreOperation operation) {
    StoreOperationStatus status = SavedStatus.of(operation);
    Finding ready =
        ConditionList.finding(status.conditions(), ConditionType.READY)
            .orElse(new Finding(Reason.QUEUED, ""));
    return new Progress(
        phase(status),
        ready.reason(),
        ready.message(),
        text(status.member()),
        text(status.memberID()),
        Objects.requireNonNullElse(status.preflightWarnings(), List.of()));
  }

  private static Phase phase(StoreOperationStatus status) {
    return Stream.of(Phase.RUNNING, Phase.SUCCEEDED, Phase.FAILED)
        .filter(phase -> phase.shown() == status.phase())
        .findFirst()
        .orElse(status.startTime() == null ? Phase.QUEUED : Phase.WAITING);
  }

  /// Writes the progress, with optimistic locking. What is still pending may be decided again.
  static StoreOperation write(
      KubernetesClient client, StoreOperation operation, Progress next, Instant now) {
    Instant time = now.truncatedTo(ChronoUnit.SECONDS);
    StoreOperationStatus before = SavedStatus.of(operation);
    RunPhase phase = next.phase().shown();
    Long generation = operation.getMetadata().getGeneration();
    ConditionList.Readiness readiness =
        switch (phase) {
          case PENDING, RUNNING -> ConditionList.Readiness.RECONCILING;
          case SUCCEEDED -> ConditionList.Readiness.READY;
          case FAILED -> ConditionList.Readiness.STALLED;
        };
    var status =
        new StoreOperationStatus(
            generation,
            phase,
            new ConditionList(before.conditions(), generation, now)
                .add(readiness, new Finding(next.reason(), next.message()))
                .list(),
            next.phase() == Phase.QUEUED
                ? null
                : before.startTime() == null || progress(operation).isStartedBy(next)
                    ? time
                    : before.startTime(),
            phase.isFinal() ? Objects.requireNonNullElse(before.completionTime(), time) : null,
            next.member().isEmpty() ? null : next.member(),
            next.memberId().isEmpty() ? null : next.memberId(),
            next.warnings().isEmpty() ? null : next.warnings());
    return status.equals(operation.getStatus())
        ? operation
        : SavedStatus.write(client, operation, status, phase != RunPhase.PENDING);
  }

  private static String text(@Nullable String field) {
    return Objects.requireNonNullElse(field, "");
  }
}
