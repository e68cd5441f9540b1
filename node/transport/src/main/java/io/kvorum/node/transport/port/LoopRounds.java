package io.kvorum.node.transport.port;

import io.kvorum.node.net.background.Timers;
import io.kvorum.node.transport.limits.FairQueue;
import io.kvorum.node.transport.limits.Flow;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.FastThreadLocal;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Limits how long connections together keep an event loop from its timers and its other sockets.
///
/// [TimeSlices] cannot cut a request in two, and parsing a large one takes a tenth of a second or
/// more. A few of them in a row would delay Raft's heartbeats until another member is elected. So
/// connections get their time slices in rounds. When a round's time is used up, the others queue
/// for the next one, and the loop does its other work in between. That queue is a [FairQueue] of
/// time, so short time slices overtake a flood of long ones.
///
/// It belongs to its event loop.
public final class LoopRounds {

  /// The length of a round, which ends with the time slice that exceeds it. A request may wait this
  /// long at each of its steps.
  public static final long ROUND_NANOS = 2_000_000;

  /// The length of a round of responses. It is longer because one write causes several events.
  /// Otherwise a busy loop would accept writes faster than it delivers them to watches.
  public static final long RESPONSE_ROUND_NANOS = 2 * ROUND_NANOS;

  private static final FastThreadLocal<LoopRounds> OF_CLIENTS = new FastThreadLocal<>();
  private static final FastThreadLocal<LoopRounds> OF_RESPONSES = new FastThreadLocal<>();

  private final EventExecutor loop;
  private final long roundNanos;
  private final LongSupplier cpuNanos;
  private final FairQueue<Slice> queue = new FairQueue<>(_ -> 1);
  private long spentNanos;
  private boolean scheduled;

  /// A queued time slice. It is no record, because two with the same work must not be equal.
  private static final class Slice {
    final Flow owner;
    final Runnable work;

    Slice(Flow owner, Runnable work) {
      this.owner = owner;
      this.work = work;
    }
  }

  /// Loaded by the first round, so that the start does not wait for it.
  private static final class Threads {
    static final ThreadMXBean BEAN = ManagementFactory.getThreadMXBean();
  }

  LoopRounds(EventExecutor loop) {
    this(loop, ROUND_NANOS, LoopRounds::threadCpuNanos);
  }

  /// @param cpuNanos the CPU time of the loop's thread
  LoopRounds(EventExecutor loop, long roundNanos, LongSupplier cpuNanos) {
    this.loop = loop;
    this.roundNanos = roundNanos;
    this.cpuNanos = cpuNanos;
  }

  public static long threadCpuNanos() {
    return Threads.BEAN.getCurrentThreadCpuTime();
  }

  /// The rounds that all clients on the calling thread's loop share.
  public static LoopRounds ofClients(EventExecutor loop) {
    return of(OF_CLIENTS, loop, ROUND_NANOS);
  }

  /// The rounds in which the calling thread's loop writes answers and events. They are apart from
  /// those of requests, so that a response does not queue behind a flood of them.
  public static LoopRounds ofResponses(EventExecutor loop) {
    return of(OF_RESPONSES, loop, RESPONSE_ROUND_NANOS);
  }

  private static LoopRounds of(
      FastThreadLocal<LoopRounds> rounds, EventExecutor loop, long roundNanos) {
    if (!rounds.isSet() || !rounds.get().loop.equals(loop)) {
      rounds.set(new LoopRounds(loop, roundNanos, LoopRounds::threadCpuNanos));
    }
    return rounds.get();
  }

  /// Runs a time slice and counts its length: now, or in a later round if this one is over.
  ///
  /// @param owner whose share of the time it uses
  public void take(Flow owner, Runnable slice) {
    if (isRoundOver()) {
      enqueue(owner, () -> runCharged(slice));
    } else {
      runCharged(slice);
    }
  }

  /// Runs a time slice now and counts its length.
  void runCharged(Runnable slice) {
    long before = spentNanos;
    long began = System.nanoTime();
    try {
      slice.run();
    } finally {
      // A time slice within this one has been counted already.
      charge(Math.max(0, before + System.nanoTime() - began - spentNanos));
    }
  }

  /// Whether a connection must queue for its turn.
  boolean isRoundOver() {
    return spentNanos >= roundNanos;
  }

  /// Counts the length of a time slice. The next round begins even if nobody waits for it, so a
  /// loop with idle time queues nothing.
  void charge(long nanos) {
    spentNanos += nanos;
    scheduleRound();
  }

  /// Queues a time slice for a later round.
  void enqueue(Flow owner, Runnable slice) {
    queue.add(owner, new Slice(owner, slice));
    scheduleRound();
  }

  private void scheduleRound() {
    if (!scheduled && (queue.size() > 0 || isRoundOver())) {
      scheduled = true;
      // A scheduled task runs after the loop's I/O. A plain task would run before it.
      Timers.forClient(loop, 0, TimeUnit.NANOSECONDS, this::runRound);
    }
  }

  private void runRound() {
    spentNanos = 0;
    long cpuAtStart = queue.size() > 0 ? cpuNanos.getAsLong() : 0;
    try {
      for (int left = queue.size(); left > 0 && !isRoundOver(); left--) {
        Slice slice = queue.remove();
        long before = spentNanos;
        slice.work.run();
        long nanos = spentNanos - before;
        if (nanos > ROUND_NANOS) {
          // The process may have been paused or throttled. If the owner paid for that, it would
          // get no time slice until all others had worked for as long.
          nanos = Math.clamp(cpuNanos.getAsLong() - cpuAtStart, ROUND_NANOS, nanos);
        }
        queue.spent(slice.owner, nanos);
      }
    } finally {
      scheduled = false;
      scheduleRound();
    }
  }
}
