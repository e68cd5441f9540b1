package io.kvorum.bench.compare;

import static io.kvorum.bench.compare.BenchMetric.CPU;
import static io.kvorum.bench.compare.BenchMetric.P99;
import static io.kvorum.bench.compare.BenchMetric.RATE;
import static io.kvorum.bench.compare.BenchMetric.RESIDENT;
import static io.kvorum.bench.compare.BenchMetric.SECONDS;
import static io.kvorum.bench.compare.BenchMetric.START_CPU;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/// The bound that a metric should meet: a lower one for a rate, else an upper one.
///
/// @param absolute whether it bounds the seconds themselves, not the ratio to the first system
record PerformanceTarget(BenchMetric figure, double bound, boolean absolute) {

  /// The bounds of the cases whose titles begin with a match of the regular expression.
  private record Bounds(String title, Map<BenchMetric, Double> bounds) {}

  private static final String START = "fresh start to first put";

  private static final List<Bounds> ALL =
      List.of(
          new Bounds("put c1, 1 ", Map.of(RATE, 1.1, CPU, 0.75, P99, 1.0)),
          new Bounds("put c100, 1 ", Map.of(RATE, 2.2, CPU, 0.4, P99, 1.0, RESIDENT, 1.3)),
          new Bounds("put c1000, 1 ", Map.of(RATE, 2.2, CPU, 0.4, P99, 1.0)),
          new Bounds("put c1, 3 ", Map.of(RATE, 1.1, CPU, 0.8, P99, 1.0)),
          new Bounds("put c100, 3 ", Map.of(RATE, 2.0, CPU, 0.5, P99, 1.0)),
          new Bounds("put c1000, 3 ", Map.of(RATE, 2.0, CPU, 0.45, P99, 1.0)),
          new Bounds("range.* c1000,", Map.of(RATE, 1.2, CPU, 0.8)),
          new Bounds("watch, one key, \\d+ member", Map.of(RATE, 1.3, CPU, 0.8)),
          new Bounds("1 M keys: load, 1 ", Map.of(RATE, 1.5, RESIDENT, 1.0)),
          new Bounds("1 M keys: all of them", Map.of(SECONDS, 0.07)),
          new Bounds("1 M keys: (restart|the same)", Map.of(SECONDS, 0.3)),
          new Bounds("1 M keys: (etcdctl snapshot|restore)", Map.of(SECONDS, 0.8)),
          new Bounds(
              "1 M keys: (one key|a tenth|a range|a watcher)", Map.of(SECONDS, 1.0, RATE, 1.0)),
          new Bounds("rolling restart", Map.of(P99, 1.0)),
          new Bounds("fourth member", Map.of(SECONDS, 0.6)),
          new Bounds("all clients served", Map.of(SECONDS, 0.9)),
          new Bounds("failover", Map.of(SECONDS, 0.7)),
          new Bounds("memory", Map.of(RESIDENT, 1.3)),
          new Bounds(START + ", 1 ", Map.of(SECONDS, 1.0, START_CPU, 0.6)),
          new Bounds(START, Map.of(SECONDS, 3.0, START_CPU, 2.1)),
          new Bounds("puts in second 1 ", Map.of(RATE, 0.5)),
          new Bounds("puts in second 3 ", Map.of(RATE, 1.0)));

  static Optional<PerformanceTarget> of(BenchCase what, BenchMetric figure) {
    return ALL.stream()
        .filter(each -> what.toString().matches(each.title() + ".*"))
        .findFirst()
        .map(each -> each.bounds().get(figure))
        .map(bound -> new PerformanceTarget(figure, bound, what.name().equals(START)));
  }

  boolean isMetBy(double judged) {
    return figure == RATE ? judged >= bound : judged <= bound;
  }

  String format(double value) {
    return String.format(Locale.ROOT, "%.2f%s", value, absolute ? " s" : "×");
  }

  @Override
  public String toString() {
    return (figure == RATE ? "≥ " : "≤ ") + format(bound);
  }
}
