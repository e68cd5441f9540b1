package io.kvorum.operator.observe;

import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.api.model.ConditionBuilder;
import io.kvorum.crds.StoreOperation;
import io.kvorum.crds.StoreOperationSpec;
import io.kvorum.crds.StoreOperationStatus;
import io.kvorum.operator.plan.OperationRequest;
import io.kvorum.operator.plan.OperationRequest.Phase;
import io.kvorum.operator.plan.OperationRequest.Progress;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Converts StoreOperations to the planner's requests, and their progress back to a status.
public final class OperationMapper {

  private OperationMapper() {}

  /// The name of the operation's target cluster.
  public static String cluster(StoreOperation operation) {
    return text(Objects.requireNonNull(operation.getSpec().clusterRef()).name());
  }

  /// The unfinished operations, oldest first. Skips types that only a newer operator knows.
  public static List<OperationRequest> requests(Collection<StoreOperation> operations) {
    return operations.stream()
        .filter(each -> !each.isMarkedForDeletion() && !progress(each).phase().isFinal())
        .sorted(
            Comparator.comparing((StoreOperation each) -> each.getMetadata().getCreationTimestamp())
                .thenComparing(each -> each.getMetadata().getName()))
        .flatMap(each -> request(each).stream())
        .toList();
  }

  private static Optional<OperationRequest> request(StoreOperation operation) {
    StoreOperationSpec spec = operation.getSpec();

    String started = operation.getStatus() == null ? null : operation.getStatus().startedAt();
    return Stream.of(OperationRequest.Type.values())
        .filter(type -> type.text().equals(spec.type()))
        .findFirst()
        .map(type ->
            new OperationRequest(
                operation.getMetadata().getName(),
                operation.getMetadata().getUid(),
                type,
                text(member(spec)),
                progress(operation),
                started == null ? null : Instant.parse(started),
                spec.recoverQuorum() == null ? "" : text(spec.recoverQuorum().confirmClusterID())));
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
    StoreOperationStatus status = operation.getStatus();
    if (status == null) {
      return Progress.NONE;
    }
    Optional<Condition> ready = ready(status);
    return new Progress(
        phase(status),
        ready.map(Condition::getReason).orElse(""),
        ready.map(Condition::getMessage).orElse(""),
        text(status.member()),
        text(status.memberID()));
  }

  private static Phase phase(StoreOperationStatus status) {
    return Stream.of(Phase.RUNNING, Phase.SUCCEEDED, Phase.FAILED)
        .filter(phase -> phase.text().equals(status.phase()))
        .findFirst()
        .orElse(status.startedAt() == null ? Phase.QUEUED : Phase.WAITING);
  }

  /// Builds the operation's status for the given progress.
  public static StoreOperationStatus status(StoreOperation operation, Progress next, Instant now) {
    String time = now.truncatedTo(ChronoUnit.SECONDS).toString();
    Optional<StoreOperationStatus> before = Optional.ofNullable(operation.getStatus());
    boolean succeeded = next.phase() == Phase.SUCCEEDED;
    Condition ready =
        new ConditionBuilder()
            .withType("Ready")
            .withStatus(succeeded ? "True" : "False")
            .withReason(next.reason())
            .withMessage(next.message())
            .withObservedGeneration(operation.getMetadata().getGeneration())
            .withLastTransitionTime(
                before
                    .filter(_ -> !succeeded)
                    .flatMap(OperationMapper::ready)
                    .map(Condition::getLastTransitionTime)
                    .orElse(time))
            .build();
    return new StoreOperationStatus(
        next.phase().text(),
        next.member().isEmpty() ? null : next.member(),
        next.memberId().isEmpty() ? null : next.memberId(),
        next.phase() == Phase.QUEUED
            ? null
            : before.map(StoreOperationStatus::startedAt).orElse(time),
        next.phase().isFinal() ? time : null,
        List.of(ready));
  }

  private static Optional<Condition> ready(StoreOperationStatus status) {
    return Objects.requireNonNullElse(status.conditions(), List.<Condition>of()).stream()
        .findFirst();
  }

  private static String text(@Nullable String field) {
    return Objects.requireNonNullElse(field, "");
  }
}
