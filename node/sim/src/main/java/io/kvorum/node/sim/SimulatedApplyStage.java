package io.kvorum.node.sim;

import io.kvorum.node.core.fakes.MemoryStore;
import io.kvorum.node.core.kv.apply.Compaction;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.apply.ResponseBudgets;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.raft.Entry;
import io.kvorum.node.core.raft.Snapshot;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.core.replica.AppliedReport;
import io.kvorum.node.core.replica.ApplyWork;
import io.kvorum.node.core.replica.Caller;
import io.kvorum.node.core.replica.Cluster;
import io.kvorum.node.core.replica.EntryApplier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// The apply stage. After a delay it applies several tasks at once, publishes the view, reports to
/// the replica, answers callers and notifies watchers. With shortcuts, Raft's own run does that
/// while the stage is idle.
final class SimulatedApplyStage {
  private static final int MAX_CHANGES_OF_A_COMPACTION_STEP = 3;

  private final SimulatedProcess process;
  private final RandomGenerator random;
  private final EntryApplier applier;
  private final ArrayDeque<ApplyWork> waiting = new ArrayDeque<>();
  private final ArrayDeque<ApplyWork> accepted = new ArrayDeque<>();
  private final List<Snapshot> restoring = new ArrayList<>();
  private KvStateMachine kv;
  private ReadView view;
  private Cluster cluster;
  private long appliedIndex;
  private boolean busy;
  private boolean compacting;

  SimulatedApplyStage(SimulatedProcess process, KvStateMachine kv, Cluster cluster) {
    this.process = process;
    this.random = process.machine.random;
    this.kv = kv;
    this.cluster = cluster;
    this.applier = new EntryApplier(kv, cluster);
    this.appliedIndex = kv.appliedIndex();
    this.view = kv.view();
  }

  long appliedTerm() {
    return kv.appliedTerm();
  }

  long appliedIndex() {
    return appliedIndex;
  }

  long persistedIndex() {
    return kv.persistedIndex();
  }

  Cluster cluster() {
    return cluster;
  }

  /// The state as readers see it; valid until the next batch.
  ReadView view() {
    return view;
  }

  void accept(ApplyWork work) {
    if (work instanceof ApplyWork.Restore(Snapshot snapshot)) {
      restoring.add(snapshot);
    }
    if (work instanceof ApplyWork.Reads reads
        && process.simulation.bug == PlantedBug.READS_BEFORE_APPLIED) {
      release(reads);
      return;
    }
    if (process.simulation.plan.shortcuts()) {
      accepted.add(work);
    } else {
      handOver(work);
    }
  }

  /// Ends a run of Raft.
  void flush() {
    boolean overtakes = process.simulation.bug == PlantedBug.OVERTAKES_APPLY_THREAD;
    while (!accepted.isEmpty()) {
      ApplyWork work = accepted.removeFirst();
      if ((busy && !overtakes) || !maybePerformAtOnce(work)) {
        handOver(work);
      }
    }
  }

  private boolean maybePerformAtOnce(ApplyWork work) {
    return switch (work) {
      case ApplyWork.Entries entries -> {
        EntryApplier.Batch batch =
            applier.maybeApplyAtOnce(entries.entries(), ResponseBudgets.NONE);
        if (batch != null) {
          publishAtOnce(batch.applied().view());
          announce(entries, batch);
        }
        yield batch != null;
      }
      case ApplyWork.Reads reads -> {
        release(reads);
        yield true;
      }
      case ApplyWork.Restore _ -> false;
    };
  }

  private void publishAtOnce(ReadView next) {
    if (process.simulation.bug != PlantedBug.ANSWERS_BEFORE_PUBLISHING) {
      publish(next);
      return;
    }
    process.later(
        Simulation.TICK,
        () -> {
          if (next.appliedIndex() > view.appliedIndex()) {
            publish(next);
          }
        });
  }

  private void release(ApplyWork.Reads reads) {
    reads.callers().forEach(caller -> process.answer(caller, new Answer.ReadReady()));
  }

  private void handOver(ApplyWork work) {
    waiting.add(work);
    beginIfIdle();
  }

  boolean isRestored(Snapshot snapshot) {
    return !restoring.contains(snapshot);
  }

  private void beginIfIdle() {
    if (!busy && !waiting.isEmpty()) {
      busy = true;
      long stall =
          Math.max(0, process.machine.applyStalledUntil - process.simulation.schedule.now());
      process.later(
          stall + random.nextInt(1, process.simulation.maxApplyDelay() + 1), this::perform);
    }
  }

