package io.kvorum.operator.model;

import io.kvorum.crds.Reason;
import io.kvorum.operator.model.MemberDiagnosis.Remedy;
import io.kvorum.operator.model.PodState.NodeState;
import io.kvorum.operator.model.PodState.Problem;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Finds out why a member cannot do its work, and what the remedy is. [Remediation] then says when
/// that is applied.
///
/// The messages contain no counters or times, because each change of a message costs a write to the
/// StoreMember.
public final class FailureDetector {
  /// The exit code of a member that has already joined and finds its data directory empty.
  public static final int EXIT_IDENTITY_LOST = 64;

  /// A member that has exited this often with the same known cause will do so again.
  private static final int REPEATED = 2;

  /// A successor that becomes degraded within this time shows that replacing does not help.
  private static final Duration RELAPSE = Duration.ofDays(1);

  /// The symptoms of a healthy member that fetches a snapshot. A successor would need it too.
  private static final Set<Reason> SIGNS_OF_LAG =
      Set.of(Reason.NOT_RESPONDING, Reason.NO_LEADER, Reason.MEMBER_DEGRADED);

  private static final String REVERT =
      "it is not replaced, because no healthy member has the same settings and a new one might fail too; revert the last spec change";

  private final Situation s;
  private final ObservedMember member;

  private FailureDetector(Situation s, ObservedMember member) {
    this.s = s;
    this.member = member;
  }

  static MemberDiagnosis diagnose(Situation s, ObservedMember member) {
    MemberDiagnosis found = new FailureDetector(s, member).diagnose();
    return SIGNS_OF_LAG.contains(found.reason()) && s.catchUp(member).isPresent()
        ? waits(
            Reason.CATCHING_UP,
            "it is catching up from a snapshot",
            "it is not replaced while it makes progress")
        : found;
  }

  private MemberDiagnosis diagnose() {
    if (s.wantsSuspended(member) || (member.isSuspended() && member.record().phase().votes())) {
      return new MemberDiagnosis(
          Reason.SUSPENDED,
          "it is suspended, and is not replaced until it is resumed",
          Remedy.NONE,
          "it returns after " + kubectl("kvorum resume"));
    }
    if (DataSafety.holdsOtherData(s, member) && dataGone(member).isEmpty()) {
      return needsOwner(
          Reason.AMBIGUOUS_CLUSTER,
          "its volume holds other data than a majority of the members",
          "it may have the only copy of some writes, so it is not replaced; if its data is right, restore in place from its claim; otherwise replace it, which keeps its volume: run "
              + kubectl("kvorum replace"));
    }
    return switch (member.health()) {
      case MemberHealth.WrongCluster(var id) when runs() ->
          lost(Reason.CLUSTER_ID_MISMATCH, "it reports a different cluster ID: " + id);
      case MemberHealth.Up up -> ofAnswer(up);
      case MemberHealth.WrongCluster _, MemberHealth.Silent _ ->
          dataGone(member).map(why -> lost(Reason.VOLUME_LOST, why)).orElseGet(this::ofSilence);
    };
  }

  /// Whether the Pod is ready on a ready node. Otherwise another Pod may have its IP address.
  private boolean runs() {
    return member.isReady()
        && member.pod() instanceof PodState.Present pod
        && pod.node() == NodeState.READY;
  }

  private MemberDiagnosis ofAnswer(MemberHealth.Up up) {
    String id = member.record().memberId();
    if (id != null && !id.equals(up.memberId())) {
      return waits(
          Reason.NOT_RESPONDING,
          "another member responds at its address",
          "it returns when its Pod has its own address");
    }
    Optional<Incompatibility> incompatibility = Incompatibility.of(s, member);
    if (incompatibility.isPresent() && !member.seesLeader()) {
      return needsOwner(
          Reason.INVALID_SPEC, incompatibility.get().why(), Incompatibility.advice(s));
    }
    if (member.isDegraded()) {
      boolean isFull = member.space().diskTotalBytes() > 0 && member.space().diskFreeBytes() == 0;
      MemberDiagnosis found = ofDegradation("it is degraded: " + up.degradation());
      return isFull ? ifDataFits(found) : found;
    }
    String advice = "check NetworkPolicies and DNS for port " + Naming.PEER_PORT;
    if (s.canary().isUnready(member)) {
      return member.seesLeader()
          ? ofCanary(Reason.POD_NOT_READY, "it does not become ready", advice)
          : ofCanary(Reason.NO_LEADER, "it has no leader", advice);
    }
    if (up.leaderId().isEmpty()) {
      return member.has(Problem.UNREADY) && s.hasQuorum()
          ? ownFault(Reason.NO_LEADER, "it has no leader", advice)
          : waits(Reason.NO_LEADER, "it has no leader", advice);
    }
    return s.isCrashLooping(member)
        ? waits(Reason.RESTARTING, "it is crash-looping", logs())
        : waits(
            Reason.STARTING,
            "it has not applied its promotion to voter yet",
            "it catches up by itself");
  }

