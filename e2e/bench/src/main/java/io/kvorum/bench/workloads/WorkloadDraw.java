package io.kvorum.bench.workloads;

import static io.kvorum.bench.workloads.Dimension.BATCH;
import static io.kvorum.bench.workloads.Dimension.CLIENTS;
import static io.kvorum.bench.workloads.Dimension.COMPRESSIBLE;
import static io.kvorum.bench.workloads.Dimension.CONNECTIONS;
import static io.kvorum.bench.workloads.Dimension.DELAY;
import static io.kvorum.bench.workloads.Dimension.KEY;
import static io.kvorum.bench.workloads.Dimension.KEYS;
import static io.kvorum.bench.workloads.Dimension.LEASES;
import static io.kvorum.bench.workloads.Dimension.NEIGHBOUR;
import static io.kvorum.bench.workloads.Dimension.PREVIOUS;
import static io.kvorum.bench.workloads.Dimension.READS;
import static io.kvorum.bench.workloads.Dimension.ROUNDS;
import static io.kvorum.bench.workloads.Dimension.SHUFFLED;
import static io.kvorum.bench.workloads.Dimension.SIMILAR;
import static io.kvorum.bench.workloads.Dimension.SPREAD;
import static io.kvorum.bench.workloads.Dimension.VALUE;
import static io.kvorum.bench.workloads.Dimension.WATCHERS;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/// Draws a workload: some steps, one or two extreme dimensions, and ordinary values for the others,
/// all log-uniform. Then it shrinks to a budget of time, the extreme dimensions last.
public final class WorkloadDraw {

  /// `a|b` is either step, `read` is any read, and a step with `?` comes in one draw of three.
  private static final List<String> STORIES =
      List.of(
          "put defragment? read read read",
          "put overwrite|update compact|defragment? read read",
          "put overwrite? delete|delete-prefix compact? put? read read",
          "watch|watch-keys put overwrite|update? delete|delete-prefix?",
          "put overwrite? delete|delete-prefix? defragment? replay|replay-keys",
          "grant put overwrite? watch|watch-keys? renew|time-to-live revoke");

  private static final List<Dimension> COMMON =
      List.of(
          KEYS,
          KEY,
          VALUE,
          SPREAD,
          NEIGHBOUR,
          BATCH,
          CLIENTS,
          CONNECTIONS,
          COMPRESSIBLE,
          SHUFFLED,
          SIMILAR,
          PREVIOUS);

  private static final double BUDGET_SECONDS = 0.25;

  /// Enough to write 250 MB, or 150,000 keys.
  private static final double LARGE_BUDGET_SECONDS = 4;

  /// The large draws take these near their extremes, in turn.
  private static final List<Dimension> LARGE =
      List.of(ROUNDS, VALUE, KEYS, WATCHERS, VALUE, LEASES, KEY, KEYS, NEIGHBOUR);

  private static final int LARGE_EVERY = 20;
  private static final int LINK_EVERY = 6;

  /// Reads get at least this long, so that they rise above the noise.
  private static final double READING_SECONDS = 0.12;

  private final SplittableRandom random;
  private final Set<Dimension> extremes = EnumSet.noneOf(Dimension.class);

  private WorkloadDraw(long seed, int number) {
    random = new SplittableRandom(new SplittableRandom(seed).nextLong() + number);
  }

  /// The workload with this number. It does not depend on how many are drawn.
  public static Workload draw(long seed, int number) {
    var draw = new WorkloadDraw(seed, number);
    String name = Integer.toString(number);
    return withReads(
        isLarge(number)
            ? draw.large(name, LARGE.get(number / LARGE_EVERY % LARGE.size()))
            : draw.fit(draw.sizes(new Workload(name, draw.steps())), BUDGET_SECONDS));
  }

  static boolean isLarge(int number) {
    return number % LARGE_EVERY == 0;
  }

  private Workload large(String name, Dimension dimension) {
    List<Step> steps =
        Stream.generate(this::steps)
            .filter(each -> COMMON.contains(dimension) || dimensions(each).contains(dimension))
            .findFirst()
            .orElseThrow();
    extremes.add(dimension);
    Workload workload =
        sizes(new Workload(name, steps))
            .with(KEYS, KEYS.extreme)
            .with(CLIENTS, CLIENTS.ordinary)
            .with(dimension, logUniform(dimension.extreme / 4, dimension.extreme));
    return fit(workload, LARGE_BUDGET_SECONDS);
  }

