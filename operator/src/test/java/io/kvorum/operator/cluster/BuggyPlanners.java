package io.kvorum.operator.cluster;

import io.kvorum.crds.RemovalCause;
import io.kvorum.operator.model.CertificateState;
import io.kvorum.operator.model.ChangeRecord;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.DataSafety;
import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.MemberHealth;
import io.kvorum.operator.model.MemberListEntry;
import io.kvorum.operator.model.NodeView;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ObservedStandby;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Spread;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StoreMemberRecord;
import io.kvorum.operator.model.StoreMemberRecord.Outage;
import io.kvorum.operator.model.VolumeState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Planners with one planted bug each.
final class BuggyPlanners {

  private BuggyPlanners() {}

  /// No Pod is repaired beside a restore.
  static Step waitsForRestore(DesiredState desired, ObservedState o) {
    Step step = PlannerSimulationTest.sound(desired, o);
    return step instanceof Step.CreatePod && o.clusterRecord().origin().recovery() != null
        ? new Step.Wait("the restore goes first")
        : step;
  }

  private static Step next(
      DesiredState desired, ObservedState o, UnaryOperator<ObservedMember> seen) {
    return PlannerSimulationTest.sound(desired, withMembers(o, seen));
  }

  static ObservedState withMembers(ObservedState o, UnaryOperator<ObservedMember> seen) {
    return PlannerSimulationTest.with(
        o, o.members().stream().map(seen).toList(), o.clusterRecord(), o.membership());
  }

  static ObservedState withPods(ObservedState o, UnaryOperator<PodState.Present> seen) {
    return withMembers(
        o,
        m ->
            m.pod() instanceof PodState.Present pod
                ? new ObservedMember(
                    m.name(),
                    m.uid(),
                    m.serial(),
                    m.seed(),
                    m.createdAt(),
                    m.record(),
                    seen.apply(pod),
                    m.volume(),
                    m.health())
                : m);
  }

  static PodState.Present with(
      PodState.Present p, String template, PodState.Problem problem, OptionalInt exitCode) {
    return new PodState.Present(
        p.uid(),
        p.terminating(),
        p.phase(),
        p.ready(),
        template,
        p.role(),
        p.node(),
        problem,
        p.restarts(),
        exitCode,
        p.initialPeerUrls(),
        p.placement());
  }

  private static ObservedMember with(
      ObservedMember m, StoreMemberRecord record, ReadResult<VolumeState> volume) {
    return new ObservedMember(
        m.name(),
        m.uid(),
        m.serial(),
        m.seed(),
        m.createdAt(),
        record,
        m.pod(),
        volume,
        m.health());
  }

  static ObservedMember asIfItStayed(ObservedMember m) {
    return m.volume() instanceof ReadResult.Known<VolumeState>(VolumeState.Present v)
        ? with(
            m,
            m.record(),
            new ReadResult.Known<>(
                new VolumeState.Present(
                    v.uid(), false, v.lost(), v.bytes(), v.capacity(), v.outdated())))
        : m;
  }

  static Step ofDeletedVolumes(DesiredState desired, ObservedState o) {
    return next(desired, o, BuggyPlanners::asIfItStayed);
  }

  static Step ofDeletion(DesiredState desired, ObservedState o) {
    Step step = next(desired, o, BuggyPlanners::asIfItStayed);
    return step instanceof Step.DeletePod(var member, var uid, var _, var reason)
        ? new Step.DeletePod(member, uid, true, reason)
        : step;
  }

  static Step ofRejections(DesiredState desired, ObservedState o) {
    return withRejected(
        desired, o, new ObservedState.Rejected(o.rejected().pod(), java.util.Map.of()));
  }

  static Step ofTheNextPod(DesiredState desired, ObservedState o) {
    return withRejected(desired, o, new ObservedState.Rejected(null, o.rejected().steps()));
  }

