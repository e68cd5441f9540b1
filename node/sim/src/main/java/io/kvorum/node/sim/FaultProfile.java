package io.kvorum.node.sim;

import java.util.random.RandomGenerator;

/// The faults of one run and their rates, drawn from the seed. Each fault is absent from some runs,
/// so that others can be frequent without stopping all progress.
///
/// Times are in hundredths of a tick. Probabilities are per message or per tick.
///
/// @param members how many members found the cluster
/// @param ticks how long faults go on
/// @param orderedLinks whether messages of one link stay in order
/// @param catchUpEntries what a log keeps for slow followers
/// @param segmentBytes the size of the log's segments
record FaultProfile(
    int members,
    int ticks,
    boolean orderedLinks,
    int maxDelay,
    double loss,
    double duplication,
    int maxSyncDelay,
    int maxApplyDelay,
    boolean smallLimits,
    int catchUpEntries,
    int segmentBytes) {

  static FaultProfile draw(RandomGenerator random) {
    return new FaultProfile(
        random.nextInt(1, 6),
        random.nextInt(60, 260),
        random.nextInt(4) > 0,
        random.nextInt(5, random.nextBoolean() ? 60 : 600),
        sometimes(random, 0.25),
        sometimes(random, 0.25),
        random.nextInt(1, random.nextBoolean() ? 40 : 400),
        random.nextInt(1, random.nextBoolean() ? 40 : 400),
        random.nextBoolean(),
        random.nextBoolean() ? random.nextInt(3) : random.nextInt(60),
        1024 << random.nextInt(1, 4));
  }

  /// Without faults: what a test adds by hand is all there is.
  static FaultProfile fair(int members) {
    return new FaultProfile(members, 0, true, 10, 0, 0, 5, 5, false, 50, 8192);
  }

  /// The same world with a network that loses, doubles and reorders nothing.
  FaultProfile withFairLinks() {
    return new FaultProfile(
        members,
        ticks,
        true,
        10,
        0,
        0,
        maxSyncDelay,
        maxApplyDelay,
        smallLimits,
        catchUpEntries,
        segmentBytes);
  }

  /// A chance that is zero every other time.
  static double sometimes(RandomGenerator random, double most) {
    return random.nextBoolean() ? random.nextDouble(most) : 0;
  }
}
