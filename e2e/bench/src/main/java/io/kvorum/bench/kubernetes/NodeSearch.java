package io.kvorum.bench.kubernetes;

import java.util.OptionalInt;

/// The search for the largest number of nodes that passes a trial. It grows by half until a size
/// fails twice, and then bisects. One stall of the machine thus cannot end the growth.
///
/// @param passed the largest number that passed, or 0
/// @param failed the smallest number that failed for good, or 0
/// @param doubtful the number that has just failed for the first time while growing, or 0
record NodeSearch(int passed, int failed, int doubtful) {

  static final NodeSearch START = new NodeSearch(0, 0, 0);

  /// The generator keeps every object's revision in memory.
  static final int MAX_NODES = 1_000_000;

  /// Trials differ by about this share anyway.
  private static final double PRECISION = 0.1;

  private static final int STEP = 100;

  NodeSearch after(int nodes, boolean hasPassed) {
    if (hasPassed) {
      return new NodeSearch(nodes, failed, 0);
    }
    boolean first = failed == 0 && doubtful == 0;
    return first ? new NodeSearch(passed, 0, nodes) : new NodeSearch(passed, nodes, 0);
  }

  /// The size of the next trial, after at least one. Empty when the search is over.
  OptionalInt next() {
    if (doubtful > 0) {
      return OptionalInt.of(doubtful);
    }
    if (failed == 0) {
      int larger = Math.min(MAX_NODES, rounded(passed + Math.max(STEP, passed / 2)));
      return larger > passed ? OptionalInt.of(larger) : OptionalInt.empty();
    }
    int middle = rounded((passed + failed) / 2);
    return middle > passed && failed - passed > PRECISION * passed
        ? OptionalInt.of(middle)
        : OptionalInt.empty();
  }

  /// The size to confirm after this one has failed a long trial.
  static int below(int nodes) {
    return rounded(nodes - nodes / 6);
  }

  private static int rounded(int nodes) {
    return nodes / STEP * STEP;
  }
}
