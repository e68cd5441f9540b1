package io.kvorum.node.sim;

import java.util.random.RandomGenerator;

/// The faults of one run and their rates, drawn from the seed. Each fault is absent from some runs,
/// so that others can be frequent without stopping all progress.
///
/// Times are in hundredths of a tick. Probabilities are per message or per tick.
///
/// @param members the number of initial members
/// @param ticks how long the faults last
/// @param orderedLinks whether messages of one link stay in order
/// @param catchUpEntries the entries that a log keeps for slow followers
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

  /// A profile without faults, for tests that inject their own.
  static FaultProfile fair(int members) {
    return new FaultProfile(members, 0, true, 10, 0, 0, 5, 5, false, 50, 8192);
  }

  /// A profile for [MixedDirectories]. Its logs are short, so that snapshots are sent too.
  static FaultProfile mixed(int members) {
    return new FaultProfile(members, 0, true, 10, 0, 0, 20, 20, false, 2, 2048);
  }

  /// The same profile with a network that does not lose, duplicate or reorder messages.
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

  /// Draws a probability, which is zero in half of the runs.
  static double sometimes(RandomGenerator random, double most) {
    return random.nextBoolean() ? random.nextDouble(most) : 0;
  }
}