  /// Diagnoses an unready canary. The operator neither replaces it nor undoes the edit, so it needs
  /// the owner once it has had this symptom for long enough.
  private MemberDiagnosis ofCanary(Reason reason, String symptom, String advice) {
    String why = symptom + " with the new Pod spec";
    return member.has(Problem.UNREADY)
            || (member.record().reason().equals(why) && s.canary().isOverdue(member))
        ? needsOwner(reason, why, REVERT + ", or " + advice)
        : waits(reason, why, advice);
  }

  /// Returns the diagnosis if the data would fit a new volume, and otherwise asks the owner. The
  /// data may take three quarters of it. The full member's own size may be out of date.
  private MemberDiagnosis ifDataFits(MemberDiagnosis ofFullVolume) {
    boolean fits =
        s.observed().members().stream()
            .filter(other -> !other.isDegraded())
            .allMatch(other -> other.space().databaseBytes() <= s.desired().volumeBytes() * 3 / 4);
    return fits
        ? ofFullVolume
        : needsOwner(
            Reason.DISK_FULL,
            "its volume is full",
            "the data would not fit a new one, so it is not replaced; raise spec.storage.size, or delete keys and compact");
  }

  /// Diagnoses a degraded member. A successor shows whether the settings are the cause. But a voter
  /// without a leader is removed first, so it is replaced only if its settings work elsewhere.
  private MemberDiagnosis ofDegradation(String why) {
    String advice =
        "check "
            + (s.mayBeDegradedFromEdit(member) ? "the last spec change, " : "")
            + "its node, its volume and its network";
    // A voter without a leader cannot be left: no member joins while it is there.
    if (member.seesLeader() && s.spread().voters().stream().anyMatch(this::hasRelapsed)) {
      return needsOwner(
          Reason.MEMBER_DEGRADED,
          why,
          "the last replacement did not help, so it is not replaced; "
              + advice
              + ", or run "
              + kubectl("kvorum replace"));
    }
    return member.seesLeader() || s.ownVoters().stream().anyMatch(this::worksWithNextPod)
        ? new MemberDiagnosis(Reason.MEMBER_DEGRADED, why, Remedy.REPLACE_LATER, advice)
        : ownFault(Reason.MEMBER_DEGRADED, why, advice);
  }

  private boolean worksWithNextPod(ListedMember other) {
    return other.healthy()
        && other.member() != null
        && other.member().pod() instanceof PodState.Present theirs
        && !s.isOutdated(other.member(), theirs);
  }

  /// Whether the successor of a degraded voter is degraded too. That stops all such replacements.
  private boolean hasRelapsed(ObservedMember successor) {
    ClusterRecord.Replacement latest = s.latestReplacement();
    StoreMemberRecord.Outage outage = successor.record().outage();
    Instant since = outage == null ? s.observed().now() : outage.since();
    return latest != null
        && successor.isDegraded()
        && successor.seesLeader()
        && latest.cause() == ClusterRecord.Replacement.Cause.DEGRADATION
        && s.spread().voters().stream()
            .allMatch(
                voter -> voter.serial() <= successor.serial() && !s.isBeingReplaced(voter.name()))
        && since.isBefore(latest.at().plus(RELAPSE));
  }

