package io.kvorum.node.server.pipeline;

import io.kvorum.node.core.disk.Shortage;
import io.kvorum.node.core.health.Readings;
import io.kvorum.node.transport.port.LoopRounds;
import io.kvorum.node.transport.port.TimeSlices;
import org.jspecify.annotations.Nullable;

/// Measures what a member's health is assessed by. The log stage times its own syncs, so a busy
/// Raft loop does not add to them. The Raft loop reads the gauges, so it sees a sync that hangs.
public final class Gauges {
  /// A member that catches up writes larger batches than its peers. The time that they would take
  /// at this speed does not count.
  private static final long BYTES_PER_MILLI = 50_000;

  private static final long START_NANOS = System.nanoTime();

  private long cpuNanos;
  private boolean writing;
  private long beganMillis;
  private long batchBytes;
  private boolean outOfRoom;
  private @Nullable Shortage shortage;
  private long lastSyncMillis;

  static long nowMillis() {
    return (System.nanoTime() - START_NANOS) / 1_000_000;
  }

  /// The log stage begins a batch, or adds to it.
  synchronized void writing(long bytes) {
    if (!writing) {
      writing = true;
      beganMillis = nowMillis();
      batchBytes = 0;
    }
    batchBytes += bytes;
  }

  /// The batch is durable. A sync without a batch has not touched the disk.
  synchronized void synced() {
    if (writing) {
      lastSyncMillis = runningMillis();
      writing = false;
    }
  }

  private long runningMillis() {
    return writing ? Math.max(0, nowMillis() - beganMillis - batchBytes / BYTES_PER_MILLI) : 0;
  }

  /// Sets whether the member has stopped writing, because its disk is full, and what it lacks.
  public synchronized void setRoom(boolean isOut, @Nullable Shortage lacking) {
    outOfRoom = isOut;
    shortage = lacking;
  }

  /// The readings for a tick that was due at this time.
  synchronized Readings read(long dueMillis, @Nullable String applyObstacle) {
    long now = nowMillis();
    long lateMillis = Math.max(0, now - dueMillis);
    long before = cpuNanos;
    cpuNanos = LoopRounds.threadCpuNanos();
    long inputMillis = TimeSlices.takeLongestWaitNanos() / 1_000_000;
    // A flood makes input wait too, but keeps the loop on the CPU.
    boolean lacksCpu = 2 * (cpuNanos - before) < lateMillis * 1_000_000;
    return new Readings(
        now,
        lateMillis,
        Math.max(lastSyncMillis, runningMillis()),
        lacksCpu ? inputMillis : 0,
        outOfRoom,
        shortage,
        applyObstacle);
  }
}
