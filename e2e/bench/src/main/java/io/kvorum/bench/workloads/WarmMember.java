package io.kvorum.bench.workloads;

import static io.kvorum.bench.workloads.Dimension.BATCH;

import io.grpc.StatusRuntimeException;
import io.kvorum.bench.cluster.BenchCluster;
import io.kvorum.bench.cluster.ServerProcess;
import io.kvorum.bench.cluster.SystemUnderTest;
import io.kvorum.bench.load.LoadPlan;
import io.kvorum.bench.load.Progress;
import io.kvorum.testkit.ControlGroup;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// The one member of a system, in its memory group. It is warm, empty and idle when a workload
/// begins. One that has died, or cannot be emptied, is replaced.
final class WarmMember implements AutoCloseable {

  private static final Duration LEAST_TIMEOUT = Duration.ofSeconds(20);
  private static final int TIMEOUT_PER_ESTIMATE = 10;
  private static final long WARM_UP_SEED = -1;

  /// The draws alone make too few calls to get the code of a call compiled.
  private static final Workload SMALL_CALLS =
      Workload.parse(
          "watch,put,update,get,delete,compact,list keys=1k value=200 clients=2 reads=2k");

  private static final int SMALL_CALLS_EVERY = 10;

  /// etcd commits its backend up to 100 ms after it has answered a write.
  private static final Duration COMMIT_DELAY = Duration.ofMillis(100);

  /// etcd keeps its last thousands of entries in memory, which the next workload would lack. It
  /// needs no warm-up, so it is replaced when it holds more than this.
  private static final int ETCD_LEFTOVER_MEGABYTES = 200;

  private final SystemUnderTest system;
  private final WorkloadComparison.Settings settings;

  private final ControlGroup group = new ControlGroup();
  private @Nullable BenchCluster cluster;

  WarmMember(SystemUnderTest plain, WorkloadComparison.Settings settings, boolean raisedLimits) {
    this.settings = settings;

    boolean isLimited = settings.memoryBytes() > 0;
    SystemUnderTest variant =
        isLimited ? plain.under(group.limitMemory(settings.memoryBytes())) : plain;
    if (plain.isKvorum() && isLimited) {
      variant = variant.with("--memory-request-bytes=" + settings.memoryBytes());
    }
    system =
        raisedLimits
            ? variant
                .with("--max-txn-ops=" + 3 * BATCH.extreme)
                .with("--max-request-bytes=" + Workload.RAISED_REQUEST_BYTES)
            : variant;
  }

  /// Starts the member unless it runs.
  BenchCluster start() {
    if (cluster != null) {
      return cluster;
    }
    var started = new BenchCluster(system, 1, settings.directory());
    cluster = started;
    if (system.isKvorum()) {
      warmUp(started);
    }
    return started;
  }

  private void warmUp(BenchCluster started) {
    Progress.say("warming up " + system.name());
    BiConsumer<Step, LongSupplier> unmeasured =
        (_, work) -> {
          long _ = work.getAsLong();
        };
    for (int number = 1; number <= settings.warmUpWorkloads(); number++) {
      Workload workload =
          number % SMALL_CALLS_EVERY == 1 ? SMALL_CALLS : WorkloadDraw.draw(WARM_UP_SEED, number);
      if (!WorkloadDraw.isLarge(number) && !workload.steps().contains(Step.LINK)) {
        var _ = perform(started, workload, workload.steps(), unmeasured);
        var _ = perform(started, workload, List.of(Step.CLEAN), unmeasured);
        started.member(0).checkAlive();
      }
    }
  }

  Outcome run(Workload workload) {
    BenchCluster running = start();
    ServerProcess process = running.member(0);
    var phases = new ArrayList<Outcome.Phase>();
    BiConsumer<Step, LongSupplier> meter = (step, work) -> phases.add(measure(process, step, work));
    Optional<String> failure = perform(running, workload, workload.steps(), meter);
    int served = phases.size();
    // A dying process closes its connections before it is gone.
    Optional<String> death = failure.flatMap(_ -> process.exitWithin(COMMIT_DELAY.multipliedBy(3)));
    Optional<String> unclean =
        death.or(() -> perform(running, workload, List.of(Step.CLEAN), meter));
    death = unclean.flatMap(_ -> process.exitWithin(Duration.ofSeconds(2)));
    if (unclean.isPresent()
        || (!system.isKvorum() && running.residentMegabytes() > ETCD_LEFTOVER_MEGABYTES)) {
      stop();
    }
    String exit = death.map(text -> "; " + text).orElse("");
    return new Outcome(
        failure.isPresent() ? phases.subList(0, served) : phases,
        failure.or(() -> unclean).map(text -> text + exit),
        death.isPresent());
  }

  /// Gives each step to the meter, over new connections. Returns the first failure.
  private static Optional<String> perform(
      BenchCluster running,
      Workload workload,
      List<Step> steps,
      BiConsumer<Step, LongSupplier> meter) {
    Duration timeout =
        LEAST_TIMEOUT.plus(LoadPlan.seconds(TIMEOUT_PER_ESTIMATE * Estimate.seconds(workload)));
    Step current = steps.getFirst();
    try (var calls = new Calls(workload, running.member(0).clientEndpoint(), timeout)) {
      var client = new WorkloadClient(workload, calls);
      for (Step step : steps) {
        current = step;
        meter.accept(
            step,
            () -> {
              client.run(step);
              return calls.digest();
            });
      }
      return Optional.empty();
    } catch (IllegalStateException | StatusRuntimeException | UncheckedIOException e) {
      return Optional.of("in " + Workload.word(current) + ": " + e.getMessage());
    }
  }

  private static Outcome.Phase measure(ServerProcess process, Step step, LongSupplier work) {
    process.awaitIdle(Duration.ZERO);
    double cpuSeconds = process.cpuSeconds();
    double compilerSeconds = process.compilerSeconds();
    long bytes = process.writtenBytes();
    long begun = System.nanoTime();
    long digest = work.getAsLong();
    double seconds = BenchCluster.secondsSince(begun);
    process.awaitIdle(step.leavesCommit() ? COMMIT_DELAY : Duration.ZERO);
    double compiling = process.compilerSeconds() - compilerSeconds;
    return new Outcome.Phase(
        step,
        (process.cpuSeconds() - cpuSeconds - compiling) * 1e3,
        compiling * 1e3,
        seconds * 1e3,
        (process.writtenBytes() - bytes) / 1e6,
        digest);
  }

  private void stop() {
    if (cluster != null) {
      cluster.close();
      cluster = null;
    }
  }

  @Override
  public void close() {
    stop();
    group.close();
  }
}
