package io.kvorum.bench.kubernetes;

import java.util.OptionalInt;

/// The search for the largest number of nodes that passes a trial. It grows by half until a trial
/// fails, and then bisects.
///
/// @param passed the largest number that passed, or 0
/// @param failed the smallest number that failed, or 0
record NodeSearch(int passed, int failed) {

  static final NodeSearch START = new NodeSearch(0, 0);

  /// The generator keeps every object's revision in memory.
  static final int MAX_NODES = 1_000_000;

  /// Trials differ by about this share anyway.
  private static final double PRECISION = 0.1;

  private static final int STEP = 100;

  NodeSearch after(int nodes, boolean hasPassed) {
    return hasPassed ? new NodeSearch(nodes, failed) : new NodeSearch(passed, nodes);
  }

  /// The size of the trial that follows the first or a later one. Empty when the search is over.
  OptionalInt next() {
    if (failed == 0) {
      int larger = Math.min(MAX_NODES, rounded(passed + Math.max(STEP, passed / 2)));
      return larger > passed ? OptionalInt.of(larger) : OptionalInt.empty();
    }
    int middle = rounded((passed + failed) / 2);
    return middle > passed && failed - passed > PRECISION * passed
        ? OptionalInt.of(middle)
        : OptionalInt.empty();
  }

  private static int rounded(int nodes) {
    return nodes / STEP * STEP;
  }
}