  private static Step withRejected(
      DesiredState desired, ObservedState o, ObservedState.Rejected rejected) {
    return PlannerSimulationTest.sound(
        desired,
        new ObservedState(
            o.now(),
            o.clusterRecord(),
            o.supports(),
            o.members(),
            o.membership(),
            o.clusterId(),
            o.leftovers(),
            rejected,
            o.requests(),
            o.recovery(),
            o.certificates(),
            o.nodes(),
            o.standby(),
            o.generation(),
            o.schedules()));
  }

  static Step ofPauses(DesiredState desired, ObservedState o) {
    Step step =
        next(
            desired,
            o,
            m -> {
              StoreMemberRecord r = m.record();
              Outage outage =
                  r.outage() == null
                      ? null
                      : new Outage(r.outage().since(), o.now(), r.outage().drained());
              return with(m, with(r, outage), m.volume());
            });
    if (!(step instanceof Step.UpdateMemberState(var name, var _, var record, var reason))) {
      return step;
    }
    ObservedMember real =
        o.members().stream().filter(m -> m.name().equals(name)).findFirst().orElseThrow();
    return new Step.UpdateMemberState(name, real.record(), record, reason);
  }

  private static StoreMemberRecord with(StoreMemberRecord r, @Nullable Outage outage) {
    return new StoreMemberRecord(
            r.phase(), r.peerUrl(), r.memberId(), r.volumeUid(), r.node(), outage, r.reason())
        .withRemovalCause(r.removalCause());
  }

  /// A member that stays after all keeps its removal cause.
  static Step ofStaleCauses(DesiredState desired, ObservedState o) {
    Step step = PlannerSimulationTest.sound(desired, o);
    return step instanceof Step.UpdateMemberState(var name, var before, var cleared, var _)
            && before.removalCause() != null
            && cleared.removalCause() == null
        ? next(desired, o, m -> m.name().equals(name) ? with(m, cleared, m.volume()) : m)
        : step;
  }

  static Step ofSuccessors(DesiredState desired, ObservedState o) {
    Step step = PlannerSimulationTest.sound(desired, o);
    ClusterRecord.Replacement replaced = replacement(o.clusterRecord());
    boolean begins = step instanceof Step.CreateStoreMember || step instanceof Step.CreatePod;
    if (!begins
        || replaced == null
        || !(o.membership() instanceof ReadResult.Known<List<MemberListEntry>> l)) {
      return step;
    }
    return l.value().stream()
        .filter(listed -> listed.name().equals(replaced.member()))
        .filter(listed -> listed.health() instanceof MemberHealth.Silent)
        .findFirst()
        .<Step>map(listed ->
            new Step.RemoveMember(listed.name(), listed.id(), RemovalCause.REPLACED, "hasty"))
        .orElse(step);
  }

  static Step ofFiles(DesiredState desired, ObservedState o) {
    Step step = PlannerSimulationTest.sound(desired, o);
    if (desired.peerScheme() != Scheme.HTTPS
        || !(step instanceof Step.DeletePod delete)
        || !(o.membership() instanceof ReadResult.Known<List<MemberListEntry>> l)) {
      return step;
    }
    String url = desired.naming().peerUrl(delete.member(), Scheme.HTTPS);
    return l.value().stream()
        .filter(listed -> listed.name().equals(delete.member()) && !listed.peerUrl().equals(url))
        .findFirst()
        .<Step>map(listed -> new Step.UpdatePeerUrl(listed.name(), listed.id(), url, "hasty"))
        .orElse(step);
  }

  static Step ofEarlierClusters(DesiredState desired, ObservedState o) {
    ObservedState.Leftovers left = o.leftovers();
    return PlannerSimulationTest.sound(
        desired,
        new ObservedState(
            o.now(),
            o.clusterRecord(),
            o.supports(),
            o.members(),
            o.membership(),
            o.clusterId(),
            new ObservedState.Leftovers(
                left.pods(), left.volumes(), left.highestSerial(), ObservedState.Earlier.NONE),
            o.rejected(),
            o.requests(),
            o.recovery(),
            o.certificates(),
            o.nodes(),
            o.standby(),
            o.generation(),
            o.schedules()));
  }

