package io.kvorum.operator.model;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;

/// A member that has a StoreMember, with the state of its Pod, its volume and its process.
@RecordBuilder
public record ObservedMember(
    String name,
    String uid,
    int serial,
    boolean seed,
    Instant createdAt,
    StoreMemberRecord record,
    PodState pod,
    ReadResult<VolumeState> volume,
    MemberHealth health)
    implements ObservedMemberBuilder.With {

  /// The zone that its Pod runs in; empty if that is unknown.
  public String zone() {
    return pod instanceof PodState.Present there ? there.placement().zone() : "";
  }

  /// The node that it runs on or has last run on; empty if that is unknown.
  public String node() {
    return pod instanceof PodState.Present there && !there.placement().node().isEmpty()
        ? there.placement().node()
        : record.node();
  }

  public boolean has(PodState.Problem problem) {
    return pod instanceof PodState.Present there && there.problem() == problem;
  }

  /// Whether an autoscaler is starting a node for its Pod.
  public boolean awaitsOrderedNode() {
    return pod instanceof PodState.Present there && there.placement().nodeOrdered();
  }

  /// Whether its volume was made for another class or a larger size than the spec has now.
  public boolean hasOutdatedVolume() {
    return volume instanceof ReadResult.Known<VolumeState>(VolumeState.Present claim)
        && claim.outdated();
  }

  /// Whether the member's Pod is ready. A Pod on a deleted node keeps its last status for a minute,
  /// so it counts as ready only while the member responds.
  public boolean isReady() {
    return pod instanceof PodState.Present there
        && there.ready()
        && !there.terminating()
        && (there.node() != PodState.NodeState.GONE || answers());
  }

  /// Whether it responds but has had no leader for long enough to fail its readiness probe.
  public boolean isCutOff() {
    return answers() && !seesLeader() && !isReady();
  }

  /// Whether its Pod runs without the store. One that is terminating does not count: on a lost node
  /// it would outlast its release.
  public boolean isSuspended() {
    return pod instanceof PodState.Present there
        && there.role() == PodState.Role.SUSPENDED
        && !there.terminating();
  }

  public boolean seesLeader() {
    return health instanceof MemberHealth.Up up && !up.leaderId().isEmpty();
  }

  public boolean answers() {
    return health instanceof MemberHealth.Up;
  }

  public SpaceUsage space() {
    return health instanceof MemberHealth.Up up ? up.space() : SpaceUsage.UNKNOWN;
  }

  /// Whether it rejects all clients until its accounts are set up. Its Pod may be unready for that.
  public boolean isClosed() {
    return health instanceof MemberHealth.Up up && up.closed();
  }

  /// Whether it is a voter that has a leader and is not closed.
  public boolean admitsClients() {
    return health instanceof MemberHealth.Up up && seesLeader() && !up.learner() && !up.closed();
  }

  /// Whether it has turned unready because it serves much worse than its peers. It may still vote.
  public boolean isDegraded() {
    return health instanceof MemberHealth.Up up && !up.degradation().isEmpty();
  }
}
