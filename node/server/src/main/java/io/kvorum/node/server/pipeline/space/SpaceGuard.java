package io.kvorum.node.server.pipeline.space;

import io.kvorum.node.config.NodeConfig;
import io.kvorum.node.config.Retention;
import io.kvorum.node.core.kv.model.Alarm;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.Quota;
import io.kvorum.node.core.kv.model.V2Command;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.net.background.Timers;
import io.kvorum.node.server.api.WriteAdmission;
import io.kvorum.node.server.pipeline.LatestView;
import io.kvorum.node.server.pipeline.PendingCall;
import io.kvorum.node.server.pipeline.Proposer;
import io.kvorum.node.server.pipeline.scheduling.Allowance;
import io.kvorum.node.server.pipeline.scheduling.WriteScheduler;
import io.kvorum.node.server.status.RaftStatus;
import io.kvorum.node.storage.disk.DiskSpace;
import io.kvorum.node.transport.rpc.ApiError;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Measures the store and its disk on a thread of its own, and does what [HistoryPressure] and
/// [SpaceAlarm] decide. Every member does so, because their disks may differ.
public final class SpaceGuard implements WriteAdmission.Space {
  private static final Logger LOG = LoggerFactory.getLogger(SpaceGuard.class);
  private static final long CLOSE_TIMEOUT_MILLIS = 5_000;
  private static final long DEFAULT_QUOTA_BYTES = 2L << 30;

  /// A write reaches the disk several times: in the log, as a value, as history and in RocksDB
  /// compactions.
  private static final int WRITE_AMPLIFICATION = 4;

  /// A fetched snapshot is on the disk beside the old state for about this long.
  private static final long INSTALLATION_NANOS = TimeUnit.SECONDS.toNanos(10);

  /// An idle member measures only once in this many ticks.
  private static final int TICKS_PER_IDLE_POLL = 20;

