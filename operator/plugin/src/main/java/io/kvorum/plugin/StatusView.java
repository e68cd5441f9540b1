package io.kvorum.plugin;

import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.kvorum.crds.ChangeType;
import io.kvorum.crds.ConditionType;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Health;
import io.kvorum.crds.MemberStatus;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreBackupSchedule;
import io.kvorum.crds.StoreBackupScheduleStatus;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.crds.StoreUser;
import io.kvorum.operator.cluster.OperationMapper;
import io.kvorum.operator.cluster.status.StatusBuilder;
import io.kvorum.operator.kubernetes.ConditionList;
import io.kvorum.operator.model.OperationRequest;
import io.kvorum.operator.model.Situation;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The output of `status`: the cluster's status, and what to do next.
///
/// @param details the reasons for its health, and other useful facts
public record StatusView(
    String namespace,
    String name,
    Health health,
    String summary,
    String next,
    List<String> details,
    List<MemberStatus> members) {

  /// The labels of the operator's Pods.
  static final String OPERATOR_LABELS =
      "app.kubernetes.io/name=kvorum,app.kubernetes.io/component=operator";

  private static final String NOTHING_TO_DO = "nothing to do";
  private static final String READ_WARNINGS = "read the warnings";
  private static final String CHECK_START =
      "it began empty; if you expected data, read the line below";

  /// Why a schedule may be unready although nothing is wrong with it.
  private static final Set<Reason> PASSING =
      Set.of(
          Reason.FIRST_BACKUP,
          Reason.FORMING,
          Reason.HIBERNATED,
          Reason.NO_QUORUM,
          Reason.CLUSTER_NOT_FOUND,
          Reason.UNSCHEDULABLE);

  public static StatusView of(StoreCluster cluster, List<OperationRequest> operations) {
    StoreClusterStatus status =
        Objects.requireNonNullElse(cluster.getStatus(), StoreClusterStatus.EMPTY);
    return new StatusView(
        cluster.getMetadata().getNamespace(),
        PluginClient.name(cluster),
        Objects.requireNonNullElse(status.health(), Health.UNKNOWN),
        summary(status),
        next(cluster, status),
        details(status, operations),
        members(status));
  }

  /// All that `status` says about a cluster.
  static StatusView of(StoreCluster cluster, RelatedObjects related, Instant now) {
    StatusView view =
        of(cluster, OperationMapper.requests(related.operations(cluster)))
            .with(related.schedules(cluster).orElse(List.of()), related.users(cluster));
    return MissingBackups.warning(cluster, related)
        .map(warning -> view.warned(Stream.of(warning)))
        .orElse(view)
        .asOf(cluster, now);
  }

  /// The same as [#withWarningsOf], and a line for each schedule.
  StatusView with(List<StoreBackupSchedule> schedules, List<StoreUser> users) {
    StatusView warned = withWarningsOf(schedules, users);
    List<String> lines =
        Stream.concat(warned.details.stream(), schedules.stream().map(BackupCommand::line))
            .toList();
    return new StatusView(namespace, name, health, summary, warned.next, lines, members);
  }

  /// A copy with the warnings of the cluster's schedules and users. While there are any, or backups
  /// fail, it does not say that there is nothing to do.
  StatusView withWarningsOf(List<StoreBackupSchedule> schedules, List<StoreUser> users) {
    StatusView warned = warned(warningsOf(schedules, users));
    return schedules.stream()
        .filter(schedule -> failure(schedule).isPresent())
        .filter(_ -> Set.of(NOTHING_TO_DO, READ_WARNINGS, CHECK_START).contains(next))
        .findFirst()
        .map(failing -> "fix the backups of StoreBackupSchedule " + PluginClient.name(failing))
        .map(advice ->
            new StatusView(namespace, name, health, summary, advice, warned.details, members))
        .orElse(warned);
  }

  private StatusView warned(Stream<Finding> warnings) {
    List<String> lines = Stream.concat(details.stream(), warnings.map(StatusView::line)).toList();
    String advice =
        next.equals(NOTHING_TO_DO) && lines.size() > details.size() ? READ_WARNINGS : next;
    return new StatusView(namespace, name, health, summary, advice, lines, members);
  }

  /// Why a schedule's backups fail, if they do.
  static Optional<Finding> failure(StoreBackupSchedule schedule) {
    return Optional.ofNullable(schedule.getStatus())
        .map(StoreBackupScheduleStatus::conditions)
        .flatMap(all ->
            ConditionList.ifTrue(all, ConditionType.STALLED)
                .or(() ->
                    ifFalse(all, ConditionType.READY)
                        .filter(why -> !PASSING.contains(why.reason()))));
  }

  /// The warnings of schedules and users. Each names its object.
  static Stream<Finding> warningsOf(List<StoreBackupSchedule> schedules, List<StoreUser> users) {
    return Stream.concat(
        schedules.stream()
            .filter(schedule -> schedule.getStatus() != null)
            .flatMap(schedule -> named(schedule, schedule.getStatus().warnings())),
        users.stream()
            .filter(user -> user.getStatus() != null)
            .flatMap(user -> named(user, user.getStatus().warnings())));
  }

  private static Stream<Finding> named(HasMetadata object, @Nullable List<Finding> warnings) {
    return Objects.requireNonNullElse(warnings, List.<Finding>of()).stream()
        .map(warning ->
            new Finding(
                warning.reason(),
                "in %s %s, %s"
                    .formatted(object.getKind(), PluginClient.name(object), warning.message())));
  }

  /// A copy that does not trust the status if the operator has been down for longer than a restart.
  StatusView asOf(StoreCluster cluster, Instant now) {
    return Optional.ofNullable(cluster.getStatus())
        .map(StoreClusterStatus::observedTime)
        .filter(seen ->
            health != Health.UNKNOWN
                && now.isAfter(seen.plus(StatusBuilder.HEARTBEAT.multipliedBy(2))))
        .map(seen ->
            new StatusView(
                namespace,
                name,
                Health.UNKNOWN,
                "no operator has seen it since %s, so this status is out of date"
                    .formatted(seen.truncatedTo(ChronoUnit.SECONDS)),
                "start the operator; see kubectl get pods -A -l " + OPERATOR_LABELS,
                details,
                members))
        .orElse(this);
  }

  static List<MemberStatus> members(@Nullable StoreClusterStatus status) {
    return status == null || status.members() == null ? List.of() : status.members();
  }

  private static String summary(StoreClusterStatus status) {
    return switch (status.health()) {
      case null -> "the operator has not reported a status yet";
      case HIBERNATED -> "all members are stopped, and their volumes are kept";
      case UNKNOWN -> "the operator cannot tell whether it is available";
      case UNAVAILABLE -> "no quorum" + membersDown(status);
      default -> tolerance(status);
    };
  }

  /// How many voters are healthy, and what the next failure would do.
  private static String tolerance(StoreClusterStatus status) {
    Integer tolerated = status.failuresTolerated();
    if (tolerated == null) {
      return "it is not available yet";
    }
    int healthy = Objects.requireNonNullElse(status.readyReplicas(), 0);
    int voters = Objects.requireNonNullElse(status.votingReplicas(), 0);
    Optional<String> restarting = restarting(status);
    String effect;
    if (tolerated > 0) {
      effect =
          "the store tolerates %d %s".formatted(tolerated, tolerated == 1 ? "failure" : "failures");
    } else if (healthy > Situation.quorum(voters)) {
      effect = "too many share a node or zone, whose failure would stop the store";
    } else if (restarting.isPresent()) {
      effect = "until it is back, a failure would stop the store";
    } else {
      effect = "the next failure would stop the store";
    }
    return "%d of %d voters are healthy%s; %s"
        .formatted(
            healthy,
            voters,
            restarting.map(name -> " while " + name + " restarts").orElse(""),
            effect);
  }

  private static Optional<String> restarting(StoreClusterStatus status) {
    return members(status).stream()
        .filter(member -> Boolean.TRUE.equals(member.restarting()))
        .map(MemberStatus::name)
        .findFirst();
  }

  /// Whether the quorum is lost only because the cluster is too small to spare a restarting member.
  private static boolean restartsWithoutSpare(StoreClusterStatus status) {
    return restarting(status).isPresent()
        && Objects.requireNonNullElse(status.votingReplicas(), 0) <= 2
        && !ConditionList.holds(status.conditions(), ConditionType.DEGRADED);
  }

  private static String membersDown(StoreClusterStatus status) {
    String names = down(status).map(MemberStatus::name).collect(Collectors.joining(", "));
    return names.isEmpty() ? "" : ", and no response from " + names;
  }

  /// The voters that are not responding. The status has a version only for a responding member.
  private static Stream<MemberStatus> down(StoreClusterStatus status) {
    return members(status).stream()
        .filter(m -> m.role() == MemberStatus.Role.VOTER && m.version() == null);
  }

  private static String next(StoreCluster cluster, StoreClusterStatus status) {
    if (status.health() == null
        || !Objects.equals(status.observedGeneration(), cluster.getMetadata().getGeneration())) {
      return "the operator has not seen the latest spec; if this persists, check that it"
          + " is running: kubectl get pods -A -l "
          + OPERATOR_LABELS;
    }
    if (Boolean.TRUE.equals(cluster.getSpec().paused())) {
      return "set spec.paused to false; the operator makes no repairs while it is true";
    }
    if (ConditionList.hasReason(
            status.conditions(), ConditionType.READY, Reason.AWAITING_MAINTENANCE_WINDOW)
        && status.health() == Health.PROGRESSING) {
      return "the members restart in the next maintenance window, at %s; to restart them now, run kubectl kvorum rollout %s%s"
          .formatted(
              status.nextMaintenanceTime(), PluginClient.name(cluster), inNamespace(cluster));
    }
    Reason stall =
        ConditionList.ifTrue(status.conditions(), ConditionType.STALLED)
            .map(Finding::reason)
            .orElse(null);

    return switch (status.health()) {
      case HEALTHY ->
          status.standby() == null
              ? nextWhileHealthy(status)
              : "it is a standby at revision %d, %d behind its source; to let it take writes, create a StoreOperation of type CutOver"
                  .formatted(status.standby().revision(), status.standby().lagRevisions());
      case PROGRESSING -> nextWhileWaiting(status).orElse("wait for the operator to finish");
      case HIBERNATED ->
          "to start it, run kubectl scale kvc/%s --replicas=%d%s"
              .formatted(
                  PluginClient.name(cluster),
                  Math.max(1, members(status).size()),
                  inNamespace(cluster));
      case UNAVAILABLE -> nextWithoutQuorum(cluster, status, stall);
      case DEGRADED -> nextWhileDegraded(status);
      default -> "fix the problem below";
    };
  }

  private static String nextWhileHealthy(StoreClusterStatus status) {
    return ConditionList.hasReason(status.conditions(), ConditionType.READY, Reason.UNDECLARED_AUTH)
        ? "add auth: {enabled: true} to the spec, so that you can log in; the line below says more"
        : startedEmpty(status).isPresent()
            ? CHECK_START
            : status.warnings() == null && lowSpace(status).isEmpty()
                ? NOTHING_TO_DO
                : READ_WARNINGS;
  }

  private static Optional<Finding> lowSpace(StoreClusterStatus status) {
    return ConditionList.finding(status.conditions(), ConditionType.SPACE_AVAILABLE)
        .filter(found -> found.reason() == Reason.LOW_SPACE);
  }

  private static Optional<Finding> startedEmpty(StoreClusterStatus status) {
    return ConditionList.finding(status.conditions(), ConditionType.READY)
        .filter(found -> found.reason() == Reason.STARTED_EMPTY);
  }

  private static String nextWhileDegraded(StoreClusterStatus status) {
    if (ConditionList.hasReason(status.conditions(), ConditionType.DEGRADED, Reason.SUSPENDED)) {
      return "resume the suspended member when you are done";
    }
    return members(status).stream()
        .filter(member -> member.replacementTime() != null)
        .findFirst()
        .map(member ->
            "wait; unless %s returns, the operator replaces it at %s"
                .formatted(member.name(), member.replacementTime()))
        .orElse(
            ConditionList.holds(status.conditions(), ConditionType.READY)
                    && ifFalse(status.conditions(), ConditionType.SPREAD).isPresent()
                ? "make room for a member on another node"
                : nextWhileWaiting(status).orElse("wait; the lines below say for what"));
  }

  /// A typo in an image or a Secret's name stalls only after minutes. Every start lacks a quorum.
  private static Optional<String> nextWhileWaiting(StoreClusterStatus status) {
    return ConditionList.ifTrue(status.conditions(), ConditionType.WAITING)
        .filter(cause -> cause.reason() != Reason.NO_PROGRESS)
        .or(() -> StatusBuilder.waitingProblem(status))
        .map(_ -> "fix the problem below, or wait if it will end by itself");
  }

  private static String nextWithoutQuorum(
      StoreCluster cluster, StoreClusterStatus status, @Nullable Reason stall) {
    if (isRecovering(status)) {
      return stall == null ? "wait for the recovery to finish" : "fix the problem below";
    }
    if (restartsWithoutSpare(status)) {
      return "wait for the restart to finish; only a cluster of three or more serves during one";
    }
    return stall != null && stall != Reason.DATA_LOST && stall != Reason.NO_PROGRESS
        ? "fix the problem below; do not delete any volume"
        : stall == Reason.DATA_LOST
            ? "run kubectl kvorum recover %s%s; do not delete the remaining volumes"
                .formatted(PluginClient.name(cluster), inNamespace(cluster))
            : "bring back the Pods or nodes of the members that are down; do not delete any volume";
  }

  private static String inNamespace(StoreCluster cluster) {
    return " -n " + cluster.getMetadata().getNamespace();
  }

  private static boolean isRecovering(StoreClusterStatus status) {
    return status.change() != null
        && (status.change().type() == ChangeType.RECOVER_QUORUM
            || status.change().type() == ChangeType.RESTORE_CLUSTER);
  }

  private static List<String> details(
      StoreClusterStatus status, List<OperationRequest> operations) {
    return Stream.concat(
            findings(status).map(StatusView::line), operations.stream().map(StatusView::line))
        .toList();
  }

  /// What the conditions say beyond the health, and the warnings.
  static Stream<Finding> findings(StoreClusterStatus status) {
    List<Condition> all = status.conditions();
    Optional<Finding> work =
        ConditionList.ifTrue(all, ConditionType.RECONCILING).filter(_ -> status.change() != null);
    Stream<Optional<Finding>> conditions =
        Stream.of(
            ConditionList.ifTrue(all, ConditionType.STALLED)
                .or(() -> ConditionList.ifTrue(all, ConditionType.DEGRADED))
                .or(() -> ifFalse(all, ConditionType.READY).filter(_ -> work.isEmpty())),
            startedEmpty(status),
            work,
            ifFalse(all, ConditionType.AVAILABLE)
                .filter(_ -> status.health() == Health.UNAVAILABLE && !isRecovering(status))
                .filter(_ -> !restartsWithoutSpare(status)),
            ConditionList.ifTrue(all, ConditionType.DATA_LOSS_POSSIBLE),
            ifFalse(all, ConditionType.SPREAD).filter(_ -> status.hasQuorum()),
            lowSpace(status),
            ifFalse(all, ConditionType.CERTIFICATES_READY));
    return Stream.concat(
            conditions.flatMap(Optional::stream),
            Optional.ofNullable(status.warnings()).stream().flatMap(List::stream))
        .distinct();
  }

  static String line(Finding finding) {
    return finding.reason().text() + ": " + finding.message();
  }

  private static String line(OperationRequest operation) {
    OperationRequest.Progress progress = operation.progress();
    return "StoreOperation %s is %s%s"
        .formatted(
            operation.name(),
            progress.phase().shown().text(),
            progress.message().isEmpty() ? "" : ": " + progress.message());
  }

  private static Optional<Finding> ifFalse(
      @Nullable List<Condition> conditions, ConditionType type) {
    return ConditionList.holds(conditions, type)
        ? Optional.empty()
        : ConditionList.finding(conditions, type);
  }

  /// The first line has the health and the next step.
  public String text(Instant now) {
    var text =
        new StringBuilder(
            "%s/%s is %s: %s. Next: %s\n".formatted(namespace, name, health.text(), summary, next));
    details.forEach(line -> text.append(line).append('\n'));
    if (!members.isEmpty()) {
      var rows = new ArrayList<List<String>>();
      rows.add(List.of("MEMBER", "ROLE", "HEALTH", "NODE", "VERSION", "SIZE", "MESSAGE"));
      for (MemberStatus member : members) {
        rows.add(
            List.of(
                member.name(),
                member.role().text(),
                StatusView.health(member, now),
                cell(member.nodeName()),
                cell(member.version()),
                cell(member.databaseSize()),
                Objects.requireNonNullElse(member.message(), "")));
      }
      text.append('\n').append(OutputOption.table(rows));
    }
    return text.toString();
  }

  static String health(MemberStatus member, Instant now) {
    if (member.degradation() != null) {
      return "degraded";
    }
    if (member.healthy()) {
      return "healthy";
    }
    if (Boolean.TRUE.equals(member.restarting())) {
      return "restarting";
    }
    if (member.role() == MemberStatus.Role.LEARNER && member.outageStartTime() == null) {
      return "joining";
    }
    if (member.version() != null) {
      return "no leader";
    }
    return member.outageStartTime() == null
        ? "no response"
        : "down for " + age(Duration.between(member.outageStartTime(), now));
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

  static String cell(@Nullable Object value) {
    return Objects.toString(value, "-");
  }
}