  static Step ofExitCodes(DesiredState desired, ObservedState o) {
    return PlannerSimulationTest.sound(
        desired, withPods(o, p -> with(p, p.template(), p.problem(), OptionalInt.empty())));
  }

  static ObservedState ofProblems(ObservedState o) {
    return withPods(o, p -> with(p, p.template(), PodState.Problem.NONE, p.exitCode()));
  }

  static Step ofCommonCauses(DesiredState desired, ObservedState o) {
    Step step = PlannerSimulationTest.sound(desired, o);
    ClusterRecord.Replacement latest = o.clusterRecord().lastReplacement();
    boolean tooSoon =
        latest != null
            && o.now()
                .isBefore(latest.at().plus(desired.failurePolicy().minTimeBetweenReplacements()));
    return tooSoon
            && step instanceof Step.UpdateClusterState(ClusterRecord next, var _)
            && replacement(next) != null
            && !Objects.equals(latest, replacement(next))
        ? new Step.Wait("it rests")
        : step;
  }

  private static ClusterRecord.@Nullable Replacement replacement(ClusterRecord record) {
    ChangeRecord change = record.change();
    return change == null ? null : change.plan().replaces().orElse(null);
  }

  static Step ofWindows(DesiredState d, ObservedState o) {
    return PlannerSimulationTest.sound(
        new DesiredState(
            d.naming(),
            d.replicas(),
            d.maxLearners(),
            d.paused(),
            d.peerScheme(),
            d.templates(),
            d.volumeBytes(),
            d.quota(),
            d.retention(),
            d.existingVolumes(),
            List.of(),
            d.failurePolicy(),
            d.restore(),
            d.runsEtcd(),
            d.podSettings(),
            d.clientTls(),
            d.suspendedMembers(),
            d.dataLossAcknowledgedFor()),
        o);
  }

  static Step ofEditedServices(DesiredState desired, ObservedState o) {
    return withSupports(
        desired,
        o,
        o.supports().clientService() || o.clusterRecord().bootstrapped(),
        o.supports().mislabelled(),
        o.supports().disruptionBudget());
  }

  static Step ofEditedRetention(DesiredState desired, ObservedState o) {
    return withSupports(
        desired,
        o,
        o.supports().clientService(),
        desired.retention().keepOnClusterDelete() ? List.of() : o.supports().mislabelled(),
        o.supports().disruptionBudget());
  }

  private static Step withSupports(
      DesiredState desired,
      ObservedState o,
      boolean clientService,
      List<ObservedState.ObjectName> mislabelled,
      OptionalInt budget) {
    ObservedState.Supports s = o.supports();
    return PlannerSimulationTest.sound(
        desired,
        new ObservedState(
            o.now(),
            o.clusterRecord(),
            new ObservedState.Supports(
                s.peerService(),
                clientService,
                List.of(),
                budget,
                s.bootstrapState(),
                s.hasFinalizer(),
                mislabelled,
                s.reportedAsFormed()),
            o.members(),
            o.membership(),
            o.clusterId(),
            o.leftovers(),
            o.rejected(),
            o.requests(),
            o.recovery(),
            o.certificates(),
            o.nodes(),
            o.standby(),
            o.generation(),
            o.schedules()));
  }

  /// The budget of one or two members keeps them all.
  static Step ofSmallClusters(DesiredState desired, ObservedState o) {
    if (desired.replicas() > 2) {
      return PlannerSimulationTest.sound(desired, o);
    }
    ObservedState.Supports s = o.supports();
    OptionalInt seen = s.disruptionBudget().stream().map(budget -> budget - 1).findFirst();
    Step step = withSupports(desired, o, s.clientService(), s.mislabelled(), seen);
    return step instanceof Step.ApplyDisruptionBudget(var value, var why)
        ? new Step.ApplyDisruptionBudget(value + 1, why)
        : step;
  }

