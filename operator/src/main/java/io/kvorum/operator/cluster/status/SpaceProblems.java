package io.kvorum.operator.cluster.status;

import io.kvorum.crds.ConditionType;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.operator.kubernetes.ConditionList;
import io.kvorum.operator.members.SpaceRules;
import io.kvorum.operator.model.ByteSizes;
import io.kvorum.operator.model.Change;
import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.Fullness;
import io.kvorum.operator.model.ListedMember;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.SpaceUsage;
import io.kvorum.operator.model.StoreAlarm;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// Says which limit the store is near or has reached, and who acts next. Shares are rounded, so
/// that a message does not change with every write.
final class SpaceProblems {
  /// How long freeing space may take, once the history is old enough.
  private static final Duration FREES_WITHIN = Duration.ofMinutes(5);

  /// The alarm NOSPACE, and whether it lasts until the owner acts.
  private record Remedy(String message, boolean needsOwner) {
    Finding finding() {
      return new Finding(Reason.NO_SPACE, "the store rejects writes for lack of space: " + message);
    }
  }

  private final ClusterHealth cluster;
  private final DesiredState desired;
  private final List<ObservedMember> members;

  SpaceProblems(ClusterHealth cluster) {
    this.cluster = cluster;
    this.desired = cluster.settings().desired();
    this.members =
        cluster.observed().members().stream()
            .filter(member -> member.space().quotaBytes() > 0)
            .toList();
  }

  void addCondition(ConditionList list) {
    Optional<Finding> problem = noSpace().or(this::diskNearlyFull).or(this::quotaNearlyFull);
    if (problem.isPresent()) {
      list.add(ConditionType.SPACE_AVAILABLE, false, problem.get());
    } else if (members.isEmpty()) {
      list.add(
          ConditionType.SPACE_AVAILABLE,
          null,
          new Finding(Reason.NOT_RESPONDING, "no member reports its size"));
    } else {
      list.add(
          ConditionType.SPACE_AVAILABLE,
          true,
          new Finding(
              Reason.AS_EXPECTED,
              "the data takes less than %d%% of the quota of %s"
                  .formatted(
                      Fullness.WARNS_FROM_PERCENT,
                      ByteSizes.text(
                          members.stream()
                              .mapToLong(member -> member.space().quotaBytes())
                              .min()
                              .orElseThrow()))));
    }
  }

  Optional<Finding> noSpace() {
    return remediation().map(Remedy::finding);
  }

  Optional<Finding> stall() {
    return remediation().filter(Remedy::needsOwner).map(Remedy::finding);
  }

  Optional<Finding> quotaTooSmall() {
    return SpaceRules.quotaRejection(desired, members)
        .map(why -> new Finding(Reason.INVALID_SPEC, why));
  }

  private Optional<Remedy> remediation() {
    if (!cluster.hasAlarm(StoreAlarm.Type.NOSPACE)) {
      return Optional.empty();
    }
    Optional<SpaceUsage> atQuota =
        members.stream()
            .map(ObservedMember::space)
            .filter(usage -> !SpaceRules.fits(usage.databaseBytes(), usage.quotaBytes()))
            .findFirst();
    return Optional.of(
        atQuota
            .map(this::atQuota)
            .or(() ->
                diskNearlyFull()
                    .map(disk ->
                        new Remedy(disk.message() + "; the alarm then ends by itself", true)))
            .orElseGet(() ->
                unlessOverdue(
                    "space is available again, and the alarm NOSPACE should end",
                    "space is available again, but the alarm NOSPACE has not ended; run etcdctl alarm disarm")));
  }