  private static List<Dimension> dimensions(List<Step> steps) {
    return steps.stream().flatMap(step -> step.dimensions().stream()).toList();
  }

  private List<Step> steps() {
    var steps = new ArrayList<Step>();
    Set<Step> reads = Step.reads();
    for (String word : any(STORIES).split(" ", -1)) {
      if (steps.contains(Step.COMPACT)) {
        reads.removeAll(Set.of(Step.GET_PAST, Step.LIST_PAST));
      }
      if (word.equals("read")) {
        steps.add(any(List.copyOf(reads)));
        reads.remove(steps.getLast());
      } else if (!word.endsWith("?") || random.nextInt(3) == 0) {
        steps.add(any(Workload.steps(word.replace("?", "").replace('|', ','))));
      }
    }
    if (random.nextInt(LINK_EVERY) == 0) {
      steps.add(random.nextInt(steps.size()), Step.LINK);
    }
    return steps;
  }

  private Workload sizes(Workload empty) {
    List<Dimension> own = dimensions(empty.steps());
    // The amount of data, and the steps' own dimensions, are extreme more often.
    List<Dimension> all =
        Stream.of(COMMON, List.of(KEYS, KEYS, VALUE, VALUE), own, own, own)
            .flatMap(List::stream)
            .toList();
    List<Dimension> candidates = all.stream().filter(each -> each.extreme > each.ordinary).toList();
    if (extremes.isEmpty()) {
      extremes.addAll(List.of(any(candidates), any(candidates)));
    }
    if (extremes.contains(SPREAD)) {
      extremes.add(VALUE);
    }
    Workload workload = empty;
    for (Dimension each : EnumSet.copyOf(all)) {
      workload =
          workload.with(
              each,
              extremes.contains(each)
                  ? logUniform(each.ordinary + 1, each.extreme)
                  : logUniform(each.least, each.ordinary));
    }
    // Large transactions, and many clients or leases, mean nothing without as many keys.
    long keys = Math.max(workload.get(LEASES), (long) workload.get(BATCH) * workload.get(CLIENTS));
    if (!extremes.contains(ROUNDS)) {
      workload = workload.with(KEYS, Math.max(keys, workload.get(KEYS)));
    }
    return workload.with(READS, 1);
  }

  private Workload fit(Workload drawn, double seconds) {
    int requestBytes =
        extremes.contains(BATCH) ? Workload.RAISED_REQUEST_BYTES : Workload.DEFAULT_REQUEST_BYTES;
    Workload workload = drawn;
    while (workload.has(BATCH) && !extremes.contains(BATCH) && workload.needsRaisedLimits()) {
      workload = smaller(workload, BATCH);
    }
    workload = shrink(workload, each -> (double) each.requestBytes(), requestBytes);
    workload = shrink(workload, Estimate::seconds, seconds);
    return workload.with(BATCH, workload.batch());
  }

  /// Reduces whichever dimension saves most, until the cost is within the bound or nothing saves.
  private Workload shrink(Workload drawn, ToDoubleFunction<Workload> cost, double bound) {
    Workload workload = drawn;
    while (cost.applyAsDouble(workload) > bound) {
      Workload best = workload;
      double most = 0;
      for (Dimension each : EnumSet.range(KEYS, DELAY)) {
        Workload next = smaller(workload, each);
        double saved =
            (cost.applyAsDouble(workload) - cost.applyAsDouble(next))
                / (extremes.contains(each) ? 3 : 1);
        if (saved > most) {
          most = saved;
          best = next;
        }
      }
      if (most == 0) {
        break;
      }
      workload = best;
    }
    return workload;
  }

  private static Workload smaller(Workload workload, Dimension dimension) {
    return workload.with(dimension, workload.get(dimension) * 3L / 4);
  }

  private static Workload withReads(Workload workload) {
    double once = Estimate.seconds(workload);
    double each = (Estimate.seconds(workload.with(READS, READS.extreme)) - once) / READS.extreme;
    double seconds = Math.max(READING_SECONDS, once / 4);
    return each == 0
        ? workload
        : workload.with(READS, Math.min(READS.extreme, (long) (seconds / each)));
  }

  private long logUniform(int least, int most) {
    return (long) ((least + 1) * StrictMath.pow((most + 2.0) / (least + 1), random.nextDouble()))
        - 1;
  }

  private <T> T any(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
