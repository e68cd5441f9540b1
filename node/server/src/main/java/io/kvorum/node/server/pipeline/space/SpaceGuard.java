package io.kvorum.node.server.pipeline.space;

import io.kvorum.node.config.NodeConfig;
import io.kvorum.node.config.Retention;
import io.kvorum.node.core.disk.DiskBudget;
import io.kvorum.node.core.disk.DiskBudget.Disk;
import io.kvorum.node.core.disk.Shortage;
import io.kvorum.node.core.kv.model.Alarm;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.Quota;
import io.kvorum.node.core.kv.model.V2Command;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.net.background.Timers;
import io.kvorum.node.server.api.admission.WriteAdmission;
import io.kvorum.node.server.pipeline.Gauges;
import io.kvorum.node.server.pipeline.LatestView;
import io.kvorum.node.server.pipeline.PendingCall;
import io.kvorum.node.server.pipeline.Proposer;
import io.kvorum.node.server.pipeline.scheduling.Allowance;
import io.kvorum.node.server.pipeline.scheduling.WriteScheduler;
import io.kvorum.node.server.status.RaftStatus;
import io.kvorum.node.transport.logging.Protection;
import io.kvorum.node.transport.logging.Protections;
import io.kvorum.node.transport.rpc.ApiError;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor.DiscardPolicy;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Measures the store and its disk on a thread of its own, and does what [DiskBudget],
/// [HistoryPressure] and [SpaceAlarm] decide.
public final class SpaceGuard implements WriteAdmission.Space {
  private static final Logger LOG = LoggerFactory.getLogger(SpaceGuard.class);
  private static final long CLOSE_TIMEOUT_MILLIS = 5_000;
  private static final long DEFAULT_QUOTA_BYTES = 2L << 30;

  /// A quiet member measures after this long, or when it has stored this much.
  private static final long QUIET_NANOS = 1_000_000_000;

  private static final long QUIET_BYTES = 256 << 10;

  private final RaftStatus raft;
  private final Proposer proposer;
  private final Parts parts;
  private final long quotaBytes;
  private final DiskBudget budget;
  private final Alarm own;
  private final SpaceAlarm alarm;
  private final @Nullable HistoryPressure pressure;
  private final AtomicBoolean changingAlarm = new AtomicBoolean();
  private final AtomicBoolean compacting = new AtomicBoolean();
  private final ScheduledExecutorService timer =
      new ScheduledThreadPoolExecutor(
          1, Thread.ofPlatform().name("space").daemon().factory(), new DiscardPolicy());

  /// Whether the cluster's disk is full. It may have no room to commit the alarm.
  private volatile boolean isFull;

  private volatile boolean limitsDeletions;

  /// Whether a tick is scheduled. Its thread then owns the fields below.
  private volatile boolean isTicking = true;

  private long lastWrittenBytes;
  private boolean wasShort;
  private @Nullable Shortage lastShortage;
  private long lastPollNanos = System.nanoTime();

  /// The parts that the guard works with.
  ///
  /// @param freeSpace gives up what the member keeps for others, as far as the disk needs it
  public record Parts(
      LatestView views,
      MemberDisk disk,
      Runnable freeSpace,
      Protections protections,
      Consumer<Throwable> onFailure) {}

  public SpaceGuard(RaftStatus raft, Proposer proposer, NodeConfig.Limits limits, Parts parts) {
    this.raft = raft;
    this.proposer = proposer;
    this.parts = parts;
    quotaBytes = quotaBytesOf(limits);
    budget = parts.disk().budget();
    own = new Alarm(raft.memberId(), Alarm.Type.NO_SPACE_MEASURED);
    alarm = new SpaceAlarm(quotaBytes, System.nanoTime());
    pressure =
        limits.retention() instanceof Retention.Pressure(Duration window)
            ? new HistoryPressure(window, quotaBytes)
            : null;
  }

  /// The effective quota; [Long#MAX_VALUE] if there is none.
  public static long quotaBytesOf(NodeConfig.Limits limits) {
    long configured = limits.quotaBytes();
    if (configured == 0) {
      return DEFAULT_QUOTA_BYTES;
    }
    return configured < 0 ? Long.MAX_VALUE : configured;
  }

  /// Starts measuring, and tells the admission each time what may be stored.
  public void start(WriteAdmission writes, Gauges gauges) {
    // The first status must not report a disk of unknown size.
    try (ReadView view = parts.views().retain()) {
      parts.disk().measure(view, raft.cluster().membership(), System.nanoTime());
    }
    Timers.after(timer, 0, TimeUnit.MILLISECONDS, () -> reportingFailure(this::recallHistory));
    tickAfter(0, writes, gauges);
  }

  /// Resumes the ticks of a quiet member if one is due. Called at each of Raft's ticks.
  public void maybeWake(WriteAdmission writes, Gauges gauges) {
    if (!isTicking && (System.nanoTime() - lastPollNanos >= QUIET_NANOS || !isQuiet(writes))) {
      isTicking = true;
      tickAfter(0, writes, gauges);
    }
  }

