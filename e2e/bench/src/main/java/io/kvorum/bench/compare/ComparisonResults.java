package io.kvorum.bench.compare;

import io.kvorum.bench.cluster.SystemUnderTest;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// The measurements of all cases, systems and rounds, in the order first measured.
public final class ComparisonResults {

  /// A system as the results name it.
  record Contender(String name, String version, boolean tls) {

    static Contender of(SystemUnderTest system) {
      return new Contender(system.name(), system.version(), system.tls());
    }

    @Override
    public String toString() {
      return "%s is %s, %s TLS".formatted(name, version, tls ? "with" : "without");
    }
  }

  /// One system's figure in one case.
  ///
  /// @param ratio to the baseline, if there is one and this is another system
  record Cell(List<Double> rounds, double median, Optional<Double> ratio) {}

  private final List<Contender> systems;
  private final Map<BenchCase, Map<BenchMetric, List<List<Double>>>> values = new LinkedHashMap<>();
  private final List<String> failures = new ArrayList<>();

  ComparisonResults(List<Contender> systems) {
    this.systems = systems;
  }

  List<Contender> systems() {
    return systems;
  }

  void add(BenchCase what, int contender, Map<BenchMetric, Double> figures) {
    var all = values.computeIfAbsent(what, _ -> new EnumMap<>(BenchMetric.class));
    figures.forEach((figure, value) ->
        all.computeIfAbsent(
                figure, _ -> systems.stream().<List<Double>>map(_ -> new ArrayList<>()).toList())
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

  Set<BenchCase> cases() {
    return values.keySet();
  }

  Set<BenchMetric> figures(BenchCase what) {
    return values.getOrDefault(what, Map.of()).keySet();
  }

  /// Empty if the system has no such figure.
  Optional<Cell> cell(BenchCase what, BenchMetric figure, int contender) {
    List<Double> rounds = rounds(what, figure, contender);
    if (rounds.isEmpty()) {
      return Optional.empty();
    }
    double median = ComparisonTurn.median(rounds);
    double base = base(what, figure);
    var ratio = Optional.of(median / base).filter(_ -> contender > 0 && base != 0);
    return Optional.of(new Cell(rounds, median, ratio));
  }

  /// One value for each round.
  List<Double> rounds(BenchCase what, BenchMetric figure, int contender) {
    var ofFigure = values.getOrDefault(what, Map.of()).get(figure);
    return ofFigure == null ? List.of() : ofFigure.get(contender);
  }

  /// The baseline: the first system's median, or 0. For reads after puts, the better of its rates
  /// after puts and at rest.
  double base(BenchCase what, BenchMetric figure) {
    List<Double> rounds = rounds(what, figure, 0);
    double own = rounds.isEmpty() ? 0 : ComparisonTurn.median(rounds);
    var atRest = new BenchCase(what.members(), what.name().replace(RequestCases.AFTER_PUTS, ""));
    return figure != BenchMetric.RATE || atRest.equals(what)
        ? own
        : Math.max(own, base(atRest, figure));
  }
}
