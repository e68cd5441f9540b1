package io.kvorum.operator.status;

import io.fabric8.kubernetes.api.model.Condition;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.operator.observe.ClusterView;
import io.kvorum.operator.plan.ClusterRecord;
import io.kvorum.operator.plan.MemberHealth;
import io.kvorum.operator.plan.MemberListEntry;
import io.kvorum.operator.plan.ObservedMember;
import io.kvorum.operator.plan.ObservedState;
import io.kvorum.operator.plan.PodState;
import io.kvorum.operator.plan.ReadResult;
import io.kvorum.operator.plan.Scheme;
import io.kvorum.operator.plan.Step;
import io.kvorum.operator.pods.ClusterSettings;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// The facts that every part of the status is derived from: voters, quorum, alarms and
/// reachability.
final class ClusterHealth {

  private final ClusterSettings settings;
  private final ClusterView view;
  private final ObservedState observed;
  private final StepResult result;
  private final ClusterRecord clusterRecord;
  private final @Nullable StoreClusterStatus previous;
  private final List<MemberListEntry> list;
  private final boolean listKnown;
  private final int healthyVoters;

  ClusterHealth(
      ClusterSettings settings,
      ClusterView view,
      StepResult result,
      @Nullable StoreClusterStatus previous) {
    this.settings = settings;
    this.view = view;
    this.observed = view.observed();
    this.result = result;
    this.clusterRecord =
        result.step() instanceof Step.SaveClusterRecord save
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

  ClusterView view() {
    return view;
  }

  StepResult result() {
    return result;
  }

  /// What the operator is doing or waiting for.
  String activity() {
    return result.text();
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
    return whyUnreachable().isEmpty() ? whyUnknown() : whyUnreachable();
  }

  String whyUnknown() {
    return observed.membership() instanceof ReadResult.Unknown<List<MemberListEntry>>(var why)
        ? why
        : "";
  }

  /// Why the operator cannot reach a member whose Pod is ready; empty if it reaches all of them.
  String whyUnreachable() {
    return observed.members().stream()
        .filter(member -> member.isReady() && member.health() instanceof MemberHealth.Silent)
        .findFirst()
        .map(member ->
            "Pod %s is ready, but the operator cannot reach it: %s"
                .formatted(member.name(), ((MemberHealth.Silent) member.health()).why()))
        .orElse("");
  }

  boolean wasFullyFormed() {
    Condition before = before("Available");
    return before != null
        && !"Forming".equals(before.getReason())
        && !"Hibernated".equals(before.getReason());
  }

  boolean isHibernated() {
    return settings.replicas() == 0 && result.step() instanceof Step.Done;
  }

  List<String> alarms() {
    var alarms = new TreeSet<String>();
    for (ClusterView.Details details : view.details().values()) {
      details.errors().stream()
          .filter(error -> error.contains("alarm:"))
          .forEach(error -> alarms.add(error.trim()));
    }
    return List.copyOf(alarms);
  }

  /// The members whose Pods have an outdated template or still accept plaintext from peers.
  List<String> outdatedMembers() {
    return observed.members().stream()
        .filter(member -> member.pod() instanceof PodState.Present)
        .filter(member -> !hasTemplate(member, settings.desired().peerScheme()))
        .map(ObservedMember::name)
        .toList();
  }

  boolean hasTemplate(ObservedMember member, Scheme peerScheme) {
    return member.pod() instanceof PodState.Present pod
        && pod.template().equals(settings.desired().templates().of(peerScheme));
  }

  ClusterView.Details details(ObservedMember member) {
    return view.details().getOrDefault(member.name(), ClusterView.Details.NONE);
  }

  @Nullable Condition before(String type) {
    return previous == null || previous.conditions() == null
        ? null
        : previous.conditions().stream()
            .filter(c -> type.equals(c.getType()))
            .findFirst()
            .orElse(null);
  }
}