  private final RaftStatus raft;
  private final Proposer proposer;
  private final Parts parts;
  private final long quotaBytes;
  private final Alarm own;
  private final SpaceAlarm alarm;
  private final @Nullable HistoryPressure pressure;
  private final AtomicBoolean changingAlarm = new AtomicBoolean();
  private final AtomicBoolean compacting = new AtomicBoolean();
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().name("space").daemon().factory());

  /// Confined to the timer's thread.
  private long lastWrittenBytes;

  private long lastAppliedIndex;
  private long idleTicks;
  private long lastPollNanos = System.nanoTime();
  private long lastFetchNanos = System.nanoTime() - INSTALLATION_NANOS;

  /// The parts that the guard works with.
  ///
  /// @param isFetching whether the member fetches a snapshot
  /// @param freeSpace gives up what the member keeps for others, as far as the disk needs it
  public record Parts(
      LatestView views,
      MemberDisk disk,
      BooleanSupplier isFetching,
      Runnable freeSpace,
      Consumer<Throwable> onFailure) {}

  public SpaceGuard(RaftStatus raft, Proposer proposer, NodeConfig.Limits limits, Parts parts) {
    this.raft = raft;
    this.proposer = proposer;
    this.parts = parts;
    quotaBytes = quotaBytesOf(limits);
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
  public void start(WriteAdmission writes) {
    Runnable poll = () -> reportingFailure(() -> tick(writes));
    Timers.after(timer, 0, TimeUnit.MILLISECONDS, () -> reportingFailure(this::recallHistory));
    Timers.after(timer, 0, TimeUnit.MILLISECONDS, poll);
    Timers.every(timer, WriteScheduler.TICK_MILLIS, TimeUnit.MILLISECONDS, poll);
  }

  @Override
  public @Nullable ApiError rejection(Command command) {
    if (command instanceof V2Command change && !hasSpaceFor(change)) {
      return ApiError.NO_SPACE;
    }
    return parts.disk().hasRoomForDeletions(command)
        ? rejection(Quota.cost(command))
        : ApiError.DELETION_TOO_LARGE;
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
      changeAlarm(Alarm.Action.ACTIVATE, "the store has reached its quota");
      return ApiError.NO_SPACE;
    }
    return null;
  }

  /// The quota does not count the v2 tree, but the tree must not fill the disk. Files keep
  /// overwritten rows for a while, so they may use twice the quota.
  private boolean hasSpaceFor(V2Command command) {
    return command instanceof V2Command.Delete
        || command instanceof V2Command.CompareAndDelete
        || (!parts.disk().isFull() && parts.disk().storeBytes() / 2 <= quotaBytes);
  }

  /// Whether a NOSPACE is raised for a real lack of space. That of a person hides this member's
  /// own.
  private boolean isAlarmed(ReadView view) {
    for (Alarm raised : view.alarms()) {
      if (raised.type() == own.type()
          || (raised.type() == Alarm.Type.NO_SPACE && parts.disk().isFull())) {
        return true;
      }
    }
    return false;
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

  /// The scheduler counts time in ticks, so none is skipped before it has forgotten all writers.
  private void tick(WriteAdmission writes) {
    long appliedIndex = parts.views().stats().appliedIndex();
    DiskSpace disk = parts.disk().latest();
    boolean isIdle =
        appliedIndex == lastAppliedIndex
            && writes.isIdle()
            && !parts.isFetching().getAsBoolean()
            && disk.spareBytes() > disk.marginBytes();
    lastAppliedIndex = appliedIndex;
    idleTicks = isIdle ? idleTicks + 1 : 0;
    if (idleTicks <= WriteScheduler.SHARED_TICKS || idleTicks % TICKS_PER_IDLE_POLL == 0) {
      poll(writes);
    } else {
      lastPollNanos = System.nanoTime();
    }
  }

  private void poll(WriteAdmission writes) {
    try (ReadView view = parts.views().retain()) {
      long nowNanos = System.nanoTime();
      MemberDisk.Measurement disk = parts.disk().measure(view.liveKeyBytes());
      if (parts.isFetching().getAsBoolean()) {
        lastFetchNanos = nowNanos;
      }
      if (nowNanos - lastFetchNanos >= INSTALLATION_NANOS) {
        parts.disk().maybeGrowReserve(parts.disk().storeBytes());
        followAlarm(nowNanos, view, disk);
      }
      if (disk.usable().spareBytes() < disk.usable().marginBytes() / 2) {
        parts.freeSpace().run();
      }
      pace(writes, nowNanos, view, disk.usable());
    }
  }

  /// A learner does not stop the cluster's writes for its own disk, because nobody depends on it.
  private void followAlarm(long nowNanos, ReadView view, MemberDisk.Measurement disk) {
    boolean isRaised = view.alarms().contains(own);
    boolean isWanted = alarm.step(nowNanos, isRaised, usedBytes(view), disk);
    if (isRaised && !isWanted) {
      changeAlarm(Alarm.Action.DEACTIVATE, "space is available again");
    } else if (isWanted && !isRaised && !raft.isLearner()) {
      changeAlarm(
          Alarm.Action.ACTIVATE,
          "the disk has only %d of %d bytes free for new data"
              .formatted(disk.usable().freeBytes(), disk.usable().totalBytes()));
    }
  }

  private void changeAlarm(Alarm.Action action, String cause) {
    boolean isRaisedByHand =
        parts.views().alarms().contains(new Alarm(own.memberId(), Alarm.Type.NO_SPACE));
    if (!isRaisedByHand) {
      proposeOneAtATime(
          changingAlarm,
          new Command.AlarmRequest(action, own.memberId(), own.type()),
          () ->
              LOG.warn(
                  "the alarm NOSPACE {}: {}",
                  action == Alarm.Action.ACTIVATE ? "is raised" : "has ended",
                  cause));
    }
  }

  private HistoryPressure.Relief relieve(long nowNanos, ReadView view, DiskSpace disk) {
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

  private void pace(WriteAdmission writes, long nowNanos, ReadView view, DiskSpace disk) {
    HistoryPressure.Relief relief = relieve(nowNanos, view, disk);
    long written = view.liveBytes() + view.obsoleteBytes();
    long sinceLast = lastWrittenBytes == 0 ? 0 : written - lastWrittenBytes;
    lastWrittenBytes = written;
    double seconds = (nowNanos - lastPollNanos) / 1e9;
    lastPollNanos = nowNanos;
    int members = Math.max(1, raft.cluster().membership().voters().size());
    var allowance =
        new Allowance(
            // Writes wait only below the margin, where the alarm ends their wait.
            Math.ceilDiv(disk.spareBytes() + 1, WRITE_AMPLIFICATION * members),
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
