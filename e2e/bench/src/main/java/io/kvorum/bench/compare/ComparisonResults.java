package io.kvorum.bench.compare;

import io.kvorum.bench.cluster.SystemUnderTest;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;

/// The measurements of all cases, systems and rounds, in the order first measured.
public final class ComparisonResults {

  /// A system as the results name it.
  record Contender(String name, String version, boolean tls) {

    static Contender of(SystemUnderTest system) {
      return new Contender(system.name(), system.version(), system.tls());
    }

    /// Targets apply to Kvorum alone, not to a second release of etcd.
    boolean hasTargets() {
      return version.startsWith("Kvorum");
    }

    @Override
    public String toString() {
      return "%s is %s, %s TLS".formatted(name, version, tls ? "with" : "without");
    }
  }

  /// The metrics of one run of a case.
  static final class Measurement {
    private final Map<BenchMetric, Double> figures = new EnumMap<>(BenchMetric.class);

    Measurement with(BenchMetric figure, double value) {
      figures.put(figure, value);
      return this;
    }

    Map<BenchMetric, Double> figures() {
      return figures;
    }
  }

  private final List<Contender> contenders;
  private final SequencedMap<BenchCase, Map<BenchMetric, List<List<Double>>>> values =
      new LinkedHashMap<>();
  private final List<String> failures = new ArrayList<>();

  ComparisonResults(List<Contender> contenders) {
    this.contenders = contenders;
  }

  List<String> contenders() {
    return contenders.stream().map(Contender::name).toList();
  }

  List<Contender> systems() {
    return contenders;
  }

  public void add(BenchCase what, int contender, Measurement measurement) {
    var figures = values.computeIfAbsent(what, _ -> new EnumMap<>(BenchMetric.class));
    measurement
        .figures()
        .forEach((figure, value) ->
            figures
                .computeIfAbsent(figure, _ -> contenders.stream().map(_ -> empty()).toList())
                .get(contender)
                .add(value));
  }

  void addFailure(String description) {
    failures.add(description);
  }

  /// The scenarios that ended early, each with its system and the reason.
  public List<String> failures() {
    return List.copyOf(failures);
  }

  /// The target that a system's median is held against. There is none while the median, or the
  /// baseline that the target needs, is missing.
  Optional<PerformanceTarget> target(BenchCase what, BenchMetric figure, int contender) {
    if (contender == 0
        || !contenders.get(contender).hasTargets()
        || rounds(what, figure, contender).isEmpty()) {
      return Optional.empty();
    }
    return PerformanceTarget.of(what, figure)
        .filter(target -> target.absolute() || base(what, figure) != 0);
  }

  private static List<Double> empty() {
    return new ArrayList<>();
  }

  Iterable<BenchCase> cases() {
    return values.sequencedKeySet();
  }

  Iterable<BenchMetric> figures(BenchCase what) {
    return values.getOrDefault(what, Map.of()).keySet();
  }

  /// One value for each round.
  List<Double> rounds(BenchCase what, BenchMetric figure, int contender) {
    var ofFigure = values.getOrDefault(what, Map.of()).get(figure);
    return ofFigure == null ? List.of() : ofFigure.get(contender);
  }

  /// The median over the rounds, or 0 if there is none.
  double median(BenchCase what, BenchMetric figure, int contender) {
    double[] sorted =
        rounds(what, figure, contender).stream()
            .mapToDouble(Double::doubleValue)
            .sorted()
            .toArray();
    if (sorted.length == 0) {
      return 0;
    }
    int middle = sorted.length / 2;
    return sorted.length % 2 == 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
  }

  /// The baseline: the first system's median. For reads after puts, the better of its rates after
  /// puts and at rest.
  double base(BenchCase what, BenchMetric figure) {
    double own = median(what, figure, 0);
    if (figure != BenchMetric.RATE || !what.name().contains(RequestScenario.AFTER_PUTS)) {
      return own;
    }
    var atRest = new BenchCase(what.members(), what.name().replace(RequestScenario.AFTER_PUTS, ""));
    return Math.max(own, median(atRest, figure, 0));
  }
}
