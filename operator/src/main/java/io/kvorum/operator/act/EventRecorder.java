package io.kvorum.operator.act;

import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.EventBuilder;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.crds.RestoreStatus;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.operator.plan.Step;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Records Kubernetes Events for a cluster: the steps that were taken, and new problems.
public final class EventRecorder {

  private static final Logger LOG = LoggerFactory.getLogger(EventRecorder.class);

  /// The conditions that report a problem when they are true.
  private static final Set<String> PROBLEM_CONDITIONS =
      Set.of("Stalled", "Degraded", "DataLossPossible");

  private final KubernetesClient client;
  private final String identity;

  public EventRecorder(KubernetesClient client, String identity) {
    this.client = client;
    this.identity = identity;
  }

  public void recordStep(StoreCluster cluster, Step step, StepOutcome outcome) {
    String reason = step.eventReason();
    if (!reason.isEmpty() && outcome instanceof StepOutcome.Made) {
      String subject = step.member().isEmpty() ? "" : step.member() + ": ";
      write(event(cluster, "Normal", reason, subject + step.reason()));
    }
  }

  /// Records an Event about any object.
  public void record(HasMetadata about, boolean warning, String reason, String message) {
    write(event(about, warning ? "Warning" : "Normal", reason, message));
  }

  /// Records a Warning for each problem that is in the new status but not in the old one.
  public void warn(StoreCluster cluster, StoreClusterStatus now) {
    List<String> before = troubles(cluster.getStatus()).map(Condition::getReason).toList();
    var told = new HashSet<String>();
    troubles(now)
        .filter(trouble -> !before.contains(trouble.getReason()) && told.add(trouble.getReason()))
        .forEach(
            trouble -> write(event(cluster, "Warning", trouble.getReason(), trouble.getMessage())));
    String warning = restoreWarning(now);
    if (!warning.isEmpty() && !warning.equals(restoreWarning(cluster.getStatus()))) {
      write(event(cluster, "Warning", "RestoredWithWarning", warning));
    }
  }

  private static String restoreWarning(@Nullable StoreClusterStatus status) {
    return Optional.ofNullable(status)
        .map(StoreClusterStatus::restore)
        .map(RestoreStatus::data)
        .map(RestoreStatus.Data::warning)
        .orElse("");
  }

  private static Stream<Condition> troubles(@Nullable StoreClusterStatus status) {
    return status == null || status.conditions() == null
        ? Stream.empty()
        : status.conditions().stream()
            .filter(condition -> PROBLEM_CONDITIONS.contains(condition.getType()))
            .filter(condition -> condition.getStatus().equals("True"));
  }

  private void write(Event event) {
    try {
      client.resource(event).create();
    } catch (KubernetesClientException e) {
      LOG.debug("could not write an Event", e);
    }
  }

  private Event event(HasMetadata about, String type, String reason, String message) {
    String now = Instant.now().truncatedTo(ChronoUnit.SECONDS).toString();
    return new EventBuilder()
        .withNewMetadata()
        .withGenerateName(about.getMetadata().getName() + "-")
        .withNamespace(about.getMetadata().getNamespace())
        .endMetadata()
        .withNewInvolvedObject()
        .withApiVersion(about.getApiVersion())
        .withKind(about.getKind())
        .withName(about.getMetadata().getName())
        .withNamespace(about.getMetadata().getNamespace())
        .withUid(about.getMetadata().getUid())
        .endInvolvedObject()
        .withType(type)
        .withReason(reason)
        .withMessage(message)
        .withFirstTimestamp(now)
        .withLastTimestamp(now)
        .withCount(1)
        .withReportingComponent(StepExecutor.FIELD_MANAGER)
        .withReportingInstance(identity)
        .withNewSource()
        .withComponent(StepExecutor.FIELD_MANAGER)
        .endSource()
        .build();
  }
}
