package io.kvorum.operator.cluster.status;

import io.fabric8.kubernetes.api.model.Quantity;
import io.kvorum.crds.ConditionType;
import io.kvorum.crds.Finding;
import io.kvorum.crds.MemberPhase;
import io.kvorum.crds.MemberStatus;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.operator.kubernetes.ConditionList;
import io.kvorum.operator.model.ChangeRecord;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.MemberDetails;
import io.kvorum.operator.model.MemberHealth;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.Remediation;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Spread;
import io.kvorum.operator.model.StoreMemberRecord;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.standby.StandbyHealthRules;
import java.time.Duration;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Builds the status of a StoreCluster after one reconciliation.
///
/// A stable cluster costs one write a minute, for `observedTime`: sizes lag, and the other
/// timestamps are those of changes.
public final class StatusBuilder {
  /// A dead operator cannot mark a status as stale, so a live one confirms it this often.
  public static final Duration HEARTBEAT = Duration.ofMinutes(1);

  private static final long MIB = 1024 * 1024;

  /// A size is reported again when it differs by this share.
  private static final double SIZE_TOLERANCE = 0.1;

  private static final Pattern NUMBER = Pattern.compile("\\d{1,9}");

  /// The reasons of Ready that a start or an edit may have while nothing is wrong.
  private static final Set<Reason> ORDINARY =
      Set.of(
          Reason.FORMING,
          Reason.PROGRESSING,
          Reason.NO_QUORUM,
          Reason.UNREACHABLE,
          Reason.AWAITING_MAINTENANCE_WINDOW,
          Reason.VOLUME_EXPANDING);

  /// The warnings that get an Event. The others come and go with ordinary changes.
  private static final Set<Reason> LASTING_WARNINGS =
      Set.of(
          Reason.OUTDATED_CRD,
          Reason.RESTORED_WITH_WARNING,
          Reason.AUDIT_LOG_ENDS,
          Reason.AWAITING_APPLICATIONS,
          Reason.UNARCHIVED_REVISIONS,
          Reason.UNDECLARED_ACCESS,
          Reason.UNDECLARED_AUTH,
          Reason.UNDECLARED_USERS,
          Reason.MEMORY_LOWERED,
          Reason.TENANT_NEARLY_FULL,
          Reason.CERTIFICATE_EXPIRING,
          Reason.EVEN_REPLICAS,
          Reason.SMALL_QUOTA,
          Reason.SMALL_VOLUME,
          Reason.LOW_MEMORY,
          Reason.SHORT_TIMEOUT,
          Reason.SHORT_WINDOW,
          Reason.UNPROTECTED,
          Reason.UNUSUAL_PERMISSIONS,
          Reason.IGNORED_FIELD);

  private final ClusterHealth cluster;
  private final ObservedState observed;
  private final StoreClusterStatus previous;

  private StatusBuilder(ClusterHealth cluster) {
    this.cluster = cluster;
    this.observed = cluster.observed();
    this.previous = cluster.previous();
  }

  /// `object` has the generation that the step was based on, and the previous status, if any.
  public static StoreClusterStatus of(
      StoreCluster object,
      ClusterSettings settings,
      ObservedState observed,
      Map<String, MemberDetails> details,
      StepResult result) {
    StoreClusterStatus previous =
        Objects.requireNonNullElse(object.getStatus(), StoreClusterStatus.EMPTY);
    return new StatusBuilder(new ClusterHealth(settings, observed, details, result, previous))
        .status(object.getMetadata().getGeneration());
  }

  /// The problems that are in the new status but not in the old one. Each gets an Event.
  public static List<Finding> news(@Nullable StoreClusterStatus before, StoreClusterStatus now) {
    var told =
        new HashSet<>(
            Optional.ofNullable(before).stream()
                .flatMap(StatusBuilder::problems)
                .map(Finding::reason)
                .toList());
    return problems(now).filter(problem -> told.add(problem.reason())).toList();
  }

  /// The problem that stalls the cluster if it lasts. Its words come from Ready, because Waiting
  /// keeps its first cause, which at a start is only the lack of a quorum.
  public static Optional<Finding> waitingProblem(StoreClusterStatus status) {
    return ConditionList.finding(status.conditions(), ConditionType.READY)
        .filter(_ -> ConditionList.holds(status.conditions(), ConditionType.WAITING))
        .filter(found -> !ORDINARY.contains(found.reason()));
  }

  private static Stream<Finding> problems(StoreClusterStatus status) {
    Stream<Finding> space =
        ConditionList.finding(status.conditions(), ConditionType.SPACE_AVAILABLE)
            .filter(found ->
                found.reason() != Reason.AS_EXPECTED && found.reason() != Reason.NOT_RESPONDING)
            .stream();
    return Stream.concat(
        Stream.concat(
            Stream.of(
                    ConditionType.STALLED, ConditionType.DEGRADED, ConditionType.DATA_LOSS_POSSIBLE)
                .flatMap(type -> ConditionList.ifTrue(status.conditions(), type).stream()),
            Stream.concat(waitingProblem(status).stream(), space)),
        Optional.ofNullable(status.warnings()).stream()
            .flatMap(List::stream)
            .filter(warning -> LASTING_WARNINGS.contains(warning.reason())));
  }

