package io.kvorum.node.sim;

import io.kvorum.node.core.log.Log;
import io.kvorum.node.core.raft.Entry;
import io.kvorum.node.core.raft.HardState;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.Snapshot;
import io.kvorum.node.core.replica.LogWork;
import java.util.ArrayDeque;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// The log stage. After a delay it makes all waiting tasks durable with one write and one sync.
final class SimulatedLogStage {
  private static final long NONE = 0;

  private final SimulatedProcess process;
  private final Log log;
  private final RandomGenerator random;
  private final ArrayDeque<LogWork> waiting = new ArrayDeque<>();
  private HardState lastHardState;
  private boolean busy;
  private long busySince;
  private long syncs;
  private long lastSyncMillis;

  /// The term in which this member was elected, until its log is checked for leader completeness.
  private long completeInTerm = NONE;

  /// The highest Ready that is written and not reported.
  private long writtenNumber = NONE;

  private long reportedNumber = NONE;

  SimulatedLogStage(SimulatedProcess process, Log log, HardState hardState) {
    this.process = process;
    this.log = log;
    this.random = process.machine.random;
    this.lastHardState = hardState;
    process.machine.committedDurably(hardState.commit());
  }

  Log log() {
    return log;
  }

  long syncs() {
    return syncs;
  }

  long syncMillis() {
    return Math.max(lastSyncMillis, busy ? process.simulation.schedule.now() - busySince : 0);
  }

  void accept(LogWork work) {
    boolean early =
        process.simulation.bug == PlantedBug.ACKNOWLEDGES_BEFORE_SYNC && waiting.isEmpty();
    if (early && work instanceof LogWork.Persist persist && persist.snapshot() == null) {
      persist(persist);
      report(persist.number());
    } else {
      waiting.add(work);
    }
    if (work instanceof LogWork.Persist persist
        && process.simulation.bug == PlantedBug.ACKNOWLEDGES_UNCOMMITTED
        && process.isLeader()) {
      process.simulation.clients.acknowledgeEarly(persist.entries());
    }
    beginIfIdle();
  }

  private void beginIfIdle() {
    if (!busy && (!waiting.isEmpty() || writtenNumber != NONE)) {
      busy = true;
      busySince = process.simulation.schedule.now();
      long delay =
          process.machine.stalledFor() + random.nextInt(1, process.simulation.maxSyncDelay() + 1);
      process.later(delay + process.machine.syncDelay, this::perform);
    }
  }

  /// Runs all waiting tasks. At a snapshot, it pauses until the apply stage has restored it.
  private void perform() {
    while (!waiting.isEmpty()) {
      if (awaitsRestore(waiting.getFirst())) {
        log.sync();
        return;
      }
      switch (waiting.removeFirst()) {
        case LogWork.Persist persist -> persist(persist);
        case LogWork.Cut(long index) -> log.compactTo(Math.min(index, log.lastIndex()));
      }
    }
    if (writtenNumber != NONE) {
      log.sync();
      process.machine.committedDurably(Math.min(lastHardState.commit(), log.lastIndex()));
      report(writtenNumber);
      writtenNumber = NONE;
      checkCompleteness();
    }
    syncs++;
    lastSyncMillis = process.simulation.schedule.now() - busySince;
    busy = false;
  }

  private void report(long number) {
    if (number > reportedNumber) {
      reportedNumber = number;
      process.later(random.nextInt(3), () -> process.post(replica -> replica.synced(number)));
    }
  }

  private boolean awaitsRestore(LogWork next) {
    boolean volatileSnapshot = process.simulation.bug == PlantedBug.LEAVES_SNAPSHOT_VOLATILE;
    return next instanceof LogWork.Persist persist
        && persist.snapshot() != null
        && !volatileSnapshot
        && !process.state().isRestored(persist.snapshot());
  }

  /// The apply stage has restored a snapshot.
  void restored() {
    if (busy && !waiting.isEmpty() && !awaitsRestore(waiting.getFirst())) {
      process.later(random.nextInt(1, process.simulation.maxSyncDelay() + 1), this::perform);
    }
  }

  private void persist(LogWork.Persist persist) {
    HardState hardState = persist.hardState();
    Snapshot snapshot = persist.snapshot();
    if (hardState != null && process.simulation.bug == PlantedBug.FORGETS_VOTE) {
      hardState = new HardState(hardState.term(), MemberId.NONE, hardState.commit());
    }
    if (hardState != null) {
      lastHardState = hardState;
    }
    if (snapshot != null) {
      log.sync();
      log.restart(snapshot.position(), lastHardState);
      process.machine.logFollows(snapshot.position());
      hardState = null;
    }
    append(persist, hardState);
    writtenNumber = persist.number();
  }

  private void append(LogWork.Persist persist, @Nullable HardState hardState) {
    if (!persist.entries().isEmpty()) {
      Entry first = persist.entries().getFirst();
      long before = log.term(first.index() - 1);
      process.simulation.oracle.appended(persist.entries(), before);
    }
    if (!persist.entries().isEmpty() || hardState != null) {
      log.append(persist.entries(), hardState);
    }
  }

  /// Checks leader completeness once the log holds the entries that this member was elected with.
  void checkCompleteIn(long term) {
    completeInTerm = term;
  }

  private void checkCompleteness() {
    if (completeInTerm != NONE && waiting.isEmpty()) {
      if (process.isLeader() && process.status().leadership().term() == completeInTerm) {
        process.simulation.oracle.elected(process.machine.id, completeInTerm, log);
      }
      completeInTerm = NONE;
    }
  }
}
