package io.kvorum.operator.cluster.status;

import io.kvorum.crds.ConditionType;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.operator.kubernetes.ConditionList;
import io.kvorum.operator.members.RolloutRules;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.MaintenanceWindow;
import io.kvorum.operator.model.MemberDetails;
import io.kvorum.operator.model.MemberHealth;
import io.kvorum.operator.model.MemberListEntry;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StepOutcome;
import io.kvorum.operator.model.StoreAlarm;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.standby.StandbyHealthRules;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The facts that every part of the status is derived from: voters, quorum, alarms and
/// reachability.
final class ClusterHealth {

  private final ClusterSettings settings;
  private final Map<String, MemberDetails> details;
  private final ObservedState observed;
  private final StepResult result;
  private final Situation situation;
  private final ClusterRecord clusterRecord;
  private final StoreClusterStatus previous;
  private final List<MemberListEntry> list;
  private final boolean listKnown;
  private final int healthyVoters;

  ClusterHealth(
      ClusterSettings settings,
      ObservedState observed,
      Map<String, MemberDetails> details,
      StepResult result,
      StoreClusterStatus previous) {
    this.settings = settings;
    this.observed = observed;
    this.details = details;
    this.result = result;
    this.situation = new Situation(settings.desired(), observed);
    this.clusterRecord =
        result.step() instanceof Step.UpdateClusterState save
                && result.outcome() instanceof StepOutcome.Applied
            ? save.clusterRecord()
            : observed.clusterRecord();
    this.previous = previous;
    this.list =
        observed.membership() instanceof ReadResult.Known<List<MemberListEntry>>(var known)
            ? known
            : List.of();
    this.listKnown = observed.membership() instanceof ReadResult.Known<List<MemberListEntry>>;
    this.healthyVoters =
        (int)
            (observed.members().stream().filter(this::isHealthyVoter).count()
                + list.stream().filter(this::isHealthyForeignVoter).count());
  }

  ClusterSettings settings() {
    return settings;
  }

  ObservedState observed() {
    return observed;
  }

  Situation situation() {
    return situation;
  }

  StoreClusterStatus previous() {
    return previous;
  }

  StepResult result() {
    return result;
  }

  /// What the operator is doing or waiting for.
  String activity() {
    return new Activity(this).text();
  }

  /// The cluster's record after this step.
  ClusterRecord clusterRecord() {
    return clusterRecord;
  }

  boolean listKnown() {
    return listKnown;
  }

  int healthyVoters() {
    return healthyVoters;
  }

  int voters() {
    return (int) list.stream().filter(l -> !l.learner()).count();
  }

  /// The number of voters that the operator added.
  long ownVoters() {
    return list.stream().filter(l -> !l.learner() && memberOf(l) != null).count();
  }

  boolean hasQuorum() {
    return listKnown && voters() > 0 && healthyVoters >= voters() / 2 + 1;
  }

  /// Also checks the member list, because a just-removed member still responds as a voter.
  boolean isHealthyVoter(ObservedMember member) {
    return member.health() instanceof MemberHealth.Up up
        && !up.learner()
        && !up.leaderId().isEmpty()
        && (!listKnown
            || list.stream()
                .anyMatch(
                    entry -> entry.id().equals(up.memberId()) && member.equals(memberOf(entry))));
  }

  private boolean isHealthyForeignVoter(MemberListEntry entry) {
    return memberOf(entry) == null
        && !entry.learner()
        && entry.health() instanceof MemberHealth.Up up
        && !up.leaderId().isEmpty();
  }

  private @Nullable ObservedMember memberOf(MemberListEntry entry) {
    return observed.members().stream()
        .filter(m ->
            entry.id().equals(m.record().memberId())
                || settings.naming().isPeerUrlOf(m.name(), entry.peerUrl()))
        .findFirst()
        .orElse(null);
  }

  /// Whether the store is probably serving although the operator cannot reach it: Kubernetes
  /// reports a quorum of ready Pods.
  boolean isOutOfReach() {
    long ready = observed.members().stream().filter(ObservedMember::isReady).count();
    return !listKnown && clusterRecord.bootstrapped() && ready > observed.members().size() / 2;
  }

  String whyOutOfReach() {
    return whyUnreachable().orElseGet(this::whyNoQuorum);
  }

  String whyNoQuorum() {
    return observed.membership() instanceof ReadResult.Unknown<List<MemberListEntry>>(var why)
        ? why
        : "only %d of %d voters are healthy".formatted(healthyVoters, voters());
  }

  /// Why the operator cannot reach a member whose Pod is ready; empty if it reaches all of them. A
  /// removed member ends before its Pod shows it, and [MemberProblems] reports a late learner.
  Optional<String> whyUnreachable() {
    return observed.members().stream()
        .filter(member -> !situation.listKnown() || situation.voter(member.name()).isPresent())
        .filter(member -> member.isReady() && member.health() instanceof MemberHealth.Silent)
        .findFirst()
        .map(member ->
            "Pod %s is ready, but the operator cannot reach it: %s"
                .formatted(member.name(), ((MemberHealth.Silent) member.health()).why()));
  }

  /// Whether the cluster has had all its voters since it was created or woken. After the loss of
  /// its record, only the status may know.
  boolean wasFullyFormed() {
    return settings.replicas() > 0
        && (clusterRecord.lastSeen().complete()
            || ConditionList.finding(previous.conditions(), ConditionType.AVAILABLE)
                .filter(before ->
                    before.reason() != Reason.FORMING && before.reason() != Reason.HIBERNATED)
                .isPresent());
  }

  boolean isHibernated() {
    return settings.replicas() == 0
        && result.step() instanceof Step.Done
        && (!settings.spec().paused() || details.isEmpty());
  }

  boolean hasAlarm(StoreAlarm.Type type) {
    return alarms().anyMatch(alarm -> alarm.type() == type);
  }

  Optional<Finding> alarm() {
    List<String> all =
        alarms()
            .map(alarm ->
                "%s has raised the alarm %s".formatted(nameOf(alarm.memberId()), alarm.type()))
            .distinct()
            .sorted()
            .toList();
    return all.isEmpty()
        ? Optional.empty()
        : Optional.of(new Finding(Reason.ALARM_ACTIVE, String.join("; ", all)));
  }

  /// The name of the member with this ID, for messages.
  String nameOf(String id) {
    return Stream.concat(
            observed.members().stream()
                .filter(member -> id.equals(member.record().memberId()))
                .map(ObservedMember::name),
            list.stream()
                .filter(entry -> entry.id().equals(id) && !entry.name().isEmpty())
                .map(MemberListEntry::name))
        .findFirst()
        .orElse(listKnown ? "a former member" : "a member");
  }

  private Stream<StoreAlarm> alarms() {
    return observed.alarms().stream();
  }

  Stream<MemberDetails> allDetails() {
    return details.values().stream();
  }

  /// When the next maintenance window opens, if members are waiting for it.
  Optional<ZonedDateTime> awaitedWindow() {
    boolean waits =
        settings.replicas() > 0
            && !situation.mayRollOut()
            && !RolloutRules.outdatedMembers(situation).isEmpty();
    return waits
        ? MaintenanceWindow.nextOpening(settings.desired().maintenanceWindows(), observed.now())
        : Optional.empty();
  }

  MemberDetails details(ObservedMember member) {
    return details.getOrDefault(member.name(), MemberDetails.NONE);
  }

  /// What holds up the import or the users.
  Optional<Finding> unfinished() {
    return StandbyHealthRules.problem(situation()).or(() -> Optional.ofNullable(result().auth()));
  }
}
