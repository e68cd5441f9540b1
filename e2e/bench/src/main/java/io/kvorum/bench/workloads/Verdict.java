package io.kvorum.bench.workloads;

import java.util.Comparator;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// How a system did on a workload, beside the reference. Only phases that both served are compared.
record Verdict(Workload workload, Outcome reference, Outcome own) {

  static final int MAX_RATIO = 2;

  /// Every workload ends with `clean`, whose fixed cost would rank them all. The draws also have
  /// its parts as steps, with the usual floors.
  static final int CLEAN_FLOORS = 10;

  static final Comparator<Verdict> WORST_FIRST =
      Comparator.comparing(Verdict::kind).thenComparingDouble(each -> -each.decisive().value());

  /// From worst to best.
  enum Kind {
    DIED,
    FAILED,
    DIFFERED,
    SLOW,
    WROTE_MORE,
    FINE
  }

  /// A cost of both systems, in one phase or in all.
  record Ratio(Cost cost, String where, double own, double reference) {

    double value() {
      int floor = cost.floor * (where.equals(Workload.word(Step.CLEAN)) ? CLEAN_FLOORS : 1);
      return Math.max(own, floor) / Math.max(reference, floor);
    }

    @Override
    public String toString() {
      return String.format(
          Locale.ROOT,
          "%s %.1f× in %s (%.0f to %.0f %s)",
          Workload.word(cost),
          value(),
          where,
          own,
          reference,
          cost.unit);
    }
  }

  Kind kind() {
    if (own.died()) {
      return Kind.DIED;
    } else if (own.phases().size() < reference.phases().size()) {
      return Kind.FAILED;
    } else if (difference().isPresent()) {
      return Kind.DIFFERED;
    } else if (slowest().value() > MAX_RATIO) {
      return Kind.SLOW;
    }
    return worst(Cost.DISK).value() > MAX_RATIO ? Kind.WROTE_MORE : Kind.FINE;
  }

  boolean served() {
    return kind().compareTo(Kind.DIFFERED) > 0;
  }

  IntStream compared() {
    return IntStream.range(0, Math.min(own.phases().size(), reference.phases().size()));
  }

  private Optional<String> difference() {
    return compared()
        .filter(i -> own.phases().get(i).digest() != reference.phases().get(i).digest())
        .mapToObj(this::step)
        .findFirst();
  }

  private String step(int phase) {
    return Workload.word(own.phases().get(phase).step());
  }

  Ratio worst(Cost cost) {
    return ratios(cost).max(Comparator.comparingDouble(Ratio::value)).orElseGet(() -> total(cost));
  }

  Ratio total(Cost cost) {
    return new Ratio(
        cost,
        "all",
        ratios(cost).mapToDouble(Ratio::own).sum(),
        ratios(cost).mapToDouble(Ratio::reference).sum());
  }

  private Stream<Ratio> ratios(Cost cost) {
    return compared()
        .mapToObj(i ->
            new Ratio(
                cost, step(i), cost.of(own.phases().get(i)), cost.of(reference.phases().get(i))));
  }

  private Ratio slowest() {
    return worst(worst(Cost.CPU).value() >= worst(Cost.WALL).value() ? Cost.CPU : Cost.WALL);
  }

  private Ratio decisive() {
    return kind() == Kind.WROTE_MORE ? worst(Cost.DISK) : slowest();
  }

  @Override
  public String toString() {
    return Workload.word(kind())
        + ": "
        + switch (kind()) {
          case DIED, FAILED -> own.failure().orElseThrow().lines().findFirst().orElseThrow();
          case DIFFERED -> "other answers in " + difference().orElseThrow();
          case SLOW, WROTE_MORE, FINE ->
              worst(Cost.CPU) + ", " + worst(Cost.WALL) + ", " + worst(Cost.DISK);
        };
  }
}
