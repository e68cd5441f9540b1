package io.kvorum.operator.kubectl;

import io.fabric8.kubernetes.api.model.Condition;
import io.kvorum.crds.MemberStatus;
import io.kvorum.crds.StoreBackupSchedule;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.operator.plan.OperationRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The output of `status`: the cluster's status, and what to do next.
///
/// @param details the reasons for the verdict, and other useful facts
public record StatusView(
    String namespace,
    String name,
    String verdict,
    String summary,
    String next,
    List<String> details,
    List<MemberStatus> members) {

  /// The labels of the operator's Pods.
  static final String OPERATOR_LABELS =
      "app.kubernetes.io/name=kvorum,app.kubernetes.io/component=operator";

  public static StatusView of(StoreCluster cluster, List<OperationRequest> operations) {
    StoreClusterStatus status =
        Objects.requireNonNullElse(cluster.getStatus(), StoreClusterStatus.EMPTY);
    return new StatusView(
        cluster.getMetadata().getNamespace(),
        PluginClient.name(cluster),
        Objects.requireNonNullElse(status.verdict(), "Unknown"),
        summary(status),
        next(cluster, status),
        details(status, operations),
        members(status));
  }

  /// A copy with a line for each schedule.
  StatusView with(List<StoreBackupSchedule> schedules) {
    List<String> lines =
        Stream.concat(details.stream(), schedules.stream().map(BackupCommand::line)).toList();
    return new StatusView(namespace, name, verdict, summary, next, lines, members);
  }

  static List<MemberStatus> members(@Nullable StoreClusterStatus status) {
    return status == null || status.members() == null ? List.of() : status.members();
  }

  private static String summary(StoreClusterStatus status) {
    return switch (status.verdict()) {
      case null -> "the operator has not reported a status yet";
      case "Hibernated" -> "all members are stopped, and their volumes are kept";
      case "Unknown" -> "the operator cannot tell whether it is available";
      case "Down" -> "no quorum" + membersDown(status);
      default ->
          status.mayFail() == null
              ? "it is not available yet"
              : "%d of %d voters are healthy, and %s may fail"
                  .formatted(
                      status.readyReplicas(),
                      status.votingMembers(),
                      status.mayFail() == 0 ? "none" : status.mayFail());
    };
  }

  private static String membersDown(StoreClusterStatus status) {
    String names = down(status).map(MemberStatus::name).collect(Collectors.joining(", "));
    return names.isEmpty() ? "" : ", and no response from " + names;
  }

  /// The voters that are not responding. The status has a version only for a responding member.
  private static Stream<MemberStatus> down(StoreClusterStatus status) {
    return members(status).stream().filter(m -> "Voter".equals(m.role()) && m.version() == null);
  }

  private static String next(StoreCluster cluster, StoreClusterStatus status) {
    if (status.verdict() == null
        || !Objects.equals(status.observedGeneration(), cluster.getMetadata().getGeneration())) {
      return "the operator has not seen the latest spec; if this persists, check that it"
          + " is running: kubectl get pods -A -l "
          + OPERATOR_LABELS;
    }
    if (Boolean.TRUE.equals(cluster.getSpec().paused())) {
      return "set spec.paused to false; the operator makes no repairs while it is true";
    }
    String stall = holds(status, "Stalled", "True").map(Condition::getReason).orElse("");
    Optional<String> replace =
        down(status)
            .findFirst()
            .map(m -> "kubectl kvorum replace %s%s".formatted(m.name(), inNamespace(cluster)));
    return switch (status.verdict()) {
      case "Healthy" -> "nothing to do";
      case "Working" -> "wait for the operator to finish";
      case "Hibernated" ->
          "to start it, run kubectl scale kvc/%s --replicas=%d%s"
              .formatted(
                  PluginClient.name(cluster),
                  Math.max(1, members(status).size()),
                  inNamespace(cluster));
      case "Down" -> nextWithoutQuorum(cluster, status, stall);
      case "Degraded" ->
          holds(status, "Degraded", "True")
                  .filter(each -> "Held".equals(each.getReason()))
                  .isPresent()
              ? "release the held member when you are done"
              : "wait for the operator to repair it" + replace.map(", or run "::concat).orElse("");
      default ->
          "fix the problem below"
              + replace.filter(_ -> isManual(cluster, stall)).map(", or run "::concat).orElse("");
    };
  }

  private static String nextWithoutQuorum(
      StoreCluster cluster, StoreClusterStatus status, String stall) {
    if (status.recovery() != null) {
      return stall.isEmpty() ? "wait for the recovery to finish" : "fix the problem below";
    }
    return stall.equals("DataLost")
        ? "run kubectl kvorum recover %s%s; do not delete the remaining volumes"
            .formatted(PluginClient.name(cluster), inNamespace(cluster))
        : "bring back the Pods or nodes of the members that are down; do not delete any volume";
  }

  /// Whether a member is down and the failure policy forbids replacing it automatically.
  private static boolean isManual(StoreCluster cluster, String stall) {
    var policy = cluster.getSpec().failurePolicy();
    return List.of("MemberDown", "Unschedulable", "CannotStart").contains(stall)
        && policy != null
        && ("Manual".equals(policy.mode()) || "Wait".equals(policy.nodeLost()));
  }

  private static String inNamespace(StoreCluster cluster) {
    return " -n " + cluster.getMetadata().getNamespace();
  }

  private static List<String> details(
      StoreClusterStatus status, List<OperationRequest> operations) {
    Optional<Condition> trouble =
        holds(status, "Stalled", "True").or(() -> holds(status, "Degraded", "True"));
    Optional<Condition> work =
        holds(status, "Progressing", "True").filter(_ -> status.operation() != null);
    Stream<Optional<Condition>> conditions =
        Stream.of(
            trouble.or(() -> holds(status, "Ready", "False").filter(_ -> work.isEmpty())),
            work,
            holds(status, "QuorumHealthy", "False")
                .filter(_ -> "Down".equals(status.verdict()) && status.recovery() == null),
            holds(status, "DataLossPossible", "True"),
            holds(status, "OperatorReachesMembers", "False"),
            holds(status, "SpecAccepted", "False"),
            holds(status, "CertificatesReady", "False"),
            holds(status, "AlarmsClear", "False"),
            holds(status, "SurvivesZoneLoss", "False"));
    return Stream.concat(
            conditions
                .flatMap(Optional::stream)
                .map(each -> each.getReason() + ": " + each.getMessage())
                .distinct(),
            operations.stream().map(StatusView::line))
        .toList();
  }

  private static String line(OperationRequest operation) {
    OperationRequest.Progress progress = operation.progress();
    return "StoreOperation %s is %s%s"
        .formatted(
            operation.name(),
            progress.phase().text(),
            progress.message().isEmpty() ? "" : ": " + progress.message());
  }

  /// The condition, if it has this status.
  static Optional<Condition> holds(@Nullable StoreClusterStatus status, String type, String value) {
    return Objects.requireNonNullElse(
            status == null ? null : status.conditions(), List.<Condition>of())
        .stream()
        .filter(each -> type.equals(each.getType()) && value.equals(each.getStatus()))
        .findFirst();
  }

  /// The first line has the verdict and the next step.
  public String text(Instant now) {
    var text =
        new StringBuilder(
            "%s/%s is %s: %s. Next: %s\n".formatted(namespace, name, verdict, summary, next));
    details.forEach(line -> text.append(line).append('\n'));
    if (!members.isEmpty()) {
      var rows = new ArrayList<List<String>>();
      rows.add(List.of("MEMBER", "ROLE", "HEALTH", "NODE", "VERSION", "SIZE", "MESSAGE"));
      for (MemberStatus member : members) {
        rows.add(
            List.of(
                cell(member.name()),
                cell(member.role()),
                health(member, now),
                cell(member.node()),
                cell(member.version()),
                cell(member.dbSize()),
                Objects.requireNonNullElse(member.message(), "")));
      }
      text.append('\n').append(OutputOption.table(rows));
    }
    return text.toString();
  }

  static String health(MemberStatus member, Instant now) {
    if (Boolean.TRUE.equals(member.healthy())) {
      return "healthy";
    }
    if (member.version() != null) {
      return "no leader";
    }
    return member.downSince() == null
        ? "no response"
        : "down for " + age(Duration.between(Instant.parse(member.downSince()), now));
  }

  /// Formats a duration in a single unit, as kubectl shows ages.
  static String age(Duration time) {
    if (time.toMinutes() < 2) {
      return Math.max(0, time.toSeconds()) + "s";
    }
    if (time.toHours() < 2) {
      return time.toMinutes() + "m";
    }
    return time.toDays() < 2 ? time.toHours() + "h" : time.toDays() + "d";
  }

  static String cell(@Nullable String value) {
    return Objects.requireNonNullElse(value, "-");
  }
}
