package io.kvorum.node.sim;

import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.LongSupplier;

/// Runs consecutive seeds and reports progress. A soak can be repeated from its first seed, and its
/// last lines list the seeds that failed.
final class Soak {
  /// Seconds between two lines of progress.
  private static final int PROGRESS_SECONDS = 5;

  /// A soak stops after this many violations. More would only repeat a frequent bug.
  private static final int MAX_VIOLATIONS = 5;

  /// A repaired log excuses a cluster that stood still, so few runs may need one. About one in a
  /// thousand does.
  private static final double MAX_REPAIRED_SHARE = 0.01;

  /// A share of fewer seeds is chance.
  private static final int MIN_SEEDS_FOR_SHARE = 200;

  private static final double TICKS_PER_SECOND = 10;
  private static final double NANOS_PER_SECOND = 1e9;

  private final PlantedBug bug;
  private final LongSupplier nanoTime;
  private final PrintStream out;
  private final long began;
  private final List<Long> failed = new ArrayList<>();
  private long done;
  private long ticks;
  private long operations;
  private long undecided;
  private long repaired;
  private double lastReportAt;

  /// The limits of a soak.
  ///
  /// @param seeds the maximum number of runs
  /// @param seconds the maximum duration
  record Limits(long seeds, long seconds) {}

  Soak(PlantedBug bug, LongSupplier nanoTime, PrintStream out) {
    this.bug = bug;
    this.nanoTime = nanoTime;
    this.out = out;
    this.began = nanoTime.getAsLong();
  }

  /// Returns whether nothing was violated.
  boolean run(long firstSeed, Limits limits) {
    for (long seed = firstSeed;
        done < limits.seeds()
            && elapsedSeconds() < limits.seconds()
            && failed.size() < MAX_VIOLATIONS;
        seed++) {
      runOne(seed);
      done++;
      if (elapsedSeconds() - lastReportAt >= PROGRESS_SECONDS) {
        lastReportAt = elapsedSeconds();
        out.println(progress());
      }
    }
    out.println(progress());
    for (long seed : failed) {
      out.printf("seed %d fails; ./kvorum sim --seed %d replays it%n", seed, seed);
    }
    if (areTooMany(repaired, done)) {
      out.printf(
          "%d of %d seeds made progress only after a log was repaired; at most %.0f %% may%n",
          repaired, done, 100 * MAX_REPAIRED_SHARE);
      return false;
    }
    return failed.isEmpty();
  }

  /// Whether too large a share of the seeds needed a repaired log.
  static boolean areTooMany(long repaired, long seeds) {
    return repaired > MAX_REPAIRED_SHARE * Math.max(seeds, MIN_SEEDS_FOR_SHARE);
  }

  private void runOne(long seed) {
    try {
      Simulation.Summary seen = Simulation.run(seed, bug);
      ticks += seen.ticks();
      operations += seen.operations();
      undecided += seen.undecided();
      repaired += seen.repaired() ? 1 : 0;
    } catch (PropertyViolation violated) {
      failed.add(seed);
      out.printf("seed %d: %s%n", seed, violated.getMessage());
    }
  }

  private double elapsedSeconds() {
    return (nanoTime.getAsLong() - began) / NANOS_PER_SECOND;
  }

  private String progress() {
    double seconds = Math.max(elapsedSeconds(), 1e-3);
    return String.format(
        Locale.ROOT,
        "%d seeds in %.0f s (%.1f a second), %.0f simulated seconds a second, %d operations checked, %d histories undecided, %d logs repaired, %d violations",
        done,
        seconds,
        done / seconds,
        ticks / TICKS_PER_SECOND / seconds,
        operations,
        undecided,
        repaired,
        failed.size());
  }
}
