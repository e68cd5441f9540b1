package io.kvorum.operator.model;

import io.kvorum.crds.MemberPhase;
import io.kvorum.crds.TlsSpec;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Chooses between the old Pod settings, which last worked, and the new ones of the spec. Either
/// may be the broken ones.
///
/// 1. New settings are proven once a member works with them. Then every Pod gets them.
/// 2. Until then only a recorded canary gets them. The others get the old ones, or a wrong image
///    and one lost Pod would cost the quorum for good.
/// 3. A member that fails with the old ones becomes a canary too.
/// 4. A voter whose node takes only the old ones keeps them until it has been moved.
///
/// A cluster that wakes has no quorum to lose. It starts with the spec until that is seen to fail.
public record Canary(Situation s) {
  /// How long a member may fail with some settings before they get the blame.
  private static final Duration FAILURE_LIMIT = Duration.ofMinutes(2);

  /// Whether a member works with the new settings, and Kubernetes accepts them (rule 1).
  public boolean provesNewSettings() {
    return s.observed().rejected().acceptsPod()
        && members().stream().anyMatch(this::worksWithNewSettings);
  }

  /// Whether the new settings are proven, and no voter depends on the old ones (rule 4).
  public boolean canForgetOldSettings() {
    return provesNewSettings() && members().stream().noneMatch(this::needsOldSettings);
  }

  /// A node that is down or closed takes neither.
  private boolean needsOldSettings(ObservedMember member) {
    return member.record().phase().votes()
        && s.isMisplaced(member)
        && !s.isOnClosedNode(member)
        && !isNodeDown(member);
  }

  public boolean worksWithNewSettings(ObservedMember member) {
    return works(member) && hasNewSettings(member);
  }

  private static boolean works(ObservedMember member) {
    return member.seesLeader() && (member.isReady() || member.isDegraded());
  }

  /// The settings of the member's next Pod. They are the old ones while the spec would produce an
  /// invalid Pod, or while another member is trying it.
  public Step.PodSettings settingsFor(String name) {
    String proven = s.clusterRecord().lastSeen().podSettings();
    return proven != null && getsOldSettings(name)
        ? new Step.PodSettings.Proven(proven, leastClientTls(name))
        : new Step.PodSettings.Spec();
  }

  private boolean getsOldSettings(String name) {
    return !s.observed().rejected().acceptsPod() || isAwaitedBy(name);
  }

  /// The weakest client TLS that the member's next Pod may have; null for plaintext.
  ///
  /// The old settings may come from an edit that never reached this member. So it keeps its own
  /// client TLS, as far as the spec still asks for it. A new member takes the strictest of all.
  public TlsSpec.@Nullable ClientAuth leastClientTls(String name) {
    Map<String, TlsSpec.ClientAuth> all = s.clusterRecord().lastSeen().clientTls();
    ObservedMember member = s.member(name);
    TlsSpec.ClientAuth own =
        member != null && member.record().phase().votes()
            ? all.get(name)
            : all.values().stream().min(Comparator.naturalOrder()).orElse(null);
    return getsOldSettings(name) && s.desired().isStricterThan(own) ? own : s.desired().clientTls();
  }

  /// Whether the member keeps the old settings until a canary has proven the new ones (rule 2), or
  /// until it has been moved (rule 4).
  public boolean isAwaitedBy(String name) {
    ObservedMember member = s.member(name);
    return member != null
        && !includes(name)
        && (isUnproven() || (hasOldSettings() && needsOldSettings(member)));
  }

  private boolean isUnproven() {
    return hasOldSettings() && !wakes() && !provesNewSettings();
  }

  private boolean hasOldSettings() {
    String proven = s.clusterRecord().lastSeen().podSettings();
    return proven != null && !proven.equals(s.desired().podSettings());
  }

  /// Whether the member is a canary. The target of a rolling restart is one too.
  public boolean includes(String name) {
    return recorded().contains(name) || s.runs(new Change.Restart(name));
  }

