package io.kvorum.node.standby;

import io.kvorum.node.proto.standby.StandbyRecord;
import io.kvorum.node.proto.standby.StandbyRecord.Phase;
import io.kvorum.node.proto.standby.StandbyRecord.Problem;
import io.kvorum.node.proto.standby.StandbyState;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/// The transitions of a standby's record. Each is a compare-and-set in the standby's log.
///
/// ```text
/// FOLLOWING -> PREPARING -> PREPARED -> FENCED -> COPIED -> DRAINING -> OPEN
///   ^  |                                   |        |                    ^
///   +--|------------ UNFENCING <-----------+--------+                    |
///      +-----> PROBING -> SOURCE_LOST -----------------------------------+
/// ```
///
/// Invariant: at most one side takes writes. The record names a fence before it is raised. Only
/// COPIED opens under that fence, and the fence is lifted only once COPIED cannot be reached.
public final class Phases {
  /// One side takes writes within `maxPause` and this time, whichever single node is lost. It
  /// covers an election on each side, and the calls that time out at the lost members.
  public static final Duration MARGIN = Duration.ofSeconds(20);

  private static final int MAX_ABANDONED_FENCES = 16;

  /// The member ID of a fence begins with "kvo", which tells it from a true alarm.
  private static final long FENCE_MARK = 0x6b766fL;

  private static final int FENCE_BITS = 40;

  /// Ten times a restore's default. It also covers clocks that are eleven days apart.
  private static final long LEAST_BUMP = 10_000_000_000L;

  /// More than most stores write.
  private static final long BUMP_PER_MILLI = 10;

  /// It bounds the revisions that a wrong clock wastes. Lua prints them exactly only below 10^14.
  private static final Duration LONGEST_SILENCE = Duration.ofDays(365);

  private Phases() {}

  /// Whether the member takes `to` in place of `from`.
  public static boolean allows(StandbyRecord from, StandbyRecord to) {
    boolean keepsProblem =
        !isFinal(from.getProblem()) || to.getProblem() == from.getProblem() || takesWrites(to);
    boolean keepsFence = !mayBeFenced(from) || to.getFence() == from.getFence();
    boolean isListed =
        to.getPhase() == from.getPhase()
            || successors(from.getPhase()).contains(to.getPhase())
            || (to.getPhase() == Phase.SOURCE_LOST
                && !takesWrites(from)
                && to.getRequest().getWithoutProbe());
    return from.getPhase() != Phase.OPEN && keepsProblem && keepsFence && isListed;
  }

  private static Set<Phase> successors(Phase phase) {
    return switch (phase) {
      case FOLLOWING -> Set.of(Phase.PREPARING, Phase.PROBING);
      case PREPARING -> Set.of(Phase.PREPARED, Phase.FOLLOWING);
      case PREPARED -> Set.of(Phase.FENCED, Phase.FOLLOWING);
      case FENCED -> Set.of(Phase.COPIED, Phase.UNFENCING);
      case COPIED -> Set.of(Phase.DRAINING, Phase.UNFENCING);
      case UNFENCING -> Set.of(Phase.FOLLOWING, Phase.PROBING);
      case PROBING -> Set.of(Phase.SOURCE_LOST, Phase.FOLLOWING, Phase.UNFENCING);
      case SOURCE_LOST -> Set.of(Phase.OPEN, Phase.FOLLOWING, Phase.UNFENCING);
      case DRAINING -> Set.of(Phase.OPEN);
      case OPEN, UNRECOGNIZED -> Set.of();
    };
  }

  /// The revision at which a promoted standby opens; 0 for any other transition. Clients may have
  /// seen the revisions of lost writes, so those are never used again.
  ///
  /// The bump covers what the source may have done since the last contact: writes and restores. It
  /// covers a promotion of the source only if that had lost its own source no earlier.
  public static long bumpTo(StandbyState from, StandbyRecord to, long unixMillis) {
    StandbyRecord record = from.getRecord();
    return record.getPhase() == Phase.SOURCE_LOST && takesWrites(to)
        ? Math.max(from.getRevision(), record.getSource().getRevision())
            + LEAST_BUMP
            + BUMP_PER_MILLI * silence(record, unixMillis).toMillis()
        : 0;
  }

  /// The time since the last contact. A clock that is behind the contact counts like one as far
  /// ahead, so one that was reset gives the longest silence.
  private static Duration silence(StandbyRecord record, long unixMillis) {
    Duration since =
        Duration.ofMillis(unixMillis).minusMillis(record.getCompleteUnixMillis()).abs();
    return record.getCompleteUnixMillis() == 0 || since.compareTo(LONGEST_SILENCE) > 0
        ? LONGEST_SILENCE
        : since;
  }

  /// Whether the standby's clients can write.
  public static boolean takesWrites(StandbyRecord record) {
    return record.getPhase() == Phase.DRAINING || record.getPhase() == Phase.OPEN;
  }

  /// Whether perhaps neither side takes writes.
  public static boolean mayBeFenced(StandbyRecord record) {
    return Set.of(Phase.FENCED, Phase.COPIED, Phase.UNFENCING).contains(record.getPhase());
  }

  /// Whether any user of the source may be able to change all users behind the fence. etcd 3.4 and
  /// 3.5 skip that permission check under an alarm. The version is empty until an agent reports it.
  public static boolean fenceExposesUsers(StandbyState state) {
    String version = state.getRecord().getSource().getVersion();
    return state.getAuthEnabled() && (version.isEmpty() || hasWeakFence(version));
  }

  /// Whether a later NOSPACE replaces the fence in this version of etcd, so that deletions pass.
  public static boolean hasWeakFence(String version) {
    return version.matches("3\\.[45]\\..*");
  }

  /// Whether only a new import ends the problem.
  public static boolean isFinal(Problem problem) {
    return problem == Problem.DIVERGED || problem == Problem.SOURCE_COMPACTED;
  }

  /// Ends the request that is under way. Returns the same record if there is none.
  public static StandbyRecord rollBack(StandbyRecord record, String why) {
    List<Long> fences = record.getAbandonedFencesList();
    return switch (record.getPhase()) {
      case PREPARING, PREPARED ->
          record.toBuilder().setPhase(Phase.FOLLOWING).setResult(why).build();
      // A promotion has a fence only if it has interrupted UNFENCING.
      case PROBING, SOURCE_LOST ->
          record.toBuilder()
              .setPhase(record.getFence() == 0 ? Phase.FOLLOWING : Phase.UNFENCING)
              .setResult(why)
              .build();
      case FENCED, COPIED ->
          record.toBuilder()
              .setPhase(Phase.UNFENCING)
              .setResult(why)
              .clearAbandonedFences()
              .addAbandonedFences(record.getFence())
              .addAllAbandonedFences(fences.stream().limit(MAX_ABANDONED_FENCES - 1).toList())
              .build();
      case FOLLOWING, UNFENCING, DRAINING, OPEN, UNRECOGNIZED -> record;
    };
  }

  /// Makes the member ID of a fence from a random number.
  public static long fence(long random) {
    return FENCE_MARK << FENCE_BITS | random >>> (Long.SIZE - FENCE_BITS);
  }

  /// Whether the alarm with this member ID is the fence of some cut-over.
  public static boolean isFence(long memberId) {
    return memberId >>> FENCE_BITS == FENCE_MARK;
  }
}