  private MemberDiagnosis ofSilence() {
    if (s.isDrained(member)) {
      return nodeAway(
          Reason.NODE_CORDONED,
          "its node is cordoned",
          Remedy.REPLACE_AFTER_DRAIN,
          member.node().isEmpty()
              ? "it returns when its node is uncordoned"
              : "it returns when its node takes Pods again, as after kubectl uncordon %s, or on another node if its volume can follow"
                  .formatted(member.node()));
    }
    return switch (member.pod()) {
      case PodState.Absent() ->
          waits(
              Reason.POD_MISSING,
              "its Pod is missing",
              "it returns when the operator has created its Pod");
      case PodState.Present pod ->
          switch (nodeOf(pod)) {
            case NOT_READY ->
                nodeAway(
                    Reason.NODE_LOST,
                    "its node is not ready",
                    Remedy.REPLACE_LATER,
                    "it can return when its node does");
            case GONE ->
                nodeAway(
                    Reason.NODE_LOST,
                    "its node is gone",
                    Remedy.REPLACE_LATER,
                    "it returns if another node can attach its volume");
            case READY, UNBOUND, UNKNOWN -> ofSilentOutcast(pod).orElseGet(() -> ofProblem(pod));
          };
    };
  }

  /// The state of the Pod's node. An unschedulable Pod is most likely bound to its last node.
  private NodeState nodeOf(PodState.Present pod) {
    if (pod.problem() != Problem.UNSCHEDULABLE
        || member.node().isEmpty()
        || s.observed().nodes().isEmpty()) {
      return pod.node();
    }
    NodeView last = s.observed().nodes().get(member.node());
    return last == null ? NodeState.GONE : last.ready() ? pod.node() : NodeState.NOT_READY;
  }

  /// Diagnoses a member that has not opened its ports, and that others cannot work with. The reason
  /// is not a permanent one, because their reports may be about the Pod before this one.
  private Optional<MemberDiagnosis> ofSilentOutcast(PodState.Present pod) {
    return Incompatibility.of(s, member)
        .filter(_ ->
            pod.phase() == PodState.Phase.RUNNING
                && !pod.terminating()
                && !Incompatibility.hasExited(member))
        .map(found -> needsOwner(Reason.NOT_RESPONDING, found.why(), Incompatibility.advice(s)));
  }

  private MemberDiagnosis ofProblem(PodState.Present pod) {
    return switch (pod.problem()) {
      case UNSCHEDULABLE ->
          nodeAway(
              Reason.UNSCHEDULABLE,
              "its Pod cannot be scheduled",
              Remedy.REPLACE_LATER,
              "it needs a node that can take its Pod and its volume");
      case IMAGE ->
          needsOwner(
              Reason.CANNOT_START,
              "its image cannot be pulled",
              "fix spec.version, spec.image or the pull Secret");
      case CONFIGURATION ->
          needsOwner(Reason.CANNOT_START, "its container cannot be created", describe());
      case OUT_OF_MEMORY ->
          new MemberDiagnosis(
              Reason.OUT_OF_MEMORY,
              "it ran out of memory",
              pod.restarts() < REPEATED ? Remedy.WAIT : Remedy.OWNER,
              "raise spec.resources.limits.memory");
      case EVICTED ->
          new MemberDiagnosis(
              Reason.POD_MISSING,
              "its Pod was evicted",
              Remedy.NONE,
              "it returns when the operator has created another Pod");
      case STUCK -> ofStuck(pod);
      case UNREADY -> ownFault(Reason.NOT_RESPONDING, "it runs, but does not respond", logs());
      case NONE -> ofContainer(pod);
    };
  }

  /// Diagnoses a stuck Pod. Without permission to read Nodes, it is the only sign of a lost node.
  private MemberDiagnosis ofStuck(PodState.Present pod) {
    Reason reason = pod.terminating() ? Reason.TERMINATING : Reason.CANNOT_START;
    String why = pod.terminating() ? "its Pod is stuck terminating" : "its Pod is stuck starting";
    return pod.node() == NodeState.UNKNOWN
        ? nodeAway(reason, why + " (its node may be lost)", Remedy.REPLACE_LATER, describe())
        : new MemberDiagnosis(reason, why, Remedy.REPLACE_LATER, describe());
  }