  @Override
  public long quotaBytes() {
    return quotaBytes;
  }

  @Override
  public @Nullable ApiError rejection(Command command) {
    if (command instanceof V2Command change && !hasSpaceFor(change)) {
      return ApiError.NO_SPACE;
    }
    return rejection(Quota.cost(command));
  }

  @Override
  public @Nullable ApiError rejection(long cost) {
    ReadView stats = parts.views().stats();
    if (cost > 0 && isAlarmed(stats)) {
      // The state machine would reject it too, but only after it has taken space in the log.
      return ApiError.NO_SPACE;
    }
    if (cost > 0 && usedBytes(stats) > quotaBytes - cost) {
      alarm.rejected(cost, System.nanoTime());
      changeAlarm(Alarm.Action.ACTIVATE, own, "the store has reached its quota");
      return ApiError.NO_SPACE;
    }
    return null;
  }

  @Override
  public boolean mustCharge(Command command) {
    return limitsDeletions && DeletedKeys.mayDelete(command);
  }

  @Override
  public boolean maybeCharge(Object owner, Command command, ReadView view) {
    return budget.maybeDelete(
        owner, DeletedKeys.bytesOf(command, view, budget.deletableBytes(owner)));
  }

  /// Proposes a command of the lessor, unless the disk has no room for it. It then is due again.
  public void whenCharged(Command command, Runnable propose) {
    if (!mustCharge(command)) {
      propose.run();
      return;
    }
    Timers.after(
        timer,
        0,
        TimeUnit.MILLISECONDS,
        () -> {
          try (ReadView view = parts.views().retain()) {
            if (maybeCharge(this, command, view)) {
              propose.run();
            } else {
              parts
                  .protections()
                  .record(
                      Protection.DELETION_TOO_LARGE,
                      null,
                      "the disk has no room to delete the keys of an expired lease");
            }
          }
        });
  }

  /// The quota does not count the v2 tree, but the tree must not fill the disk. Files keep
  /// overwritten rows for a while, so they may use twice the quota.
  private boolean hasSpaceFor(V2Command command) {
    return command instanceof V2Command.Delete
        || command instanceof V2Command.CompareAndDelete
        || (!isFull && parts.disk().storeBytes() / 2 <= quotaBytes);
  }

  /// Whether writes are rejected for a real lack of space.
  private boolean isAlarmed(ReadView view) {
    for (Alarm raised : view.alarms()) {
      if (raised.type() == own.type()) {
        return true;
      }
    }
    return isFull;
  }

  /// Under pressure, history is no reason to reject a write: it goes as soon as it is old enough.
  private long usedBytes(ReadView view) {
    return pressure == null ? view.bytesInUse() : view.liveBytes();
  }

