package io.kvorum.bench.kubernetes;

import io.kvorum.bench.load.Connections;
import io.kvorum.bench.load.FutureCall;
import io.netty.channel.EventLoop;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// One run of the load at a fixed number of nodes. It is open-loop: a slow store delays no
/// request's due time. Everything runs on the connections' event loop.
final class KubernetesTrial {

  /// Requests leave in batches this far apart, which spares the generator most of its wake-ups. The
  /// wait counts as latency.
  private static final long TICK_MILLIS = 5;

  /// The time for starting the watches, and for the generator's own delays.
  private static final long SPARE_SECONDS = 60;

  private final TrialPlan plan;
  private final EventLoop loop;
  private final TrialTally tally = new TrialTally();
  private final KubernetesTraffic traffic;
  private final CompletableFuture<TrialResult> outcome = new CompletableFuture<>();
  private List<RequestFlow> flows = List.of();
  private long loopCpuAtStartNanos;
  private long lastTickNanos;
  private long longestStallNanos;

  /// Prepares a trial. Closing the connections afterwards ends its watches and open requests.
  KubernetesTrial(TrialPlan plan, Connections connections, ObjectPopulation population) {
    this.plan = plan;
    this.loop = connections.loop().next();
    this.traffic = new KubernetesTraffic(connections, population, tally);
  }

  TrialResult run() {
    try {
      return CompletableFuture.completedFuture(traffic)
          .thenComposeAsync(KubernetesTraffic::watch, loop)
          .thenComposeAsync(_ -> begin(), loop)
          .get(plan.duration().plus(plan.timeout()).toSeconds() + SPARE_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      throw new IllegalStateException("the watches did not start: " + FutureCall.describe(e), e);
    } catch (TimeoutException e) {
      throw new IllegalStateException("the trial did not end in time", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while under load", e);
    }
  }

  private CompletableFuture<TrialResult> begin() {
    loopCpuAtStartNanos = loopCpuNanos();
    flows = traffic.begin(plan);
    tick();
    return outcome;
  }

  private void tick() {
    long now = traffic.elapsedNanos();
    long end = plan.duration().toNanos();
    longestStallNanos = Math.max(longestStallNanos, now - lastTickNanos);
    lastTickNanos = now;
    RequestFlow next = earliest();
    while (next.nextDueNanos() < Math.min(now, end)
        && tally.openRequests() < KubernetesModel.MAX_OPEN_REQUESTS) {
      next.sendNext();
      next = earliest();
    }
    boolean done =
        now >= end
            && next.nextDueNanos() >= end
            && tally.openRequests() == 0
            && traffic.watchesHaveCaughtUp();
    long behind = Math.max(now - Math.min(next.nextDueNanos(), end), traffic.worstLagNanos());
    if (done || behind > plan.timeout().toNanos()) {
      outcome.complete(result(now, Math.min(now, end)));
    } else {
      var _ = loop.schedule(this::tick, TICK_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private RequestFlow earliest() {
    RequestFlow earliest = flows.getFirst();
    for (RequestFlow flow : flows) {
      if (flow.nextDueNanos() < earliest.nextDueNanos()) {
        earliest = flow;
      }
    }
    return earliest;
  }

  private TrialResult result(long now, long dueUntil) {
    return new TrialResult(
        plan.nodes(),
        now / 1e9,
        tally.writes(flows.stream().mapToLong(flow -> flow.writesDue(dueUntil)).sum()),
        traffic.worstLagNanos() / 1e6,
        traffic.compactions(),
        traffic.restartSeconds(),
        tally.failures(),
        tally.faults(),
        new TrialResult.Generator(
            (double) (loopCpuNanos() - loopCpuAtStartNanos) / now, longestStallNanos / 1e6));
  }

  private static long loopCpuNanos() {
    return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
  }
}