  private List<String> recorded() {
    return s.clusterRecord().lastSeen().canaries();
  }

  /// The canaries that stay on record: those that exist and do not work yet.
  public List<String> pending() {
    return recorded().stream()
        .filter(name -> Stream.ofNullable(s.member(name)).anyMatch(member -> !works(member)))
        .toList();
  }

  /// Records a member that needs a new Pod as a canary, if the cluster can spare it, or if it gets
  /// no Pod with the old settings.
  public Optional<Step> volunteer(ObservedMember member) {
    if (!(isUnproven() || isAwaitedBy(member.name()))
        || !s.observed().rejected().acceptsPod()
        || recorded().contains(member.name())) {
      return Optional.empty();
    }
    if (includes(member.name()) || (canSpare(member) && !needsOldSettings(member))) {
      return Optional.of(enlist(member, "it tries the new Pod spec first"));
    }
    return isRejectedWithOldSettings(member) && !isNodeDown(member)
        ? Optional.of(enlist(member, "Kubernetes keeps rejecting the old Pod spec"))
        : Optional.empty();
  }

  public Step enlist(ObservedMember member, String reason) {
    return new Step.UpdateClusterState(
        s.clusterRecord().withLastSeen(s.clusterRecord().lastSeen().withCanary(member.name())),
        member.name() + " is a canary: " + reason);
  }

  /// Whether the cluster can spare the member as a canary. It can spare one voter while the others
  /// are a quorum, and a new member unless too few voters would be left without it.
  private boolean canSpare(ObservedMember member) {
    List<ObservedMember> voters = s.spread().voters();
    if (!member.record().phase().votes()) {
      return voters.size() >= s.desired().replicas()
          || (voters.size() % 2 == 1 && (!s.isSuccessor(member.name()) || succeedsCanary(member)));
    }
    long others = voters.stream().filter(each -> !each.equals(member) && each.seesLeader()).count();
    return members().stream().noneMatch(each -> includes(each.name()))
        && (voters.size() == 1 || others >= Situation.quorum(voters.size()));
  }

  /// Whether the member is to replace a canary that still votes. Only with the same settings does
  /// it show that a replacement helps.
  private boolean succeedsCanary(ObservedMember member) {
    return Move.predecessor(s, member)
        .filter(old -> old.record().phase().votes() && includes(old.name()))
        .isPresent();
  }

  private boolean wakes() {
    return !s.clusterRecord().lastSeen().complete()
        && members().stream()
            .noneMatch(each -> each.answers() || isUnreachable(each) || failsWithNewSettings(each));
  }

  /// Whether the member is recorded as unreachable. Only a cluster with a quorum records that.
  private static boolean isUnreachable(ObservedMember member) {
    return member.record().phase() == MemberPhase.UNREACHABLE;
  }

  /// Whether the member fails with the old settings, and its Pod may be deleted (rule 3). Without a
  /// quorum no outage is timed, so it counts at once.
  public boolean failsWithOldSettings(ObservedMember member, PodState.Present pod) {
    if (includes(member.name())
        || !s.needsNewPod(member, pod)
        || s.objection(DataSafety.withoutPod(member, pod, "")).isPresent()) {
      return false;
    }
    if (member.record().phase() == MemberPhase.LEARNER && s.hasQuorum()) {
      return !member.seesLeader()
          && s.catchUp(member).isEmpty()
          && !s.operationIsYoungerThan(FAILURE_LIMIT);
    }
    if (s.isCheckingPlacement(member)) {
      return pod.problem() != PodState.Problem.NONE && !s.operationIsYoungerThan(FAILURE_LIMIT);
    }
    return (pod.problem() != PodState.Problem.NONE || s.isCrashLooping(member))
        && (member.answers() ? isStranded(member) : !pod.ready() && !awaitsNode(member))
        && (!s.hasQuorum() || isOverdue(member));
  }

