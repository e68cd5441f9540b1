package io.kvorum.operator.model;

import io.kvorum.crds.ChangeType;
import io.kvorum.crds.Reason;
import java.time.Duration;
import java.util.Set;

/// Tells a bad edit from a fault of its canary, by giving that voter the last settings that worked.
/// If it fails with those too, it is replaced. If it recovers, it tries the edit again, because a
/// fault may have ended meanwhile.
///
/// A rollback is recorded as an update whose reason names the template. So another edit ends it.
public final class Rollback {
  /// How long the edit gets the blame. It exceeds the longest pause of an outage, so `replaceAfter`
  /// starts anew with the old settings.
  private static final Duration DELAY = Duration.ofMinutes(15);

  /// How long the old settings may take to fail.
  private static final Duration LIMIT = Duration.ofMinutes(30);

  /// How long the old settings stay once the voter's replacement has begun.
  private static final Duration REMOVAL_LIMIT = Duration.ofMinutes(2);

  /// What either the settings or the member's own node and volume can cause.
  private static final Set<Reason> AMBIGUOUS =
      Set.of(
          Reason.NO_LEADER,
          Reason.NOT_RESPONDING,
          Reason.RESTARTING,
          Reason.DAMAGED,
          Reason.DISK_FULL,
          Reason.DISK_FAILED,
          Reason.ACCESS_DENIED);

  private Rollback() {}

  /// An outage is not extended while it is left to the owner, so `seen` tells since when it is.
  public static boolean isDue(Situation s, ObservedMember member) {
    StoreMemberRecord.Outage outage = member.record().outage();
    if (outage == null || s.observed().now().isBefore(outage.seen().plus(DELAY))) {
      return false;
    }
    Outlook outlook = s.outlook(member);
    return s.hasUnprovenEdit()
        && s.mayBeSickFromEdit(member)
        && outlook.mayBeReplaced()
        && outlook.diagnosis().remedy() == MemberDiagnosis.Remedy.OWNER
        && AMBIGUOUS.contains(outlook.diagnosis().reason());
  }

  public static String reason(Situation s, ObservedMember member) {
    return "it fails with Pod spec %s; trying the last one that worked"
        .formatted(s.desired().templates().of(s.schemeOf(member)));
  }

  public static boolean runs(Situation s, ObservedMember member) {
    return s.operationIs(ChangeType.UPDATE_MEMBER, member.name())
        && s.hasUnprovenEdit()
        && s.hasQuorum()
        && s.operationIsYoungerThan(LIMIT.plus(s.desired().failurePolicy().replaceAfter()))
        && s.operation().orElseThrow().reason().equals(reason(s, member));
  }

  /// Whether the voter must not get the edit, which would then get the blame for its fault.
  static boolean withholdsEdit(Situation s, ObservedMember member) {
    return runs(s, member)
        || (s.wasReplaced(member.name())
            && s.hasUnprovenEdit()
            && s.hasQuorum()
            && s.operation().filter(o -> o.type() == ChangeType.REPLACE_MEMBER).isPresent()
            && s.operationIsYoungerThan(REMOVAL_LIMIT));
  }
}
