package io.kvorum.operator.status;

import io.kvorum.crds.MemberStatus;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.operator.observe.ClusterView;
import io.kvorum.operator.observe.OriginMapper;
import io.kvorum.operator.observe.StatusMapper;
import io.kvorum.operator.plan.ClusterRecord;
import io.kvorum.operator.plan.DataOrigin;
import io.kvorum.operator.plan.MemberHealth;
import io.kvorum.operator.plan.ObservedMember;
import io.kvorum.operator.plan.ObservedState;
import io.kvorum.operator.plan.Scheme;
import io.kvorum.operator.plan.Step;
import io.kvorum.operator.plan.StoreMemberRecord;
import io.kvorum.operator.pods.ClusterSettings;
import io.kvorum.operator.pods.Labels;
import io.kvorum.operator.pods.MemberArguments;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.Objects;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Builds the status of a StoreCluster after one reconciliation.
///
/// The status of a stable cluster never changes, so it costs no writes: sizes are rounded, and the
/// only timestamps are those of changes.
public final class StatusBuilder {

  private static final long MIB = 1024 * 1024;

  private static final Pattern NUMBER = Pattern.compile("\\d{1,9}");

  private final ClusterHealth cluster;
  private final ClusterSettings settings;
  private final ObservedState observed;
  private final @Nullable StoreClusterStatus previous;
  private final MemberProblems members;
  private final Conditions conditions;

  private StatusBuilder(ClusterHealth cluster, @Nullable StoreClusterStatus previous) {
    this.cluster = cluster;
    this.settings = cluster.settings();
    this.observed = cluster.view().observed();
    this.previous = previous;
    this.members = new MemberProblems(cluster);
    this.conditions = new Conditions(cluster, members);
  }

  /// `generation` is the generation of the spec that the step was based on.
  public static StoreClusterStatus of(
      ClusterSettings settings,
      ClusterView view,
      StepResult result,
      @Nullable Long generation,
      @Nullable StoreClusterStatus previous) {
    return new StatusBuilder(new ClusterHealth(settings, view, result, previous), previous)
        .status(generation);
  }

  private StoreClusterStatus status(@Nullable Long generation) {
    DataOrigin origin = cluster.clusterRecord().origin();
    return new StoreClusterStatus(
        generation,
        phase(),
        observed.members().size(),
        cluster.healthyVoters(),
        cluster.listKnown()
            ? cluster.voters()
            : kept(previous == null ? null : previous.votingMembers()),
        cluster.listKnown()
            ? cluster.voters() / 2 + 1
            : kept(previous == null ? null : previous.quorum()),
        Labels.CLUSTER + "=" + settings.naming().cluster(),
        cluster.clusterRecord().clusterId(),
        MemberArguments.token(settings),
        cluster.clusterRecord().bootstrapped(),
        cluster.clusterRecord().lastSerial(),
        leader(),
        lowestVersion(),
        observed.members().stream().map(this::member).toList(),
        StatusMapper.text(cluster.clusterRecord().operation(), progress()),
        cluster.clusterRecord().lastOperationId(),
        StatusMapper.text(cluster.clusterRecord().lastReplacement()),
        cluster.alarms(),
        conditions.conditions(generation),
        conditions.verdict(),
        cluster.hasQuorum()
            ? Integer.valueOf(cluster.healthyVoters() - (cluster.voters() / 2 + 1))
            : null,
        acceptedPod(),
        featureLevel(),
        OriginMapper.text(origin.restore()),
        OriginMapper.text(origin.recovery()),
        OriginMapper.text(origin.lastRecovery()),
        highestRevision());
  }

  /// It is dropped when a recovery changes the cluster ID, because it is the old cluster's.
  private @Nullable Long highestRevision() {
    long seen = observed.rescue().highestRevision();
    boolean sameCluster =
        Objects.equals(cluster.clusterRecord().clusterId(), observed.clusterRecord().clusterId());
    return seen > 0 && sameCluster && !cluster.hasQuorum() ? seen : null;
  }

