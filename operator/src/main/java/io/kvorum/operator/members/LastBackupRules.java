package io.kvorum.operator.members;

import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.ClusterRecord.Hibernation;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ObservedState.Schedule;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Keeps the members of a cluster that hibernates running until its schedules have saved its data.
///
/// The cluster records the revision that it had when the hibernation began. Each schedule finds
/// that in the record, and makes a backup. The members stop once the schedules' statuses show it,
/// or after [#LIMIT].
///
/// Clients can write until the members have stopped, and the operator cannot keep them out. Waiting
/// for those writes too would never end in a busy store. So they are only reported.
public final class LastBackupRules {

  /// Enough for a schedule to notice and for a Job to start. It is below the five minutes that Helm
  /// waits.
  public static final Duration LIMIT = Duration.ofMinutes(3);

  private LastBackupRules() {}

  /// The steps that come before [RepairRules#hibernate] stops a member, and on waking. A record
  /// that the backup needs is followed by a wait, or the members would stop if a webhook rejected
  /// it.
  public static Stream<Step> next(Situation s) {
    Hibernation recorded = s.clusterRecord().hibernation();
    if (s.desired().replicas() > 0) {
      return recorded == null
          ? Stream.empty()
          : Stream.of(save(s.clusterRecord(), null, "the cluster wakes"));
    }
    if (!s.hibernates() || s.change().isPresent()) {
      return Stream.empty();
    }
    if (recorded != null) {
      return recorded.stopsMembers() ? Stream.empty() : await(s, recorded);
    }
    return mayBegin(s)
        ? Stream.of(
            save(
                s.clusterRecord(),
                new Hibernation(s.observed().now(), null, false),
                "spec.replicas is 0, so the data is saved before the members stop"),
            new Step.Wait("the members keep running until the operator can ask for a last backup"))
        : Stream.empty();
  }

  /// Whether the cluster has data to save, and may have a schedule.
  public static boolean mayBegin(Situation s) {
    boolean hasNoSchedule =
        s.observed().schedules() instanceof ReadResult.Known<List<Schedule>>(var all)
            && all.isEmpty();
    return !hasNoSchedule && s.clusterRecord().clusterId() != null && hasPodsForAQuorum(s);
  }

  /// Whether a backup is still possible. A cluster that hibernates gets no new Pods.
  private static boolean hasPodsForAQuorum(Situation s) {
    List<ObservedMember> voters = s.spread().voters();
    long pods =
        voters.stream()
            .filter(voter -> voter.pod() instanceof PodState.Present pod && !pod.terminating())
            .count();
    return pods >= Situation.quorum(voters.size());
  }

  private static Stream<Step> await(Situation s, Hibernation recorded) {
    Optional<String> awaited = awaited(s, recorded.revision());
    if (awaited.isEmpty()) {
      return Stream.of(stop(s, recorded, "no schedule has a backup left to make"));
    }
    if (!hasPodsForAQuorum(s)) {
      return Stream.of(stop(s, recorded, "too few of them have a Pod for a last backup"));
    }
    // The clock may be set back.
    if (Duration.between(recorded.since(), s.observed().now()).abs().compareTo(LIMIT) >= 0) {
      return Stream.of(stop(s, recorded, "the last backup was not made in time"));
    }
    var wait =
        new Step.Wait(
            "the members keep running for up to %d minutes, until %s"
                .formatted(LIMIT.toMinutes(), awaited.get()));
    if (recorded.revision() == null && s.hasQuorum()) {
      long revision = s.observed().recovery().highestRevision();
      return Stream.of(
          save(
              s.clusterRecord(),
              new Hibernation(recorded.since(), revision, false),
              "recording the revision that the last backup must hold"),
          wait);
    }
    return Stream.of(wait);
  }

  /// What has yet to happen before the revision is saved; empty if nothing has.
  private static Optional<String> awaited(Situation s, @Nullable Long revision) {
    return switch (s.observed().schedules()) {
      case ReadResult.Unknown<List<Schedule>>(String why) ->
          Optional.of("the operator can read the StoreBackupSchedules: " + why);
      case ReadResult.Known<List<Schedule>>(List<Schedule> all) ->
          all.stream()
              .filter(each -> !each.paused())
              .filter(each -> revision == null || each.savedRevision() < revision)
              .findFirst()
              .map(each ->
                  revision == null
                      ? "they have a quorum for a last backup"
                      : "StoreBackupSchedule %s has saved revision %d"
                          .formatted(each.name(), revision));
    };
  }

  /// Also records the newest revision, because a new operator cannot ask stopped members for it.
  private static Step stop(Situation s, Hibernation recorded, String why) {
    ClusterRecord record = s.clusterRecord();
    return save(
        record.withLastSeen(record.lastSeen().withHighestRevision(highestRevision(s))),
        new Hibernation(recorded.since(), recorded.revision(), true),
        "the members stop, because " + why);
  }

  private static long highestRevision(Situation s) {
    return Math.max(
        s.clusterRecord().lastSeen().highestRevision(), s.observed().recovery().highestRevision());
  }

  private static Step save(ClusterRecord record, @Nullable Hibernation next, String reason) {
    return new Step.UpdateClusterState(record.withHibernation(next), reason);
  }

  /// The warning for a hibernated cluster that has a schedule, and revisions that are in no backup.
  /// The members may have taken more writes after the operator last asked them.
  public static Optional<Finding> unarchived(Situation s) {
    if (!(s.observed().schedules() instanceof ReadResult.Known<List<Schedule>>(var all))) {
      return Optional.empty();
    }
    long highest = highestRevision(s);
    return all.stream()
        .max(Comparator.comparingLong(Schedule::savedRevision))
        .filter(newest -> newest.savedRevision() < highest)
        .map(newest ->
            new Finding(
                Reason.UNARCHIVED_REVISIONS,
                "no backup holds the last %s, but the members' volumes still do, so keep them; StoreBackupSchedule %s saves the rest once the cluster runs again%s"
                    .formatted(
                        revisions(highest - newest.savedRevision()),
                        newest.name(),
                        newest.paused() ? " and the schedule is no longer paused" : "")));
  }

  private static String revisions(long count) {
    return count == 1 ? "revision" : count + " revisions";
  }
}