  private Remedy atQuota(SpaceUsage usage) {
    String limit = "it has reached its quota of " + ByteSizes.text(usage.quotaBytes());
    if (!desired.paused() && SpaceRules.awaitsRaisedQuota(cluster.situation())) {
      String quota = ByteSizes.text(desired.quota().bytes());
      Optional<String> missing =
          cluster.situation().voters().stream()
              .filter(listed ->
                  !listed.healthy() && !cluster.situation().runs(new Change.Restart(listed.name())))
              .map(ListedMember::name)
              .findFirst();
      return missing
          .map(name ->
              new Remedy(
                  "%s; no member can restart with a quota of %s until %s is back; bring it back, or delete keys"
                      .formatted(limit, quota, name),
                  true))
          .orElseGet(() ->
              new Remedy(
                  "%s; the members are restarting with a quota of %s, and the alarm then ends by itself"
                      .formatted(limit, quota),
                  false));
    }
    long kept = desired.keptBytes(usage);
    boolean isHistory = SpaceRules.fits(kept, usage.quotaBytes());
    String remedy =
        "%s; %s; the alarm then ends by itself"
            .formatted(
                limit,
                isHistory
                    ? "raise "
                        + desired.quota().field()
                        + ", or compact and keep less history (spec.config.autoCompaction)"
                    : quotaRemedy());
    // etcd does not tell how much of its data is history.
    boolean mayFree = desired.runsEtcd() ? !desired.paused() : isHistory;
    return mayFree
        ? unlessOverdue(limit + "; space is being freed, and the alarm should end", remedy)
        : new Remedy(remedy, true);
  }

  /// The promise keeps the time that the previous status gave. After that time the owner is called.
  private Remedy unlessOverdue(String promise, String remedy) {
    Instant now = cluster.observed().now();
    String before =
        ConditionList.finding(cluster.previous().conditions(), ConditionType.SPACE_AVAILABLE)
            .map(Finding::message)
            .orElse("");
    Instant limit =
        before.contains(promise + " by ")
            ? Instant.parse(before.substring(before.lastIndexOf(' ') + 1))
            : now.truncatedTo(ChronoUnit.SECONDS)
                .plus(FREES_WITHIN)
                .plus(
                    desired.quota().compactsUnderPressure()
                        ? cluster.settings().retention()
                        : Duration.ZERO);
    return before.endsWith(remedy) || now.isAfter(limit)
        ? new Remedy(remedy, true)
        : new Remedy(promise + " by " + limit, false);
  }

  private Optional<Finding> diskNearlyFull() {
    return members.stream()
        .filter(member -> diskPercent(member.space()) >= Fullness.WARNS_FROM_PERCENT)
        .max(Comparator.comparingLong(member -> diskPercent(member.space())))
        .map(member ->
            new Finding(
                Reason.LOW_SPACE,
                "the disk of %s is %d%% full, of %s; raise spec.storage.size, or delete keys and compact"
                    .formatted(
                        member.name(),
                        diskPercent(member.space()),
                        ByteSizes.text(member.space().diskTotalBytes()))));
  }

  private Optional<Finding> quotaNearlyFull() {
    return members.stream()
        .map(ObservedMember::space)
        .filter(usage -> quotaPercent(usage) >= Fullness.WARNS_FROM_PERCENT)
        .max(Comparator.comparingLong(this::quotaPercent))
        .map(usage ->
            new Finding(
                Reason.LOW_SPACE,
                "the data takes %d%% of the quota of %s; %s"
                    .formatted(
                        quotaPercent(usage), ByteSizes.text(usage.quotaBytes()), quotaRemedy())));
  }

  private String quotaRemedy() {
    return "raise %s, or delete keys%s"
        .formatted(
            desired.quota().field(), desired.quota().compactsUnderPressure() ? "" : " and compact");
  }

  /// That of the fullest member; empty if none reports its size.
  Optional<Integer> quotaPercent() {
    return members.stream()
        .map(member -> (int) quotaPercent(member.space()))
        .max(Comparator.naturalOrder());
  }

  private long quotaPercent(SpaceUsage usage) {
    return Fullness.percent(desired.keptBytes(usage), usage.quotaBytes());
  }

  private static long diskPercent(SpaceUsage usage) {
    return Fullness.percent(usage.diskTotalBytes() - usage.diskFreeBytes(), usage.diskTotalBytes());
  }
}