  private void perform() {
    busy = false;
    int pieces = random.nextInt(1, 5);
    for (int i = 0; i < pieces && !waiting.isEmpty(); i++) {
      switch (waiting.removeFirst()) {
        case ApplyWork.Entries first -> apply(mergeQueuedEntries(first));
        case ApplyWork.Reads reads -> release(reads);
        case ApplyWork.Restore(Snapshot snapshot) -> restore(snapshot);
      }
    }
    beginIfIdle();
  }

  private ApplyWork.Entries mergeQueuedEntries(ApplyWork.Entries first) {
    var entries = new ArrayList<>(first.entries());
    var callers = new ArrayList<@Nullable Caller>(first.callers());
    while (waiting.peekFirst() instanceof ApplyWork.Entries next && random.nextBoolean()) {
      waiting.removeFirst();
      entries.addAll(next.entries());
      callers.addAll(next.callers());
    }
    return new ApplyWork.Entries(entries, callers);
  }

  private void apply(ApplyWork.Entries work) {
    EntryApplier.Batch batch = applier.apply(work.entries());
    publish(batch.applied().view());
    announce(work, batch);
  }

  private void announce(ApplyWork.Entries work, EntryApplier.Batch batch) {
    Cluster before = cluster;
    process.simulation.timeline.add(process.machine.id, "applies", work.entries());
    long term = process.status().leadership().term();
    process.simulation.oracle.applied(work.entries(), batch, before, term);
    for (int i = 0; i < work.entries().size(); i++) {
      process.simulation.leases.applied(work.entries().get(i), batch.answers().get(i));
    }
    process.lessor().applied(batch.applied(), process.nanos());
    process.simulation.oracle.checkState(process.machine.id, view, false);
    reportApplied(work.entries(), batch.report());
    for (int i = 0; i < work.callers().size(); i++) {
      Caller caller = work.callers().get(i);
      if (caller != null) {
        process.answer(caller, batch.answers().get(i));
      }
    }
    process
        .simulation
        .watchers()
        .forEach(
            watcher -> watcher.applied(process, batch.applied().events(), batch.applied().view()));
    if (batch.applied().outcomes().stream()
        .anyMatch(outcome ->
            outcome instanceof Outcome.Compacted || outcome instanceof Outcome.HoldsChanged)) {
      scheduleCompaction();
    }
  }

  private void publish(ReadView next) {
    view.close();
    view = next;
  }

  private void reportApplied(List<Entry> entries, @Nullable AppliedReport report) {
    if (report != null) {
      cluster = report.cluster();
      AppliedReport told = told(report);
      process.post(replica -> replica.applied(told));
    }
    appliedIndex = entries.getLast().index();
    process.post(_ -> {});
  }

  private AppliedReport told(AppliedReport report) {
    return process.simulation.bug == PlantedBug.FOLLOWERS_SKIP_MEMBERSHIP && !process.isLeader()
        ? new AppliedReport(report.index(), List.of(), report.cluster(), report.featureLevel())
        : report;
  }

  private void restore(Snapshot snapshot) {
    MemoryStore content = process.takeFetched(snapshot);
    process.simulation.timeline.add(process.machine.id, "restores", snapshot);
    process.machine.install(content, snapshot.position());
    kv = process.machine.open(content);
    compacting = false;
    cluster = SimulatedProcess.cluster(kv);
    publish(kv.view());
    process.lessor().restored(view, process.nanos());
    process.simulation.oracle.checkState(process.machine.id, view, true);
    AppliedReport report = applier.restored(kv, cluster, view.featureLevel());
    process.post(replica -> replica.applied(report));
    appliedIndex = report.index();
    restoring.remove(snapshot);
    process.logStage().restored();
    process.simulation.watchers().forEach(watcher -> watcher.restored(process, view));
    scheduleCompaction();
  }

  private void scheduleCompaction() {
    if (!compacting) {
      compacting = true;
      KvStateMachine of = kv;
      process.later(random.nextInt(1, 100), () -> compact(of));
    }
  }

  private void compact(KvStateMachine of) {
    if (of != kv) {
      return;
    }
    compacting = false;
    if (new Compaction(process.machine.store()).step(MAX_CHANGES_OF_A_COMPACTION_STEP)) {
      scheduleCompaction();
    }
  }
}