  static Step ofWhatVolumesGot(DesiredState desired, ObservedState o) {
    return next(
        desired,
        o,
        m ->
            m.volume() instanceof ReadResult.Known<VolumeState>(VolumeState.Present v)
                ? with(
                    m,
                    m.record(),
                    new ReadResult.Known<>(
                        new VolumeState.Present(
                            v.uid(),
                            v.terminating(),
                            v.lost(),
                            v.bytes(),
                            v.bytes(),
                            v.outdated())))
                : m);
  }

  static UnaryOperator<ObservedState> without(PodState.Problem problem) {
    return o ->
        withPods(
            o,
            p ->
                p.problem() == problem
                    ? with(p, p.template(), PodState.Problem.NONE, p.exitCode())
                    : p);
  }

  static Step ofLostRecords(DesiredState desired, ObservedState o) {
    Step step = PlannerSimulationTest.sound(desired, o);
    return step instanceof Step.CreateStoreMember create
            && create.seed()
            && o.clusterRecord().clusterId() != null
        ? new Step.Wait("the member list is unknown")
        : step;
  }

  static ObservedState ofOperations(ObservedState o) {
    return PlannerSimulationTest.with(o, o.members(), o.clusterRecord().finished(), o.membership());
  }

  static Step ofForeignVolumes(DesiredState desired, ObservedState o) {
    return next(
        desired,
        o,
        m ->
            DataSafety.isForeign(m)
                ? with(m, m.record(), new ReadResult.Known<>(new VolumeState.Absent()))
                : m);
  }

  /// Each step of a rotation follows the last at once.
  static Step ofHandshakes(DesiredState desired, ObservedState o) {
    return withBundles(
        desired,
        o,
        b ->
            new CertificateState.Bundle(
                b.trustsSource(),
                b.showsSource(),
                b.equalsSource(),
                List.of(),
                List.of(),
                b.applicationSecretIsCurrent(),
                b.overlap()));
  }

  /// A rotation waits for the members, but not for applications.
  static Step ofApplications(DesiredState desired, ObservedState o) {
    return withBundles(
        desired,
        o,
        b ->
            new CertificateState.Bundle(
                b.trustsSource(),
                b.showsSource(),
                b.equalsSource(),
                b.behind(),
                b.unrefreshed(),
                b.applicationSecretIsCurrent(),
                new CertificateState.Overlap.None()));
  }

  private static Step withBundles(
      DesiredState desired, ObservedState o, UnaryOperator<CertificateState.Bundle> mistake) {
    CertificateState c = o.certificates();
    List<CertificateState.OfPlane> hasty =
        c.planes().stream()
            .map(p ->
                p.bundle() == null
                    ? p
                    : new CertificateState.OfPlane(
                        p.plane(), p.source(), mistake.apply(p.bundle())))
            .toList();
    return PlannerSimulationTest.sound(
        desired,
        new ObservedState(
            o.now(),
            o.clusterRecord(),
            o.supports(),
            o.members(),
            o.membership(),
            o.clusterId(),
            o.leftovers(),
            o.rejected(),
            o.requests(),
            o.recovery(),
            new CertificateState(hasty, null, c.usable(), "", Map.of()),
            o.nodes(),
            o.standby(),
            o.generation(),
            o.schedules()));
  }

  /// The planner sees what `seen` makes of the observation.
  static BiFunction<DesiredState, ObservedState, Step> seeing(UnaryOperator<ObservedState> seen) {
    return (desired, o) -> PlannerSimulationTest.sound(desired, seen.apply(o));
  }

  private static ObservedState withNodes(ObservedState o, UnaryOperator<NodeView> seen) {
    var nodes = new HashMap<>(o.nodes());
    nodes.replaceAll((_, node) -> seen.apply(node));
    return new ObservedState(
        o.now(),
        o.clusterRecord(),
        o.supports(),
        o.members(),
        o.membership(),
        o.clusterId(),
        o.leftovers(),
        o.rejected(),
        o.requests(),
        o.recovery(),
        o.certificates(),
        nodes,
        ObservedStandby.NONE,
        o.generation(),
        o.schedules());
  }

