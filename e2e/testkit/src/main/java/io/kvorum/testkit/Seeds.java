package io.kvorum.testkit;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import org.opentest4j.TestAbortedException;

/// Runs a property over many seeds and names the seed that breaks it.
///
/// `-Dseed=N` replays one seed, `-Dseeds=N` changes how many run, and `-Dseeds=few` runs a tenth.
/// The seeds are the same in every run, so that results are reproducible. Only [Effort#SOAK] adds
/// random ones.
public final class Seeds {

  /// A soak multiplies the number of seeds by this.
  private static final int SOAK_FACTOR = 5;

  /// A run that depends only on its random numbers.
  @FunctionalInterface
  public interface Run {
    void with(RandomGenerator random) throws Exception;
  }

  /// A run that also receives its seed, to print it in a timeline.
  @FunctionalInterface
  public interface SeededRun {
    void with(long seed, RandomGenerator random) throws Exception;
  }

  private Seeds() {}

  /// Runs seeds 1 to `count`, and more of them in a soak; the first failure is reported with the
  /// seed that replays it.
  public static void forEach(int count, Run run) {
    forEachSeed(count, (_, random) -> run.with(random));
  }

  /// Like `forEach`, but also passes the seed to the run.
  public static void forEachSeed(int count, SeededRun run) {
    Long only = Long.getLong("seed");
    if (only != null) {
      runOne(only, run);
      return;
    }
    int wanted =
        switch (System.getProperty("seeds", "")) {
          case "" -> Effort.choose(count, count * SOAK_FACTOR);
          case "few" -> Math.ceilDiv(count, 10);
          case String number -> Integer.parseInt(number);
        };
    for (long seed = 1; seed <= wanted; seed++) {
      runOne(seed, run);
    }
    if (Effort.wanted() == Effort.SOAK) {
      var fresh = new SplittableRandom();
      for (int i = 0; i < wanted; i++) {
        runOne(fresh.nextLong(Integer.MAX_VALUE, Long.MAX_VALUE), run);
      }
    }
  }

  /// The cases of an exhaustive search: all, or with `-Dseeds=few` a tenth, always the same.
  public static <T> List<T> sample(List<T> cases) {
    if (!System.getProperty("seeds", "").equals("few")) {
      return cases;
    }
    var shuffled = new ArrayList<>(cases);
    Collections.shuffle(shuffled, new SplittableRandom(1));
    return shuffled.subList(0, Math.ceilDiv(cases.size(), 10));
  }

  private static void runOne(long seed, SeededRun run) {
    try {
      run.with(seed, new SplittableRandom(seed));
    } catch (TestAbortedException leftOut) {
      throw leftOut;
    } catch (Exception | Error e) {
      throw new AssertionError("seed " + seed + " fails; -Dseed=" + seed + " replays it", e);
    }
  }
}
