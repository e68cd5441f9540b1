package io.kvorum.operator.members;

import io.kvorum.operator.model.ByteSizes;
import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.ListedMember;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.SpaceUsage;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StoreAlarm;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Keeps the store within its quota. A Kvorum member frees space and ends its alarm by itself. For
/// upstream etcd the operator compacts, defragments and disarms.
public final class SpaceRules {
  /// Compaction begins at this share of the quota. The rest takes the writes of one retention.
  private static final double COMPACT_FROM = 0.5;

  /// etcd's quota counts the whole file. It reuses free pages, so a smaller file is left alone.
  private static final double DEFRAGMENT_FROM = 0.8;

  /// A defragmentation blocks the member, so it must free this share of the quota and of the file.
  private static final double LEAST_GAIN = 0.1;

  /// Data fits a quota if it takes less than this share. More would soon raise the alarm.
  private static final double FITS_BELOW = 0.9;

  private SpaceRules() {}

  /// The next step that frees space. One that has just failed is skipped, so it holds up no repair.
  public static Optional<Step> next(Situation s) {
    Stream<Step> freeing =
        s.desired().runsEtcd()
            ? Stream.concat(compact(s).stream(), defragment(s).stream())
            : Stream.empty();
    return Stream.concat(disarm(s), freeing)
        .filter(step -> s.objection(step).isEmpty())
        .findFirst();
  }

  /// Ends NOSPACE alarms: etcd's once there is room, and Kvorum's if their member has left.
  private static Stream<Step> disarm(Situation s) {
    boolean hasRoom = usages(s).allMatch(usage -> fits(usage.databaseBytes(), usage.quotaBytes()));
    return noSpace(s)
        .filter(alarm ->
            s.desired().runsEtcd()
                ? hasRoom
                : s.listedMembers().stream()
                    .noneMatch(listed -> listed.entry().id().equals(alarm.memberId())))
        .map(alarm ->
            new Step.Disarm(
                alarm,
                s.desired().runsEtcd()
                    ? "the store is below its quota again, so the alarm NOSPACE ends"
                    : "the member that raised the alarm NOSPACE has left"));
  }

  private static Optional<Step> compact(Situation s) {
    return usages(s)
        .filter(usage -> s.desired().quota().compactsUnderPressure() && usage.oldRevision() > 0)
        .filter(usage -> noSpace(s).findAny().isPresent() || isUnderPressure(s, usage))
        .findFirst()
        .map(usage -> new Step.Compact(usage.oldRevision(), "the store is nearing its quota"));
  }

  /// Whether the data takes so much of the quota that old revisions are compacted.
  public static boolean isUnderPressure(Situation s, SpaceUsage usage) {
    return usage.liveBytes() >= COMPACT_FROM * quota(s, usage);
  }

  /// Defragments one voter at a time, the leader last, and only while all are healthy.
  private static Optional<Step> defragment(Situation s) {
    if (s.healthyVoters() < s.voters().size()) {
      return Optional.empty();
    }
    return s.voters().stream()
        .filter(listed -> listed.member() != null && isFragmented(s, listed.member().space()))
        .min(Comparator.comparing(s::leads).thenComparing(ListedMember::name))
        .map(listed ->
            new Step.Defragment(
                listed.name(), listed.entry().id(), "its database file is nearing the quota"));
  }

  /// Whether a defragmentation is worthwhile. Under NOSPACE it is tried once anyway, because etcd
  /// counts the pages that a compaction has freed only at its next write.
  private static boolean isFragmented(Situation s, SpaceUsage usage) {
    long file = usage.databaseBytes();
    long quota = quota(s, usage);
    boolean gains = file - usage.liveBytes() >= LEAST_GAIN * Math.max(file, quota);
    boolean mayGain =
        noSpace(s).findAny().isPresent()
            && !usage.defragmented()
            && !fits(file, s.desired().quota().bytes());
    return quota > 0 && file >= DEFRAGMENT_FROM * quota && (gains || mayGain);
  }

  /// The lower of the current and the desired quota, so that room is made before a restart.
  private static long quota(Situation s, SpaceUsage usage) {
    return Math.min(usage.quotaBytes(), s.desired().quota().bytes());
  }

  /// Whether the store rejects writes while a member still lacks a quota that was raised.
  public static boolean awaitsRaisedQuota(Situation s) {
    return noSpace(s).findAny().isPresent()
        && usages(s).anyMatch(usage -> usage.quotaBytes() < s.desired().quota().bytes());
  }

  /// Why no member may restart with the desired quota: it is lower, and the data would not fit.
  public static Optional<String> quotaRejection(
      DesiredState desired, List<ObservedMember> members) {
    DesiredState.Quota quota = desired.quota();
    return members.stream()
        .map(ObservedMember::space)
        .filter(usage -> quota.bytes() < usage.quotaBytes())
        .map(usage -> desired.keptBytes(usage))
        .max(Comparator.naturalOrder())
        .filter(kept -> !fits(kept, quota.bytes()))
        .map(kept ->
            "the data takes %s, which is too much for a quota of %s, so the members keep their quota; raise %s, or delete keys and compact"
                .formatted(ByteSizes.about(kept), ByteSizes.text(quota.bytes()), quota.field()));
  }

  public static boolean fits(long bytes, long quotaBytes) {
    return bytes < FITS_BELOW * quotaBytes;
  }

  private static Stream<StoreAlarm> noSpace(Situation s) {
    return s.observed().alarms().stream().filter(alarm -> alarm.type() == StoreAlarm.Type.NOSPACE);
  }

  private static Stream<SpaceUsage> usages(Situation s) {
    return s.observed().members().stream()
        .map(ObservedMember::space)
        .filter(usage -> usage.quotaBytes() > 0);
  }
}