  static ObservedState withoutCordons(ObservedState o) {
    return withPods(
        withNodes(
            o,
            node ->
                new NodeView(node.zone(), node.ready(), false, false, node.fits(), node.open())),
        BuggyPlanners::withoutMetCordons);
  }

  private static PodState.Present withoutMetCordons(PodState.Present p) {
    PodState.Placement at = p.placement();
    return new PodState.Present(
        p.uid(),
        p.terminating(),
        p.phase(),
        p.ready(),
        p.template(),
        p.role(),
        p.node(),
        p.problem(),
        p.restarts(),
        p.exitCode(),
        p.initialPeerUrls(),
        new PodState.Placement(
            at.node(), at.zone(), at.restricted(), 0, at.narrowed(), at.enlarged()));
  }

  static ObservedState withEveryNodeFitting(ObservedState o) {
    return withNodes(
        o,
        node ->
            new NodeView(
                node.zone(), node.ready(), node.cordoned(), node.closed(), true, node.open()));
  }

  static ObservedState withoutRoom(ObservedState o) {
    return withNodes(
        o,
        node ->
            new NodeView(
                node.zone(), node.ready(), node.cordoned(), node.closed(), node.fits(), false));
  }

  static ObservedState withoutZones(ObservedState o) {
    return withNodes(
        o,
        node ->
            new NodeView(
                "", node.ready(), node.cordoned(), node.closed(), node.fits(), node.open()));
  }

  static ObservedState withoutLostNodes(ObservedState o) {
    return withPods(
        o,
        p ->
            with(
                p,
                p.node() == PodState.NodeState.NOT_READY ? PodState.NodeState.READY : p.node(),
                p.restarts()));
  }

  static ObservedState withoutRestartsOfReadyPods(ObservedState o) {
    return withPods(o, p -> with(p, p.node(), p.ready() ? 0 : p.restarts()));
  }

  private static PodState.Present with(PodState.Present p, PodState.NodeState node, int restarts) {
    return new PodState.Present(
        p.uid(),
        p.terminating(),
        p.phase(),
        p.ready(),
        p.template(),
        p.role(),
        node,
        p.problem(),
        restarts,
        p.exitCode(),
        p.initialPeerUrls(),
        p.placement());
  }

  static ObservedState withoutOutdatedVolumes(ObservedState o) {
    return withMembers(
        o,
        m ->
            m.volume() instanceof ReadResult.Known<VolumeState>(VolumeState.Present v)
                ? with(
                    m,
                    m.record(),
                    new ReadResult.Known<>(
                        new VolumeState.Present(
                            v.uid(), v.terminating(), v.lost(), v.bytes(), v.capacity(), false)))
                : m);
  }

  static Step ofPlacement(DesiredState desired, ObservedState o) {
    Step step = PlannerSimulationTest.sound(desired, o);
    return step instanceof Step.CreatePod c && c.role() == PodState.Role.VOTER
        ? new Step.CreatePod(
            c.member(),
            c.startsAs(),
            c.initialCluster(),
            c.peerScheme(),
            c.role(),
            "",
            Spread.Avoided.NOTHING,
            c.settings(),
            c.reason())
        : step;
  }

  static UnaryOperator<ObservedState> withHash(MemberHealth.Hash hash) {
    return o ->
        withMembers(
            o,
            m ->
                m.health() instanceof MemberHealth.Up up
                    ? PlannerSimulationTest.with(
                        m,
                        new MemberHealth.Up(
                            up.memberId(),
                            up.leaderId(),
                            up.learner(),
                            up.space(),
                            up.alarms(),
                            hash,
                            up.clusterId(),
                            up.degradation(),
                            up.closed(),
                            up.version(),
                            up.incompatiblePeers()))
                    : m);
  }
}
