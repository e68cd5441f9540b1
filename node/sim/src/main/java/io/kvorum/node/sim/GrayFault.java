package io.kvorum.node.sim;

import java.util.List;
import java.util.Optional;

/// The story of a [GrayFailure]. One seed in sixteen tells one. They take turns: each story on a
/// follower and on the leader, of three members and of five.
enum GrayFault {
  PARTITION(Rule.SERVED_IN_10_SECONDS),
  HEARS_NOBODY(Rule.SERVED_IN_10_SECONDS),
  HEARD_BY_NOBODY(Rule.SERVED_IN_10_SECONDS),
  CUT_FROM_LEADER(Rule.SERVED_IN_10_SECONDS),
  STALLED_DISK(Rule.SERVED_IN_20_SECONDS),
  STALLED_APPLY(Rule.SERVED_IN_20_SECONDS),
  GETS_NO_ENTRIES(Rule.SERVED_IN_20_SECONDS),
  SENDS_NO_ENTRIES(Rule.SERVED_IN_20_SECONDS),
  SLOW_DISK(Rule.HANDS_OVER),
  STARVED_CPU(Rule.HANDS_OVER),
  SLOW_LINKS(Rule.HANDS_OVER),
  LOSSY_LINKS(Rule.STAYS_READY),
  LOSSY_OUTBOUND(Rule.STAYS_READY),
  LOSSY_TO_LEADER(Rule.STAYS_READY),
  ALL_LINKS_LOSSY(Rule.STAYS_READY),
  MOVES_AWAY(Rule.STAYS_READY),
  ALL_APPLY_STALLED(Rule.NO_STEP),
  ALL_DISKS_SLOW(Rule.NO_STEP),
  ALL_DISKS_STALLED(Rule.NO_STEP),
  ALL_STARVED(Rule.NO_STEP),
  QUORUM_LOST(Rule.NO_STEP),
  SLOW_BUT_NEEDED(Rule.NO_STEP),
  SLOW_AMONG_OLD_VERSIONS(Rule.NO_STEP),
  FAR_AWAY(Rule.NO_STEP),
  ONE_PAUSE(Rule.NO_STEP),
  RESTART(Rule.NO_STEP),
  CLOCK_JUMP(Rule.NO_STEP);

  private static final int SEEDS = 16;
  private static final int FIRST_SEED = 11;
  private static final List<GrayFault> ALL = List.of(values());

  /// What must hold while the fault lasts.
  enum Rule {
    SERVED_IN_10_SECONDS,
    SERVED_IN_20_SECONDS,
    /// The victim keeps its clients, and does not lead.
    HANDS_OVER,
    /// Every member keeps its clients, and takes new ones.
    STAYS_READY,
    NO_STEP;

    boolean drains() {
      return this == SERVED_IN_10_SECONDS || this == SERVED_IN_20_SECONDS;
    }
  }

  final Rule rule;

  GrayFault(Rule rule) {
    this.rule = rule;
  }

  static Optional<GrayFault> of(long seed) {
    return seed % SEEDS == FIRST_SEED
        ? Optional.of(ALL.get((int) (seed / SEEDS % ALL.size())))
        : Optional.empty();
  }

  /// Whether the victim can serve no read while the others can.
  boolean makesStuck() {
    return rule.drains() && this != SENDS_NO_ENTRIES;
  }

  /// The seed that tells this story in a round.
  long seed(long round) {
    return (round * ALL.size() + ALL.indexOf(this)) * SEEDS + FIRST_SEED;
  }

  boolean hitsLeader(long seed) {
    return round(seed) % 2 == 1 && this != CUT_FROM_LEADER && this != LOSSY_TO_LEADER;
  }

  static int members(long seed) {
    return round(seed) % 4 < 2 ? 3 : 5;
  }

  private static long round(long seed) {
    return seed / SEEDS / ALL.size();
  }
}