  private String phase() {
    if (Boolean.TRUE.equals(settings.spec().paused())) {
      return "Paused";
    }
    if (settings.replicas() == 0) {
      return "Hibernated";
    }
    if (!cluster.clusterRecord().bootstrapped()) {
      return observed.members().isEmpty() ? "Pending" : "Bootstrapping";
    }
    if (!cluster.hasQuorum() && cluster.clusterRecord().origin().recovery() == null) {
      return cluster.isOutOfReach() ? "Unreachable" : "QuorumLost";
    }
    ClusterRecord.Operation operation = cluster.clusterRecord().operation();
    if (operation != null) {
      return switch (operation.kind()) {
        case BOOTSTRAP_CLUSTER, TAKE_UP_VOLUMES -> "Bootstrapping";
        case RECOVER_QUORUM -> "Recovering";
        case ADD_MEMBER, REMOVE_MEMBER -> "Scaling";
        case REPLACE_MEMBER -> "Repairing";
        case UPDATE_MEMBER -> "Updating";
      };
    }
    if (members.troubles().findAny().isPresent() || cluster.healthyVoters() < cluster.voters()) {
      return "Repairing";
    }
    return cluster.ownVoters() == settings.replicas() ? "Running" : "Scaling";
  }

  /// Describes the operation's progress. Bookkeeping steps are not shown.
  private String progress() {
    ClusterRecord.Operation operation = cluster.clusterRecord().operation();
    Step step = cluster.result().step();
    boolean tells = step instanceof Step.Wait || !step.eventReason().isEmpty();
    return tells || operation == null ? cluster.activity() : operation.reason();
  }

  /// The highest feature level that any member has reported. It never decreases, and is kept while
  /// no member responds, when it matters most.
  private @Nullable Integer featureLevel() {
    int highest =
        cluster.view().details().values().stream()
            .mapToInt(ClusterView.Details::featureLevel)
            .reduce(kept(previous == null ? null : previous.featureLevel()), Math::max);
    return highest == 0 ? null : highest;
  }

  /// The desired Pod is accepted once a member responds from such a Pod and new Pods are not being
  /// rejected.
  private @Nullable String acceptedPod() {
    boolean runs =
        observed.members().stream()
            .anyMatch(m ->
                m.answers()
                    && (cluster.hasTemplate(m, Scheme.HTTP)
                        || cluster.hasTemplate(m, Scheme.HTTPS)));
    if (observed.refused().pod().isEmpty() && runs) {
      return settings.podText();
    }
    return previous == null ? null : previous.acceptedPod();
  }

  private static int kept(@Nullable Integer before) {
    return Objects.requireNonNullElse(before, 0);
  }

  private @Nullable String leader() {
    for (ObservedMember member : observed.members()) {
      if (member.health() instanceof MemberHealth.Up up && up.leaderId().equals(up.memberId())) {
        return member.name();
      }
    }
    return null;
  }

  private @Nullable String lowestVersion() {
    var versions = new TreeSet<String>(Comparator.comparing(StatusBuilder::ordered));
    cluster.view().details().values().forEach(details -> versions.add(details.version()));
    versions.remove("");
    return versions.isEmpty() ? null : versions.first();
  }

  /// A sort key for a version, so that 0.9 sorts before 0.10.
  private static String ordered(String version) {
    return NUMBER
        .matcher(version)
        .replaceAll(found -> "0".repeat(9 - found.group().length()) + found.group());
  }

  private MemberStatus member(ObservedMember member) {
    ClusterView.Details details = cluster.details(member);
    StoreMemberRecord.Outage down = member.record().outage();
    return new MemberStatus(
        member.name(),
        member.record().memberId(),
        role(member),
        member.seesLeader(),
        member.record().reason().isEmpty() ? null : member.record().reason(),
        details.version().isEmpty() ? null : details.version(),
        details.node().isEmpty() ? null : details.node(),
        details.dbSize() == 0 ? null : rounded(details.dbSize()),
        down == null ? null : down.since().truncatedTo(ChronoUnit.SECONDS).toString());
  }

  private static String role(ObservedMember member) {
    if (member.health() instanceof MemberHealth.Up up && up.leaderId().equals(up.memberId())) {
      return "Leader";
    }
    return switch (member.record().phase()) {
      case JOINING, GONE -> "None";
      case LEARNER -> "Learner";
      case VOTER, SUSPECT -> "Voter";
    };
  }

  /// Rounds up to a power of two, so that a growing store causes few status writes.
  private static String rounded(long bytes) {
    long mib = Math.max(1, (bytes + MIB - 1) / MIB);
    long power = Long.highestOneBit(mib);
    return "<=" + (power == mib ? power : power * 2) + "Mi";
  }
}
