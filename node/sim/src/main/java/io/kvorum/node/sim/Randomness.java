package io.kvorum.node.sim;

import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/// The random numbers of a run, in a separate stream for each purpose. Omitting a step while
/// shrinking thus leaves the other streams unchanged.
record Randomness(long seed) {
  private static final long GOLDEN = 0x9E3779B97F4A7C15L;

  /// What a stream is for. Its number is part of what a seed means.
  enum Purpose {
    PLAN(1),
    DISK(2),
    LINK(3),
    DRIVER(4),
    RAFT(5),
    CLIENTS(6),
    LEASES(7),
    SHORTCUTS(9);

    private final int number;

    Purpose(int number) {
      this.number = number;
    }
  }

  RandomGenerator stream(Purpose purpose, long which) {
    long mixed = seed + GOLDEN * purpose.number;
    return new SplittableRandom((mixed ^ (mixed >>> 29)) * GOLDEN + which);
  }
}
