package io.kvorum.bench.load;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/// A closed-loop load. Each logical client sends its next request when the previous one is
/// answered, or when it is due if the rate is limited. Everything runs on the connections' event
/// loop, so only the progress counter is shared between threads.
///
/// With a limited rate, latency is measured from the time when a request was due. This avoids
/// coordinated omission: a stalled server is charged for the requests that it delayed.
public final class Load {

  private static final long RETRY_DELAY_MILLIS = 10;

  /// The load stops after this many consecutive failures.
  private static final int MAX_FAILURES_IN_A_ROW = 1_000;

  /// The timeout for the last responses.
  private static final long DRAIN_SECONDS = 30;

  private final EventLoopGroup loop;
  private final LoadPlan plan;
  private final BenchWorkload work;
  private final LongAdder answered = new LongAdder();
  private final CompletableFuture<LoadResult> outcome = new CompletableFuture<>();

  /// This field and those below are confined to the event loop.
  private final LatencyHistogram latencies = new LatencyHistogram();

  private final List<LatencyHistogram> latenciesByKind;
  private final TreeMap<String, Long> errors = new TreeMap<>();
  private long begun;
  private long issued;
  private int active;
  private int failuresInARow;
  private boolean stopping;
  private @Nullable ScheduledFuture<?> end;

  public Load(EventLoopGroup loop, LoadPlan plan, BenchWorkload work) {
    this.loop = loop;
    this.plan = plan;
    this.work = work;
    this.latenciesByKind = work.kinds().stream().map(_ -> new LatencyHistogram()).toList();
  }

  /// Calls with one request and one response each.
  public static Load unary(Connections connections, LoadPlan plan, RequestTemplate requests) {
    return new Load(connections.loop(), plan, new UnaryWorkload(connections, requests));
  }

  /// The number of requests answered so far. Thread-safe.
  public long answered() {
    return answered.sum();
  }

  /// Starts the load on the event loop.
  public CompletableFuture<LoadResult> start() {
    loop.execute(this::begin);
    return outcome;
  }

  /// Runs the load and waits for it to finish.
  public LoadResult run() {
    try {
      var running = start();
      return plan.duration().isZero()
          ? running.get()
          : running.get(plan.duration().toSeconds() + DRAIN_SECONDS, TimeUnit.SECONDS);
    } catch (TimeoutException e) {
      throw new IllegalStateException(
          "%d requests are still pending %d s after the run".formatted(active, DRAIN_SECONDS), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while under load", e);
    } catch (ExecutionException e) {
      throw new IllegalStateException("the load failed: " + e.getCause(), e);
    }
  }

  private void begin() {
    begun = System.nanoTime();
    if (!plan.duration().isZero()) {
      end = loop.next().schedule(this::stop, plan.duration().toNanos(), TimeUnit.NANOSECONDS);
    }
    active = plan.clients();
    for (int i = 0; i < plan.clients(); i++) {
      new Client(i).next();
    }
  }

  /// Sends no further requests. Thread-safe.
  public void stop() {
    loop.execute(() -> stopping = true);
  }

  private void finishIfLast() {
    active--;
    if (active == 0) {
      if (end != null) {
        end.cancel(false);
      }
      double seconds = (System.nanoTime() - begun) / 1e9;
      outcome.complete(new LoadResult(seconds, latencies, byKind(), errors));
    }
  }

  private SequencedMap<String, LatencyHistogram> byKind() {
    var named = new LinkedHashMap<String, LatencyHistogram>();
    for (int i = 0; i < latenciesByKind.size(); i++) {
      named.put(work.kinds().get(i), latenciesByKind.get(i));
    }
    return named;
  }

  /// One logical client, with at most one request in flight.
  private final class Client implements BenchWorkload.Reply {
    private final int number;
    private long due;

    Client(int number) {
      this.number = number;
    }

    void next() {
      if (stopping || (plan.total() > 0 && issued >= plan.total())) {
        finishIfLast();
        return;
      }
      long sequence = issued++;
      if (plan.rate() == 0) {
        send(sequence, System.nanoTime());
        return;
      }
      long scheduledNanos = begun + (long) (sequence * 1e9 / plan.rate());
      long wait = scheduledNanos - System.nanoTime();
      if (wait <= 0) {
        send(sequence, scheduledNanos);
      } else {
        later(() -> send(sequence, scheduledNanos), wait);
      }
    }

    private void later(Runnable action, long nanos) {
      var _ = loop.next().schedule(action, nanos, TimeUnit.NANOSECONDS);
    }

    private void send(long sequence, long scheduledNanos) {
      if (stopping) {
        finishIfLast();
        return;
      }
      due = scheduledNanos;
      work.send(number, sequence, this);
    }

    @Override
    public void succeeded(int kind) {
      long nanos = System.nanoTime() - due;
      latencies.record(nanos);
      if (!latenciesByKind.isEmpty()) {
        latenciesByKind.get(kind).record(nanos);
      }
      answered.increment();
      failuresInARow = 0;
      next();
    }

    @Override
    public void failed(String error) {
      errors.merge(error, 1L, Long::sum);
      failuresInARow++;
      stopping |= failuresInARow >= MAX_FAILURES_IN_A_ROW;
      later(this::next, TimeUnit.MILLISECONDS.toNanos(RETRY_DELAY_MILLIS));
    }
  }
}