  private void reportingFailure(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException failure) {
      parts.onFailure().accept(failure);
    }
  }

  /// Learns the age of the stored history from the revision clock. Otherwise all of it would count
  /// as young after a restart. The clock knows no sizes, so all revisions count as equal.
  private void recallHistory() {
    HistoryPressure history = pressure;
    if (history == null) {
      return;
    }
    long nowNanos = System.nanoTime();
    long nowMillis = System.currentTimeMillis();
    try (ReadView view = parts.views().retain()) {
      long first = Math.max(0, view.compactRevision());
      double bytesEach =
          (double) (view.bytesInUse() - view.liveBytes()) / Math.max(1, view.revision() - first);
      view.archive()
          .forEachSample(
              first,
              view.revision(),
              note -> {
                long ageNanos =
                    TimeUnit.MILLISECONDS.toNanos(Math.max(0, nowMillis - note.unixMillis()));
                long laterBytes = (long) ((view.revision() - note.revision()) * bytesEach);
                history.add(
                    new HistoryPressure.Sample(
                        nowNanos - ageNanos, note.revision(), view.obsoleteBytes() - laterBytes));
              });
    }
  }

  private void tickAfter(long millis, WriteAdmission writes, Gauges gauges) {
    Timers.after(
        timer, millis, TimeUnit.MILLISECONDS, () -> reportingFailure(() -> tick(writes, gauges)));
  }

  private void tick(WriteAdmission writes, Gauges gauges) {
    boolean wasQuiet = isQuiet(writes);
    poll(writes);
    gauges.setRoom(budget.isOutOfRoom(), parts.disk().shortage());
    if (wasQuiet) {
      isTicking = false;
    } else {
      tickAfter(WriteScheduler.TICK_MILLIS, writes, gauges);
    }
  }

  private boolean isQuiet(WriteAdmission writes) {
    ReadView stats = parts.views().stats();
    return writes.isIdle()
        && stats.liveBytes() + stats.obsoleteBytes() - lastWrittenBytes < QUIET_BYTES
        && stats.alarms().isEmpty()
        && Math.min(budget.cluster().ampleBytes(), budget.usable().ampleBytes()) > 0;
  }

  private void poll(WriteAdmission writes) {
    try (ReadView view = parts.views().retain()) {
      long nowNanos = System.nanoTime();
      parts.disk().measure(view, raft.cluster().membership(), nowNanos);
      limitsDeletions = budget.deletableBytes(this) < Long.MAX_VALUE;
      Disk disk = budget.usable();
      Shortage shortage = parts.disk().shortage();
      if (shortage != null && shortage != lastShortage) {
        LOG.warn("the member cannot write: {}; {}", shortage.description(), shortage.advice());
      } else if (disk.spareBytes() < 0 && !wasShort) {
        LOG.warn("the disk has only {} of {} bytes free", disk.freeBytes(), disk.totalBytes());
      }
      lastShortage = shortage;
      wasShort = (wasShort ? disk.ampleBytes() : disk.spareBytes()) < 0;
      if (disk.ampleBytes() < 0) {
        parts.freeSpace().run();
      }
      followAlarm(alarm.step(nowNanos, usedBytes(view), budget), view.alarms());
      pace(writes, nowNanos, view, budget.cluster());
    }
  }

  /// The leader ends the alarm of a member that is down, removed or out of room.
  private void followAlarm(SpaceAlarm.Action action, List<Alarm> alarms) {
    isFull = action == SpaceAlarm.Action.RAISE;
    if (isFull && wasShort && !alarms.contains(own) && !raft.isLearner()) {
      changeAlarm(Alarm.Action.ACTIVATE, own, "too few voters have room for new data");
    }
    for (Alarm raised : alarms) {
      boolean isInCharge =
          budget.isWorking(new MemberId(raised.memberId())) ? raised.equals(own) : raft.isLeader();
      if (action == SpaceAlarm.Action.END && raised.type() == own.type() && isInCharge) {
        changeAlarm(Alarm.Action.DEACTIVATE, raised, "space is available again");
      }
    }
  }

  private void changeAlarm(Alarm.Action action, Alarm changed, String cause) {
    boolean isRaisedByHand =
        parts.views().alarms().contains(new Alarm(changed.memberId(), Alarm.Type.NO_SPACE));
    if (!isRaisedByHand) {
      proposeOneAtATime(
          changingAlarm,
          new Command.AlarmRequest(action, changed.memberId(), changed.type()),
          () ->
              LOG.warn(
                  "the alarm NOSPACE {}: {}",
                  action == Alarm.Action.ACTIVATE ? "is raised" : "has ended",
                  cause));
    }
  }

  private HistoryPressure.Relief relieve(long nowNanos, ReadView view, Disk disk) {
    if (pressure == null) {
      return HistoryPressure.Relief.NONE;
    }
    var usage =
        new HistoryPressure.Usage(
            view.revision(),
            view.compactRevision(),
            view.liveBytes(),
            view.bytesInUse() - view.liveBytes(),
            view.obsoleteBytes(),
            parts.disk().storeBytes(),
            disk);
    HistoryPressure.Relief relief = pressure.step(nowNanos, usage, isAlarmed(view));
    // The sizes show the gain of a compaction only when it has finished.
    if (relief.compactTo().isPresent() && view.removedUpTo() >= view.compactRevision()) {
      long revision = relief.compactTo().getAsLong();
      proposeOneAtATime(
          compacting,
          new Command.Compact(revision),
          () -> LOG.info("auto compaction compacted to revision {}", revision));
    }
    return relief;
  }

  /// A proposal that fails is made again by a later poll.
  private void proposeOneAtATime(AtomicBoolean underWay, Command command, Runnable onSuccess) {
    if (underWay.compareAndSet(false, true)) {
      proposer.propose(
          command,
          new PendingCall() {
            @Override
            protected void answered(Answer answer) {
              if (answer instanceof Answer.Applied(Outcome.Success _)) {
                onSuccess.run();
              }
              underWay.set(false);
            }
          });
    }
  }

  private void pace(WriteAdmission writes, long nowNanos, ReadView view, Disk disk) {
    HistoryPressure.Relief relief = relieve(nowNanos, view, disk);
    long written = view.liveBytes() + view.obsoleteBytes();
    long sinceLast = lastWrittenBytes == 0 ? 0 : written - lastWrittenBytes;
    lastWrittenBytes = written;
    double seconds = (nowNanos - lastPollNanos) / 1e9;
    lastPollNanos = nowNanos;
    int members = Math.max(1, raft.cluster().membership().voters().size());
    var allowance =
        new Allowance(
            budget.bytesPerTick(),
            relief.burstBytes() / members,
            relief.bytesPerSecond() * seconds,
            members);
    writes.tick(allowance, sinceLast, isAlarmed(view));
  }

  /// Stops measuring.
  public void close() {
    timer.shutdown();
    try {
      var _ = timer.awaitTermination(CLOSE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