  private MemberDiagnosis ofContainer(PodState.Present pod) {
    if (pod.terminating()) {
      return waits(
          Reason.TERMINATING,
          "its Pod is terminating",
          "it returns when the operator has created another Pod");
    }
    if (pod.ready()) {
      String why = "its Pod is ready, but the operator cannot reach it";
      String advice = "check its node, and the network from the operator to it";
      return s.canary().isUnready(member)
          ? ofCanary(Reason.UNREACHABLE, why, advice)
          : new MemberDiagnosis(Reason.UNREACHABLE, why, Remedy.NONE, advice);
    }
    return ofExit(pod)
        .orElseGet(() -> {
          if (s.isCrashLooping(member)) {
            return mayBeUnfilled()
                ? needsOwner(Reason.RESTARTING, "it is crash-looping", afterExit())
                : ownFault(Reason.RESTARTING, "it is crash-looping", logs());
          }
          if (pod.restarts() > 0 || pod.exitCode().isPresent()) {
            return waits(Reason.RESTARTING, "its container has exited", afterExit());
          }
          return pod.phase() == PodState.Phase.RUNNING
              ? waits(Reason.NOT_RESPONDING, "it is not responding", logs())
              : waits(Reason.STARTING, "it is starting", describe());
        });
  }

  /// Whether the only adopted volume may be one that a failed restore of 0.1.0 has left. Its claim
  /// stays marked as redundant until a member has run on it.
  private boolean mayBeUnfilled() {
    return s.isNeverSeen()
        && s.observed().members().size() == 1
        && s.observed().leftovers().redundant().contains(member.name());
  }

  private String afterExit() {
    return mayBeUnfilled()
        ? "if an earlier cluster with this name never finished its restore, this volume is empty: delete the StoreCluster and PersistentVolumeClaim %s, and create the cluster again; otherwise %s"
            .formatted(member.name(), logs())
        : logs();
  }

  /// Diagnoses a Kvorum member by its exit code; empty if the code names no cause.
  private Optional<MemberDiagnosis> ofExit(PodState.Present pod) {
    return Optional.ofNullable(
        switch (s.desired().runsEtcd() ? 0 : pod.exitCode().orElse(0)) {
          case 2 ->
              needsOwner(
                  Reason.INVALID_SPEC,
                  "it does not know one of its flags",
                  "fix spec.config or spec.version");
          case 66, 67 -> ofDamage();
          case Incompatibility.EXIT_CODE ->
              needsOwner(
                  Reason.INVALID_SPEC,
                  "its version cannot work with this cluster or its data",
                  Incompatibility.advice(s));
          case 69 ->
              needsOwner(
                  Reason.INVALID_SPEC,
                  "its image is missing a library",
                  "use a complete image for the node's platform");
          case 71 ->
              repeated(
                  pod,
                  Reason.CANNOT_START,
                  "it cannot listen on its ports",
                  "check the ports of the other containers in spec.podTemplate");
          case 73 ->
              ifDataFits(
                  repeated(pod, Reason.DISK_FULL, "its volume is full", "raise spec.storage.size"));
          case 74 ->
              repeated(pod, Reason.DISK_FAILED, "its disk fails", "check its volume and its node");
          case 77 ->
              repeated(
                  pod,
                  Reason.ACCESS_DENIED,
                  "it may not write to its volume",
                  "check the volume's mount options, and fsGroup in spec.podTemplate");
          default -> null;
        });
  }

  /// Diagnoses a member that reports damaged data. Another version may be wrong about that.
  private MemberDiagnosis ofDamage() {
    String why = "its data is damaged";
    String revert = "if spec.version has changed, revert that; otherwise ";
    Spread spread = s.spread();
    int lost =
        (int)
            spread.voters().stream()
                .filter(voter ->
                    dataGone(voter).isPresent()
                        || (!voter.answers()
                            && voter.pod() instanceof PodState.Present pod
                            && List.of(66, 67).contains(pod.exitCode().orElse(0))))
                .count();
    if (member.record().phase().votes() && spread.isFatal(lost)) {
      return needsOwner(
          Reason.DAMAGED,
          why,
          "too few intact copies remain for a quorum; "
              + revert
              + (lost < spread.voters().size()
                  ? "run " + s.naming().kubectl("kvorum recover", s.naming().cluster())
                  : "restore a backup into a new cluster, or read what is left with ETCD_IGNORE_DAMAGE=true in spec.podTemplate"));
    }
    return s.hasProvenSettings(member)
        ? new MemberDiagnosis(Reason.DAMAGED, why, Remedy.REPLACE_DAMAGED, "it cannot come back")
        : needsOwner(
            Reason.DAMAGED,
            why,
            "it is not replaced, because no healthy member has the same settings and they may be the cause; "
                + revert
                + "run "
                + kubectl("kvorum replace"));
  }