  private StoreClusterStatus status(@Nullable Long generation) {
    var conditions = new Conditions(cluster, generation);
    ClusterRecord record = cluster.clusterRecord();
    ClusterRecord.Replacement replaced = record.lastReplacement();
    List<Finding> warnings = Warnings.of(cluster);
    Instant confirmed = previous.observedTime();
    return new StoreClusterStatus(
        generation,
        confirmed != null
                && Duration.between(confirmed, observed.now()).abs().compareTo(HEARTBEAT) < 0
            ? confirmed
            : seconds(observed.now()),
        conditions.health(),
        conditions.list(),
        warnings.isEmpty() ? null : warnings,
        observed.members().size(),
        cluster.healthyVoters(),
        cluster.listKnown() ? cluster.voters() : record.lastSeen().voters(),
        cluster.hasQuorum()
            ? Integer.valueOf(
                new Spread(
                        observed.members().stream().filter(cluster::isHealthyVoter).toList(),
                        observed.nodes())
                    .failuresTolerated(
                        cluster.healthyVoters() - Situation.quorum(cluster.voters())))
            : null,
        Labels.CLUSTER + "=" + cluster.settings().naming().cluster(),
        record.clusterId() == null ? previous.clusterID() : record.clusterId(),
        leader(),
        lowestVersion(),
        featureLevel(),
        new SpaceProblems(cluster).quotaPercent().orElse(null),
        observed.certificates().firstExpiry().orElse(null),
        observed.members().stream().map(this::member).toList(),
        change(),
        cluster.awaitedWindow().map(ZonedDateTime::toInstant).orElse(null),
        replaced == null
            ? null
            : new StoreClusterStatus.Replacement(
                replaced.member(), seconds(replaced.at()), replaced.reason()),
        record.origin().latestData().orElse(null),
        StandbyHealthRules.status(observed.standby().seen(), observed.now()),
        cluster.settings().access().effective());
  }

  private StoreClusterStatus.@Nullable Change change() {
    ChangeRecord change = cluster.clusterRecord().change();
    return change == null
        ? null
        : new StoreClusterStatus.Change(
            change.type(),
            change.target(),
            seconds(change.startedAt()),
            change.reason(),
            new Activity(cluster).stage(change));
  }

  /// The highest feature level that any member has reported. It is kept while no member responds,
  /// when it matters most.
  private @Nullable Integer featureLevel() {
    int highest =
        cluster
            .allDetails()
            .mapToInt(MemberDetails::featureLevel)
            .reduce(Objects.requireNonNullElse(previous.featureLevel(), 0), Math::max);
    return highest == 0 ? null : highest;
  }

  private @Nullable String leader() {
    return observed.members().stream()
        .filter(StatusBuilder::leads)
        .map(ObservedMember::name)
        .findFirst()
        .orElse(null);
  }

  private static boolean leads(ObservedMember member) {
    return member.health() instanceof MemberHealth.Up up && up.leaderId().equals(up.memberId());
  }

  private @Nullable String lowestVersion() {
    return cluster
        .allDetails()
        .flatMap(details -> Stream.ofNullable(details.version()))
        .min(Comparator.comparing(StatusBuilder::ordered))
        .orElse(null);
  }

  /// A sort key for a version, so that 0.9 sorts before 0.10.
  private static String ordered(String version) {
    return NUMBER
        .matcher(version)
        .replaceAll(found -> "0".repeat(9 - found.group().length()) + found.group());
  }

  private MemberStatus member(ObservedMember member) {
    MemberDetails details = cluster.details(member);
    StoreMemberRecord.Outage down = member.record().outage();
    Optional<Remediation> remediation =
        Optional.ofNullable(down)
            .map(_ -> cluster.situation().remediation(member))
            .filter(_ ->
                !member.seesLeader()
                    || member.isDegraded()
                    || cluster.situation().isCrashLooping(member));
    boolean isRestarting = new MemberProblems(cluster).isRestarting(member);
    return new MemberStatus(
        member.name(),
        member.record().memberId(),
        leads(member) ? MemberStatus.Role.LEADER : role(member.record().phase()),
        member.seesLeader(),
        isRestarting ? Boolean.TRUE : null,
        remediation
            .filter(_ -> !isRestarting)
            .map(each -> each.diagnosis().why())
            .orElse(
                member.record().phase() == MemberPhase.REMOVED ? member.record().reason() : null),
        member.isDegraded() && member.health() instanceof MemberHealth.Up up
            ? up.degradation()
            : null,
        details.version(),
        details.node(),
        details.databaseBytes() == 0 ? null : size(member.name(), details.databaseBytes()),
        down == null ? null : seconds(down.since()),
        remediation.flatMap(Remediation::replacementTime).map(StatusBuilder::seconds).orElse(null));
  }

  private static MemberStatus.Role role(MemberPhase phase) {
    return switch (phase) {
      case JOINING, REMOVED -> MemberStatus.Role.NONE;
      case LEARNER -> MemberStatus.Role.LEARNER;
      case VOTER, UNREACHABLE -> MemberStatus.Role.VOTER;
    };
  }

  private Quantity size(String member, long bytes) {
    return Optional.ofNullable(previous.members()).stream()
        .flatMap(List::stream)
        .filter(each -> each.name().equals(member))
        .flatMap(each -> Stream.ofNullable(each.databaseSize()))
        .filter(old -> Math.abs(ClusterSettings.bytes(old) - bytes) < bytes * SIZE_TOLERANCE)
        .findFirst()
        .orElseGet(() -> new Quantity(Math.ceilDiv(bytes, MIB) + "Mi"));
  }

  private static Instant seconds(Instant time) {
    return time.truncatedTo(ChronoUnit.SECONDS);
  }
}
