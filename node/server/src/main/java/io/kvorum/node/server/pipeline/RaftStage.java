package io.kvorum.node.server.pipeline;

import io.kvorum.node.core.health.Report;
import io.kvorum.node.core.lease.TickGaps;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.core.replica.Replica;
import io.kvorum.node.core.replica.Request;
import io.kvorum.node.net.background.Timers;
import io.netty.channel.EventLoop;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Runs the replica on the event loop that also carries the peer connections, so messages need no
/// thread switch. The stage never waits for the disk, so a slow disk does not delay heartbeats.
///
/// Requests and reports from other stages arrive through mailboxes. The first sender of a batch
/// wakes the loop. Each run drains the mailboxes, advances the replica once, and flushes its
/// output.
public final class RaftStage {
  /// The limit of queued requests: several times what a run handles in a millisecond.
  private static final int MAX_QUEUED_REQUESTS = 20_000;

  /// How long a commit may wait for an append that carries it.
  private static final long HOLD_COMMITS_MILLIS = 2;

  private static final long CLOSE_TIMEOUT_MILLIS = 5_000;

  private final EventLoop loop;
  private final int tickMillis;
  private final Consumer<Throwable> onFailure;
  private final Mailbox<Request> requests = new Mailbox<>(MAX_QUEUED_REQUESTS);
  private final Mailbox<Input> inputs = new Mailbox<>(Integer.MAX_VALUE);

  private final AtomicBoolean failed = new AtomicBoolean();
  private final ResponseBatch answers;

  private @Nullable Running running;
  private boolean runScheduled;
  private Timers.@Nullable Timer release;
  private final TickGaps gaps = new TickGaps(System.nanoTime());

  /// An input for the replica.
  @FunctionalInterface
  public interface Input {
    void applyTo(Replica replica);
  }

  /// The dependencies that exist only after all stages are created.
  ///
  /// @param applyObstacle see [ApplyProgress#obstacle]
  /// @param appliedIndex the apply stage's index; its reports up to there are already posted
  /// @param published called after the inputs and after the replica advances, to publish its state
  /// @param flushed called at the end of a run, to send the queued messages and start applying
  /// @param ticked called after each tick. A timer of its own would wake an idle member as often
  ///   again
  public record Running(
      Replica replica,
      Gauges gauges,
      Supplier<@Nullable String> applyObstacle,
      LongSupplier appliedIndex,
      Consumer<Replica> published,
      Runnable flushed,
      Runnable ticked) {}

  public RaftStage(EventLoop loop, int tickMillis, Consumer<Throwable> onFailure) {
    this.loop = loop;
    this.tickMillis = tickMillis;
    this.onFailure = onFailure;
    this.answers =
        new ResponseBatch((own, answer) -> post(replica -> replica.ownAnswer(own, answer)));
  }

  /// Collects the replica's answers. It is flushed after each run.
  public ResponseBatch answers() {
    return answers;
  }

  /// Starts the ticks.
  public void start(Running with) {
    loop.execute(() -> {
      running = with;
      scheduleTick(with);
      run();
    });
  }

  /// Hands a request to the replica, from any thread.
  public void submit(Request request) {
    boolean fits = !(request.caller() instanceof PendingCall call) || call.maybeQueue();
    switch (fits ? requests.offer(request) : Mailbox.Offer.FULL) {
      case FIRST -> {
        if (failed.get()) {
          requests.drain(late -> reject(late, new Answer.Stopped()));
        } else {
          loop.execute(this::run);
        }
      }
      case QUEUED -> {}
      case FULL -> reject(request, new Answer.TooManyRequests());
    }
  }

  private static void reject(Request request, Answer answer) {
    if (request.caller() instanceof PendingCall call) {
      call.settle(answer);
      call.eventLoop().execute(call::complete);
    }
  }

  /// Posts an input for the replica, from any thread.
  public void post(Input input) {
    if (inputs.add(input) == Mailbox.Offer.FIRST) {
      loop.execute(this::run);
    }
  }

  /// Posts an input from the replica's own loop. It is handled after everything else that the loop
  /// has already received.
  public void postLocally(Input input) {
    inputs.add(input);
    if (!runScheduled) {
      runScheduled = true;
      loop.execute(this::run);
    }
  }

  /// Posts a peer's health report, from the replica's own loop.
  public void reported(MemberId from, Report report) {
    long arrivalMillis = Gauges.nowMillis();
    postLocally(replica -> replica.reported(from, report, arrivalMillis));
  }

  /// How long Raft may have been paused. A leader that was paused cannot be sure that it still
  /// leads.
  public long nanosSinceTick() {
    return gaps.since(System.nanoTime());
  }

  public EventLoop loop() {
    return loop;
  }

  /// Schedules the next tick. Missed ticks are skipped, so that a paused member does not find all
  /// its timeouts expired.
  private void scheduleTick(Running with) {
    long dueMillis = Gauges.nowMillis() + tickMillis;
    Timers.after(
        loop,
        tickMillis,
        TimeUnit.MILLISECONDS,
        () -> {
          if (!failed.get()) {
            scheduleTick(with);
            gaps.ticked(System.nanoTime());
            inputs.add(replica ->
                replica.assessHealth(with.gauges().read(dueMillis, with.applyObstacle().get())));
            inputs.add(Replica::tick);
            run();
            with.ticked().run();
          }
        });
  }

  private void run() {
    runScheduled = false;
    Running with = running;
    if (with == null || failed.get()) {
      return;
    }
    try {
      Replica replica = with.replica();
      // Read before draining, so that the inputs include all reports up to this index.
      long applied = with.appliedIndex().getAsLong();
      inputs.drain(input -> input.applyTo(replica));
      replica.applied(applied);
      requests.drain(replica::accept);
      with.published().accept(replica);
      replica.advance();
      with.published().accept(replica);
      with.flushed().run();
      answers.flush();
      scheduleRelease(replica.holdsCommits());
      if (replica.hasMore()) {
        loop.execute(this::run);
      }
    } catch (Throwable failure) {
      fail(failure);
    }
  }

  private void scheduleRelease(boolean needed) {
    if (needed && release == null) {
      release =
          Timers.after(loop, HOLD_COMMITS_MILLIS, TimeUnit.MILLISECONDS, this::releaseCommits);
    } else if (!needed && release != null) {
      release.cancel();
      release = null;
    }
  }

  private void releaseCommits() {
    release = null;
    inputs.add(Replica::releaseCommits);
    run();
  }

  /// Stops the stage after this time, as [#close] does.
  public void stopAfter(long millis) {
    Timers.after(loop, millis, TimeUnit.MILLISECONDS, this::stop);
  }

  /// Stops the stage and fails all waiting requests. Blocks until that is done.
  public void close() {
    loop.submit(this::stop).awaitUninterruptibly(CLOSE_TIMEOUT_MILLIS);
  }

  private void stop() {
    Running with = running;
    if (with != null && failed.compareAndSet(false, true)) {
      with.replica().stop();
      requests.drain(request -> reject(request, new Answer.Stopped()));
      answers.flush();
    }
  }

  private void fail(Throwable failure) {
    if (failed.compareAndSet(false, true)) {
      onFailure.accept(failure);
    }
  }
}
