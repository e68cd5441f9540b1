package io.kvorum.plugin;

import io.fabric8.kubernetes.api.model.ContainerStatus;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.crds.ConfigSpec.AuditLevel;
import io.kvorum.crds.StoreCluster;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.MemberArguments;
import io.kvorum.operator.objects.PodPolicy;
import io.kvorum.operator.objects.PodTemplate;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The audit lines in the logs of a cluster's Pods, including those of each previous container.
final class AuditLogs {
  /// The log of a lost node fails only after a timeout, so the members are read side by side.
  private static final int MAX_CONCURRENT_READS = 9;

  /// What the lines can show.
  ///
  /// @param unread a sentence for each log that could not be read
  /// @param limits sentences about the audit level, and about how far the logs reach back
  record Coverage(List<String> unread, List<String> limits, boolean hasReadAny) {
    List<String> notes() {
      return Stream.concat(unread.stream(), limits.stream()).toList();
    }
  }

  /// What was read of one Pod.
  ///
  /// @param start the time of the first line that the latest container still has
  private record Reading(@Nullable Instant start, boolean hasRead, @Nullable String failure) {}

  private final PluginClient api;
  private final StoreCluster cluster;
  private final List<Pod> pods;

  AuditLogs(PluginClient api, StoreCluster cluster) {
    this.api = api;
    this.cluster = cluster;
    pods = api.objects(Pod.class, cluster);
  }

  /// Whether a member writes audit lines. Its Pod may be older than the spec, so the Pod decides.
  boolean isOn() {
    return pods.stream().anyMatch(pod -> level(pod) != AuditLevel.NONE);
  }

  /// Streams the lines to `sink`, which is never called by two threads at once.
  Coverage read(Consumer<String> sink) {
    List<Reading> readings =
        pods.stream()
            .gather(Gatherers.mapConcurrent(MAX_CONCURRENT_READS, pod -> read(pod, sink)))
            .toList();
    return new Coverage(
        readings.stream().flatMap(each -> Stream.ofNullable(each.failure())).toList(),
        Stream.of(lowLevel(), reach(readings)).flatMap(Optional::stream).toList(),
        readings.stream().anyMatch(Reading::hasRead));
  }

  private Reading read(Pod pod, Consumer<String> sink) {
    var reading = new Reading(null, false, null);
    for (boolean previous : containers(pod)) {
      try {
        Instant start = copy(pod, previous, sink);
        // The beginning of a log may have been rotated away, so an earlier one need not adjoin it.
        reading = reading.hasRead() ? reading : new Reading(start, true, null);
      } catch (IOException | KubernetesClientException e) {
        return new Reading(
            reading.start(),
            reading.hasRead(),
            "The lines of %s%s are missing, because its log cannot be read: %s"
                .formatted(
                    previous ? "the previous container of " : "",
                    PluginClient.name(pod),
                    api.explain(e)));
      }
    }
    return reading;
  }

  /// For each container that has a log, newest first: whether it is the previous one. A container
  /// that waits for a restart has its last run as both.
  private static List<Boolean> containers(Pod pod) {
    var containers = new ArrayList<Boolean>();
    for (ContainerStatus status : pod.getStatus().getContainerStatuses()) {
      if (status.getName().equals(PodTemplate.CONTAINER)) {
        if (status.getState() == null || status.getState().getWaiting() == null) {
          containers.add(false);
        }
        if (status.getLastState() != null && status.getLastState().getTerminated() != null) {
          containers.add(true);
        }
      }
    }
    return containers;
  }

  /// Returns the time of the log's first line.
  private @Nullable Instant copy(Pod pod, boolean previous, Consumer<String> sink)
      throws IOException {
    Instant start = null;
    try (var in =
        new BufferedReader(
            new InputStreamReader(
                api.log(pod, previous, -1).getLogInputStream(), StandardCharsets.UTF_8))) {
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        start = start == null ? LogsCommand.time(line).orElse(null) : start;
        if (AuditLine.isAudit(line)) {
          synchronized (this) {
            sink.accept(line);
          }
        }
      }
    }
    return start;
  }

  private static AuditLevel level(Pod pod) {
    List<String> arguments =
        pod.getSpec().getContainers().stream()
            .filter(container -> container.getName().equals(PodTemplate.CONTAINER))
            .flatMap(container -> container.getArgs().stream())
            .toList();
    return Stream.of(AuditLevel.values())
        .filter(level -> arguments.contains(MemberArguments.auditFlag(level)))
        .findFirst()
        .orElse(AuditLevel.NONE);
  }

  private Optional<String> lowLevel() {
    List<Pod> low = pods.stream().filter(pod -> level(pod) != AuditLevel.WRITES).toList();
    if (low.isEmpty()) {
      return Optional.empty();
    }
    if (ClusterSettings.of(cluster, PodPolicy.DEFAULT).spec().config().auditLevel()
        == AuditLevel.WRITES) {
      return Optional.of(
          "These members record no changes of keys until they are restarted with spec.config.auditLevel: Writes: %s."
              .formatted(low.stream().map(PluginClient::name).collect(Collectors.joining(", "))));
    }
    return Optional.of(
        (isOn()
                ? "The audit log records denied calls, but no changes of keys."
                : "The audit log is off, so no change is recorded.")
            + " To record them from now on, set spec.config.auditLevel to Writes.");
  }

  private Optional<String> reach(List<Reading> readings) {
    return readings.stream()
        .flatMap(each -> Stream.ofNullable(each.start()))
        .max(Comparator.naturalOrder())
        .filter(_ -> isOn())
        .map(start ->
            ("The members' logs reach back to %s. Earlier changes may be missing, and so are those"
                    + " that went through a Pod that no longer exists. For the time before a restore, add --file with the file that it has saved.")
                .formatted(start.truncatedTo(ChronoUnit.SECONDS)));
  }
}