  /// Diagnoses a fault that a restart repeats. A replacement helps only if the settings are proven.
  private MemberDiagnosis repeated(PodState.Present pod, Reason reason, String why, String advice) {
    Remedy alone = pod.restarts() < REPEATED ? Remedy.WAIT : Remedy.OWNER;
    return new MemberDiagnosis(
        reason, why, s.hasProvenSettings(member) ? Remedy.REPLACE_LATER : alone, advice);
  }

  private MemberDiagnosis ownFault(Reason reason, String why, String advice) {
    return s.hasProvenSettings(member)
        ? new MemberDiagnosis(reason, why, Remedy.REPLACE_LATER, advice)
        : needsOwner(reason, why, REVERT + "; " + advice);
  }

  private MemberDiagnosis nodeAway(Reason reason, String why, Remedy remedy, String advice) {
    return s.desired().failurePolicy().replaceWhenNodeLost()
        ? new MemberDiagnosis(reason, why, remedy, advice)
        : new MemberDiagnosis(
            reason,
            why,
            remedy == Remedy.REPLACE_AFTER_DRAIN ? Remedy.NONE : Remedy.OWNER,
            advice + "; it is not replaced because spec.failurePolicy.nodeLost is Wait");
  }

  private static MemberDiagnosis waits(Reason reason, String why, String advice) {
    return new MemberDiagnosis(reason, why, Remedy.WAIT, advice);
  }

  private static MemberDiagnosis needsOwner(Reason reason, String why, String advice) {
    return new MemberDiagnosis(reason, why, Remedy.OWNER, advice);
  }

  private static MemberDiagnosis lost(Reason reason, String why) {
    return new MemberDiagnosis(reason, why, Remedy.REPLACE_LOST, "it cannot come back");
  }

  private String logs() {
    boolean restarted = member.pod() instanceof PodState.Present pod && pod.restarts() > 0;
    return "see " + kubectl(restarted ? "logs --previous" : "logs");
  }

  private String describe() {
    return "see " + kubectl("describe pod");
  }

  private String kubectl(String command) {
    return s.naming().kubectl(command, member.name());
  }

  /// Why the member's data is gone; empty if it may still exist.
  public static Optional<String> dataGone(ObservedMember member) {
    if (member.pod() instanceof PodState.Present pod
        && pod.exitCode().orElse(0) == EXIT_IDENTITY_LOST) {
      return Optional.of("its data directory is empty");
    }
    boolean mayLackVolume =
        !DataSafety.isForeign(member)
            && member.record().volumeUid() == null
            && !member.record().phase().votes();
    if (mayLackVolume) {
      return Optional.empty();
    }
    return switch (member.volume()) {
      case ReadResult.Unknown<VolumeState> _ -> Optional.empty();
      case ReadResult.Known<VolumeState>(VolumeState.Absent()) ->
          Optional.of("its PersistentVolumeClaim no longer exists");
      case ReadResult.Known<VolumeState>(VolumeState.Foreign()) ->
          Optional.of("an unrelated PersistentVolumeClaim has its name");
      case ReadResult.Known<VolumeState>(VolumeState.Present volume) -> dataGone(member, volume);
    };
  }

  private static Optional<String> dataGone(ObservedMember member, VolumeState.Present volume) {
    String known = member.record().volumeUid();
    if (known != null && !volume.uid().equals(known)) {
      return Optional.of("its PersistentVolumeClaim was deleted and recreated");
    }
    if (volume.lost()) {
      return Optional.of("its PersistentVolumeClaim has lost its PersistentVolume");
    }
    return volume.terminating() && !DataSafety.pinsVolume(member.pod())
        ? Optional.of("its volume is being deleted")
        : Optional.empty();
  }
}
