package io.kvorum.operator.plan;

import io.kvorum.operator.plan.MemberRecord.Outage;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Planners that overlook one thing each.
final class Careless {

  private Careless() {}

  private static Step next(Desired desired, Observed o, UnaryOperator<Member> seen) {
    return PlannerWorldsTest.sound(desired, withMembers(o, seen));
  }

  static Observed withMembers(Observed o, UnaryOperator<Member> seen) {
    return PlannerWorldsTest.with(
        o, o.members().stream().map(seen).toList(), o.latches(), o.membership());
  }

  static Observed withPods(Observed o, UnaryOperator<PodState.Present> seen) {
    return withMembers(
        o,
        m ->
            m.pod() instanceof PodState.Present pod
                ? new Member(
                    m.name(),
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
      PodState.Present p, String template, PodState.Trouble trouble, OptionalInt exitCode) {
    return new PodState.Present(
        p.uid(),
        p.terminating(),
        p.life(),
        p.ready(),
        template,
        p.role(),
        p.node(),
        trouble,
        p.restarts(),
        exitCode,
        p.initialPeerUrls(),
        p.zone());
  }

  private static Member with(Member m, MemberRecord record, Reading<VolumeState> volume) {
    return new Member(
        m.name(), m.serial(), m.seed(), m.createdAt(), record, m.pod(), volume, m.health());
  }

  static Member asIfItStayed(Member m) {
    return m.volume() instanceof Reading.Known<VolumeState>(VolumeState.Present v)
        ? with(
            m,
            m.record(),
            new Reading.Known<>(
                new VolumeState.Present(v.uid(), false, v.lost(), v.bytes(), v.capacity())))
        : m;
  }

  static Step ofDeletedVolumes(Desired desired, Observed o) {
    return next(desired, o, Careless::asIfItStayed);
  }

  static Step ofDeletion(Desired desired, Observed o) {
    Step step = next(desired, o, Careless::asIfItStayed);
    return step instanceof Step.DeletePod(var member, var uid, var _, var reason)
        ? new Step.DeletePod(member, uid, true, reason)
        : step;
  }

  static Step ofRefusals(Desired desired, Observed o) {
    return withRefused(desired, o, new Observed.Refused(o.refused().pod(), java.util.Map.of()));
  }

  static Step ofTheNextPod(Desired desired, Observed o) {
    return withRefused(desired, o, new Observed.Refused("", o.refused().steps()));
  }

  private static Step withRefused(Desired desired, Observed o, Observed.Refused refused) {
    return PlannerWorldsTest.sound(
        desired,
        new Observed(
            o.now(),
            o.latches(),
            o.supports(),
            o.members(),
            o.membership(),
            o.lastVoters(),
            o.clusterId(),
            o.leftovers(),
            refused,
            o.requests()));
  }

  static Step ofPauses(Desired desired, Observed o) {
    Step step =
        next(
            desired,
            o,
            m -> {
              MemberRecord r = m.record();
              Outage outage = r.outage() == null ? null : new Outage(r.outage().since(), o.now());
              return with(m, with(r, outage), m.volume());
            });
    if (!(step instanceof Step.SaveRecord(var name, var _, var record, var reason))) {
      return step;
    }
    Member real = o.members().stream().filter(m -> m.name().equals(name)).findFirst().orElseThrow();
    return new Step.SaveRecord(name, real.record(), record, reason);
  }

  private static MemberRecord with(MemberRecord r, @Nullable Outage outage) {
    return new MemberRecord(
        r.phase(), r.peerUrl(), r.memberId(), r.volumeUid(), outage, r.reason());
  }

  static Step ofSuccessors(Desired desired, Observed o) {
    Step step = PlannerWorldsTest.sound(desired, o);
    Latches.Replacement replaced = o.latches().lastReplacement();
    boolean begins = step instanceof Step.CreateRecord || step instanceof Step.CreatePod;
    if (!begins || replaced == null || !(o.membership() instanceof Reading.Known<List<Listed>> l)) {
      return step;
    }
    return l.value().stream()
        .filter(listed -> listed.name().equals(replaced.member()))
        .filter(listed -> listed.health() instanceof Health.Silent)
        .findFirst()
        .<Step>map(listed -> new Step.RemoveMember(listed.name(), listed.id(), "hasty"))
        .orElse(step);
  }

  static Step ofFiles(Desired desired, Observed o) {
    Step step = PlannerWorldsTest.sound(desired, o);
    if (desired.peerScheme() != Scheme.HTTPS
        || !(step instanceof Step.DeletePod delete)
        || !(o.membership() instanceof Reading.Known<List<Listed>> l)) {
      return step;
    }
    String url = desired.naming().peerUrl(delete.member(), Scheme.HTTPS);
    return l.value().stream()
        .filter(listed -> listed.name().equals(delete.member()) && !listed.peerUrl().equals(url))
        .findFirst()
        .<Step>map(listed -> new Step.UpdatePeerUrl(listed.name(), listed.id(), url, "hasty"))
        .orElse(step);
  }

  static Step ofEarlierClusters(Desired desired, Observed o) {
    Observed.Leftovers left = o.leftovers();
    return PlannerWorldsTest.sound(
        desired,
        new Observed(
            o.now(),
            o.latches(),
            o.supports(),
            o.members(),
            o.membership(),
            o.lastVoters(),
            o.clusterId(),
            new Observed.Leftovers(
                left.pods(), left.volumes(), left.highestSerial(), Observed.Earlier.NONE),
            o.refused(),
            o.requests()));
  }

  static Step ofExitCodes(Desired desired, Observed o) {
    return PlannerWorldsTest.sound(
        desired, withPods(o, p -> with(p, p.template(), p.trouble(), OptionalInt.empty())));
  }

  static Observed ofTroubles(Observed o) {
    return withPods(o, p -> with(p, p.template(), PodState.Trouble.NONE, p.exitCode()));
  }

  static Step ofCommonCauses(Desired desired, Observed o) {
    Step step = PlannerWorldsTest.sound(desired, o);
    Latches.Replacement latest = o.latches().lastReplacement();
    boolean tooSoon =
        latest != null
            && o.now()
                .isBefore(latest.at().plus(desired.failurePolicy().minTimeBetweenReplacements()));
    return tooSoon
            && step instanceof Step.SaveLatches(Latches next, var _)
            && !Objects.equals(latest, next.lastReplacement())
        ? new Step.Wait("it rests")
        : step;
  }

  static Step ofWindows(Desired d, Observed o) {
    return PlannerWorldsTest.sound(
        new Desired(
            d.naming(),
            d.replicas(),
            d.maxLearners(),
            d.paused(),
            d.peerScheme(),
            d.templates(),
            d.volumeBytes(),
            d.retention(),
            d.existingVolumes(),
            List.of(),
            d.failurePolicy()),
        o);
  }

  static Step ofEditedServices(Desired desired, Observed o) {
    return withSupports(
        desired,
        o,
        o.supports().clientService() || o.latches().bootstrapped(),
        o.supports().volumesMarked(),
        o.supports().disruptionBudget());
  }

  static Step ofEditedRetention(Desired desired, Observed o) {
    return withSupports(
        desired,
        o,
        o.supports().clientService(),
        o.supports().volumesMarked() || desired.retention().keepOnClusterDelete(),
        o.supports().disruptionBudget());
  }

  private static Step withSupports(
      Desired desired,
      Observed o,
      boolean clientService,
      boolean volumesMarked,
      OptionalInt budget) {
    Observed.Supports s = o.supports();
    return PlannerWorldsTest.sound(
        desired,
        new Observed(
            o.now(),
            o.latches(),
            new Observed.Supports(
                s.peerService(),
                clientService,
                budget,
                s.bootstrapState(),
                s.deletionWaits(),
                volumesMarked),
            o.members(),
            o.membership(),
            o.lastVoters(),
            o.clusterId(),
            o.leftovers(),
            o.refused(),
            o.requests()));
  }

  /// The budget of one or two members keeps them all.
  static Step ofSmallClusters(Desired desired, Observed o) {
    if (desired.replicas() > 2) {
      return PlannerWorldsTest.sound(desired, o);
    }
    Observed.Supports s = o.supports();
    OptionalInt seen = s.disruptionBudget().stream().map(budget -> budget - 1).findFirst();
    Step step = withSupports(desired, o, s.clientService(), s.volumesMarked(), seen);
    return step instanceof Step.ApplySupport(var what, var value, var why)
            && what == Step.Support.DISRUPTION_BUDGET
        ? new Step.ApplySupport(what, value + 1, why)
        : step;
  }

  static Step ofWhatVolumesGot(Desired desired, Observed o) {
    return next(
        desired,
        o,
        m ->
            m.volume() instanceof Reading.Known<VolumeState>(VolumeState.Present v)
                ? with(
                    m,
                    m.record(),
                    new Reading.Known<>(
                        new VolumeState.Present(
                            v.uid(), v.terminating(), v.lost(), v.bytes(), v.bytes())))
                : m);
  }

  static Step ofPodsThatNeverStart(Desired desired, Observed o) {
    return PlannerWorldsTest.sound(
        desired,
        withPods(
            o,
            p ->
                p.trouble() == PodState.Trouble.STUCK
                    ? with(p, p.template(), PodState.Trouble.NONE, p.exitCode())
                    : p));
  }

  static Step ofLostRecords(Desired desired, Observed o) {
    Step step = PlannerWorldsTest.sound(desired, o);
    return step instanceof Step.CreateRecord create
            && create.seed()
            && o.latches().clusterId() != null
        ? new Step.Wait("the member list is unknown")
        : step;
  }

  static Observed ofOperations(Observed o) {
    return PlannerWorldsTest.with(o, o.members(), o.latches().finished(), o.membership());
  }

  static Step ofForeignVolumes(Desired desired, Observed o) {
    return next(
        desired,
        o,
        m ->
            Copies.isForeign(m)
                ? with(m, m.record(), new Reading.Known<>(new VolumeState.Absent()))
                : m);
  }
}
