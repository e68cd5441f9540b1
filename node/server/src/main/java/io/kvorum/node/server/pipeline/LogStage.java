package io.kvorum.node.server.pipeline;

import io.kvorum.node.core.log.Log;
import io.kvorum.node.core.raft.Entry;
import io.kvorum.node.core.raft.HardState;
import io.kvorum.node.core.raft.Snapshot;
import io.kvorum.node.core.replica.LogWork;
import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Makes the log durable, on its own thread. All waiting entries become one write and one sync.
public final class LogStage {
  private static final Logger LOG = LoggerFactory.getLogger(LogStage.class);

  /// A sync that takes longer is logged.
  private static final long SLOW_SYNC_NANOS = 1_000_000_000L;

  private final Log log;
  private final Mailbox<LogWork> mailbox = new Mailbox<>(Integer.MAX_VALUE);
  private final LongConsumer onSynced;
  private final Restores restores;
  private final TransferThrottle pace;
  private final MemberEvents events;
  private final StageThread writer;
  private final Gauges gauges = new Gauges();

  /// Confined to the writer thread.
  private HardState lastHardState;

  /// Coordinates the log with the state: the log is reset only after the state is restored.
  public interface Restores {
    /// Completes when the snapshot's state is installed and durable.
    CompletableFuture<?> restored(Snapshot snapshot);

    /// Reports that the log now durably starts after the snapshot.
    void logFollows(Snapshot snapshot);
  }

  /// @param onSynced receives the number of the last durable Ready, once per batch
  public LogStage(
      Log log,
      LongConsumer onSynced,
      Restores restores,
      TransferThrottle pace,
      MemberEvents events,
      Consumer<Throwable> onFailure) {
    this.log = log;
    this.onSynced = onSynced;
    this.restores = restores;
    this.pace = pace;
    this.events = events;
    this.lastHardState = log.recovered().hardState();
    this.writer = new StageThread("log", this::run, onFailure);
  }

  public void start() {
    writer.start();
  }

  public Gauges gauges() {
    return gauges;
  }

  public void accept(LogWork work) {
    if (mailbox.add(work) == Mailbox.Offer.FIRST) {
      writer.wake();
    }
  }

  private boolean run() {
    var batch = new ArrayList<LogWork>();
    mailbox.drain(batch::add);
    if (batch.isEmpty()) {
      return false;
    }
    long lastNumber = 0;
    int entries = 0;
    long bytes = 0;
    for (LogWork work : batch) {
      switch (work) {
        case LogWork.Persist persist -> {
          persist(persist);
          lastNumber = persist.number();
          entries += persist.entries().size();
          bytes += Entry.sizeOf(persist.entries());
        }
        case LogWork.Cut(long index) -> log.compactTo(Math.min(index, log.lastIndex()));
      }
    }
    if (lastNumber > 0) {
      sync(entries, bytes);
      onSynced.accept(lastNumber);
    }
    return true;
  }

  private void persist(LogWork.Persist persist) {
    HardState hardState = persist.hardState();
    Snapshot snapshot = persist.snapshot();
    if (hardState != null) {
      lastHardState = hardState;
    }
    if (snapshot != null) {
      log.sync();
      gauges.synced();
      restores.restored(snapshot).join();
      log.restart(snapshot.position(), lastHardState);
      restores.logFollows(snapshot);
      hardState = null;
    }
    if (!persist.entries().isEmpty() || hardState != null) {
      gauges.writing(Entry.sizeOf(persist.entries()));
      log.append(persist.entries(), hardState);
    }
  }

  private void sync(int entries, long bytes) {
    long start = System.nanoTime();
    log.sync();
    long nanos = System.nanoTime() - start;
    gauges.synced();
    pace.synced(nanos, start + nanos);
    events.logSynced(entries, bytes, nanos);
    if (nanos > SLOW_SYNC_NANOS) {
      LOG.atWarn()
          .addKeyValue("took", nanos / 1_000_000 + "ms")
          .addKeyValue("expected-duration", SLOW_SYNC_NANOS / 1_000_000 + "ms")
          .addKeyValue("entries", entries)
          .log("slow fdatasync");
    }
  }

  /// Stops the thread. The log stays open.
  public void close() {
    writer.close();
  }
}
