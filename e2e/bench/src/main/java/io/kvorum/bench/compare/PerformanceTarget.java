package io.kvorum.bench.compare;

import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/// The bound that a metric should meet: a ratio to the first system, or an absolute value.
///
/// @param atLeast whether it is a lower bound
/// @param absolute whether it bounds the value itself instead of the ratio
record PerformanceTarget(double bound, boolean atLeast, boolean absolute) {

  private static final String MANY = " c1000";

  /// The maximum ratio of resident memory for a store with little data.
  private static final double MEMORY = 1.3;

  private static final BenchCase SMALL_MEMBER = new BenchCase(1, "put c100");

  /// The minimum throughput and maximum CPU for puts, per cluster size and client count.
  private record Puts(double rate, double cpu) {}

  private static final Map<BenchCase, Puts> PUTS =
      Map.of(
          new BenchCase(1, "put c1"), new Puts(1.1, 0.75),
          new BenchCase(1, "put c100"), new Puts(2, 0.4),
          new BenchCase(1, "put c1000"), new Puts(2.2, 0.4),
          new BenchCase(3, "put c1"), new Puts(1.1, 0.8),
          new BenchCase(3, "put c100"), new Puts(1.8, 0.5),
          new BenchCase(3, "put c1000"), new Puts(2, 0.45));

  /// The maximum ratio of durations for one-time operations.
  private static final Map<String, Double> SECONDS =
      Map.of(
          LargeStoreScenario.PAGES, 0.07,
          LargeStoreScenario.RESTART, 0.3,
          LargeStoreScenario.RESTART_AFTER_KILL, 0.3,
          LargeStoreScenario.SNAPSHOT, 0.7,
          CatchUpScenario.NAME, 0.6,
          ReturnScenario.NAME, 0.9,
          FailoverScenario.NAME, 0.7);

  static Optional<PerformanceTarget> of(BenchCase what, BenchMetric figure) {
    if (what.equals(SMALL_MEMBER) && figure == BenchMetric.RESIDENT) {
      return atMost(MEMORY);
    }
    Puts puts = PUTS.get(what);
    if (puts != null) {
      return figure == BenchMetric.P99 ? atMost(1) : ofRateAndCpu(puts.rate(), puts.cpu(), figure);
    }
    String name = what.name();
    if (name.startsWith("range") && name.endsWith(MANY)) {
      return ofRateAndCpu(1.2, 0.8, figure);
    }
    if (name.equals(LargeStoreScenario.LOAD)) {
      return switch (figure) {
        case RATE -> atLeast(1.5);
        case RESIDENT -> atMost(1);
        default -> Optional.empty();
      };
    }
    if (name.startsWith(MemoryScenario.NAME)) {
      return atMost(MEMORY);
    }
    if (name.equals(StreamCases.WATCH)) {
      return ofRateAndCpu(1.3, 0.8, figure);
    }
    if (name.equals(StartScenario.NAME)) {
      return ofStart(what.members() == 1, figure);
    }
    if (name.equals(StartScenario.loadOf(1))) {
      return atLeast(0.5);
    }
    if (name.equals(StartScenario.loadOf(StartScenario.SECONDS_OF_LOAD))) {
      return atLeast(1);
    }
    Double seconds = SECONDS.get(name);
    return seconds != null && figure == BenchMetric.SECONDS ? atMost(seconds) : Optional.empty();
  }

  private static Optional<PerformanceTarget> ofRateAndCpu(
      double rate, double cpu, BenchMetric figure) {
    return switch (figure) {
      case RATE -> atLeast(rate);
      case CPU -> atMost(cpu);
      default -> Optional.empty();
    };
  }

  private static Optional<PerformanceTarget> ofStart(boolean alone, BenchMetric figure) {
    return switch (figure) {
      case SECONDS -> atMostSeconds(alone ? 1 : 3);
      case START_CPU -> atMostSeconds(alone ? 0.6 : 2.1);
      default -> Optional.empty();
    };
  }

  private static Optional<PerformanceTarget> atMostSeconds(double bound) {
    return Optional.of(new PerformanceTarget(bound, false, true));
  }

  private static Optional<PerformanceTarget> atLeast(double bound) {
    return Optional.of(new PerformanceTarget(bound, true, false));
  }

  private static Optional<PerformanceTarget> atMost(double bound) {
    return Optional.of(new PerformanceTarget(bound, false, false));
  }

  boolean isMet(double value, double ratio) {
    double judged = absolute ? value : ratio;
    return atLeast ? judged >= bound : judged <= bound;
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT, "%s %.2f%s", atLeast ? "≥" : "≤", bound, absolute ? " s" : "×");
  }
}