  /// Whether a voter looks half broken by the new settings, which work on no member yet: it
  /// responds but its Pod is not ready, or the reverse. That counts only if another member works,
  /// or the settings are unproven.
  public boolean isUnready(ObservedMember member) {
    return member.record().phase().votes()
        && isHalfBroken(member)
        && !hasOtherReasonToBeUnready(member)
        && hasNewSettings(member)
        && mayBlameNewSettings();
  }

  private boolean isHalfBroken(ObservedMember member) {
    return member.answers() ? !member.isReady() : member.isReady() && !isNodeDown(member);
  }

  private boolean hasOtherReasonToBeUnready(ObservedMember member) {
    return member.isDegraded()
        || (member.isClosed() && member.seesLeader())
        || s.isCrashLooping(member)
        || !DataSafety.pinsVolume(member.pod())
        || s.catchUp(member).isPresent()
        || !s.hasQuorum();
  }

  private boolean mayBlameNewSettings() {
    return members().stream().noneMatch(this::worksWithNewSettings)
        && (members().stream().anyMatch(Canary::works) || isUnproven());
  }

  /// Whether the member's outage has lasted long enough to blame its settings.
  boolean isOverdue(ObservedMember member) {
    StoreMemberRecord.Outage outage = member.record().outage();
    return outage != null && !s.observed().now().isBefore(outage.since().plus(FAILURE_LIMIT));
  }

  /// Whether nothing but its settings explains why a member has no leader. A voter that is down, or
  /// has only just returned, would explain it.
  private boolean isStranded(ObservedMember member) {
    return member.isCutOff()
        && (s.remediation(member).diagnosis().remedy() == MemberDiagnosis.Remedy.OWNER
            || (member.record().phase().votes()
                && s.spread().voters().stream()
                    .allMatch(voter ->
                        voter.isCutOff()
                            && DataSafety.pinsVolume(voter.pod())
                            && (hasNewSettings(voter) || voter.has(PodState.Problem.UNREADY)))));
  }

  /// Whether the member is down because of its node, so that its old settings are not to blame. The
  /// new settings may allow other nodes. So a drained voter does not wait if the quorum needs it or
  /// several are drained, once every voter with the new settings runs on another node.
  private boolean awaitsNode(ObservedMember member) {
    if (s.isDrained(member)) {
      List<ObservedMember> voters = s.spread().voters();
      int drained = (int) voters.stream().filter(s::isDrained).count();
      return !(s.hasQuorum() ? drained > 1 : s.spread().isFatal(drained))
          || voters.stream().anyMatch(voter -> hasNewSettings(voter) && !hasMoved(voter));
    }
    return isNodeDown(member)
        && members().stream()
            .anyMatch(
                other -> !other.answers() && !isNodeDown(other) && failsWithNewSettings(other));
  }

  /// Whether the voter responds from another node than the one recorded with the last quorum.
  private static boolean hasMoved(ObservedMember voter) {
    return voter.answers() && !voter.node().equals(voter.record().node());
  }

  /// Whether a policy keeps rejecting the member's Pod for its old settings (rule 3). A quota may
  /// do so briefly, while it still counts the lost Pod.
  private boolean isRejectedWithOldSettings(ObservedMember member) {
    return s.observed().rejected().steps().entrySet().stream()
        .filter(each -> each.getKey().member().equals(member.name()))
        .map(Map.Entry::getValue)
        .anyMatch(rejection ->
            rejection.dependsOnSettings()
                && !rejection.last().isBefore(rejection.since().plus(FAILURE_LIMIT)));
  }

  private boolean isNodeDown(ObservedMember member) {
    NodeView node = s.observed().nodes().get(member.node());
    return node != null && !node.ready();
  }

  boolean hasNewSettings(ObservedMember member) {
    return member.pod() instanceof PodState.Present pod && !s.isOutdated(member, pod);
  }

  private boolean failsWithNewSettings(ObservedMember member) {
    return member.pod() instanceof PodState.Present pod
        && !s.isOutdated(member, pod)
        && (pod.problem() != PodState.Problem.NONE || pod.restarts() > 0);
  }

  private List<ObservedMember> members() {
    return s.observed().members();
  }
}
