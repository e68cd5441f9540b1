package io.kvorum.node.server.pipeline;

import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.apply.ResponseBudgets;
import io.kvorum.node.core.kv.model.Bytes;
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
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Applies committed entries. All waiting entries become one write to the store.
///
/// The Raft loop applies a small batch itself, if the stage's thread is idle and nothing needs the
/// disk. That saves two wake-ups. All other work goes to the thread. Only the loop hands work over,
/// so the two never apply at the same time.
///
/// After the write, in this order, it publishes the view, reports membership changes to Raft and
/// lease changes to the lessor, answers the callers, and passes the events to observers. So a
/// caller can read what it wrote, and the member acts on a change before anyone hears that it is
/// done.
public final class ApplyStage {
  private static final Logger LOG = LoggerFactory.getLogger(ApplyStage.class);

  private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

  /// The maximum entries in one write to the store. More would delay later entries.
  private static final int MAX_BATCH_ENTRIES = 8_192;

  /// Entries further ahead are read for when they are committed, or the cache might lose their
  /// rows.
  private static final int MAX_EXPECTED_ENTRIES = 1_024;

  /// The maximum bytes in one write, unless a single work item is larger.
  private static final long MAX_BATCH_BYTES = 8 << 20;

  /// Progress is reported after this many bytes. Raft limits the unapplied bytes, and needs a
  /// report before this stage runs out of work.
  private static final long REPORT_AFTER_BYTES = 1 << 20;

  /// Reading the CPU clock is a system call, so the Raft loop times one batch in this many.
  private static final int BATCHES_PER_SAMPLE = 17;

  private final Mailbox<ApplyWork> mailbox = new Mailbox<>(Integer.MAX_VALUE);
  private final Wiring wiring;
  private final ResponseBatch answers;
  private final StageThread thread;
  private final Map<Snapshot, CompletableFuture<Void>> restores = new ConcurrentHashMap<>();
  private final Mailbox<Runnable> refreshes = new Mailbox<>(Integer.MAX_VALUE);

  /// Confined to the Raft loop.
  private final List<ApplyWork> accepted = new ArrayList<>();

  /// The pieces of work that the thread has got and not finished.
  private final AtomicInteger handedOver = new AtomicInteger();

  /// The thread's work whose callers wait. Whoever removes a piece answers them.
  private final Set<ApplyWork> unanswered =
      Collections.synchronizedSet(Collections.newSetFromMap(new IdentityHashMap<>()));

  /// Belongs to the thread while it has work, and otherwise to the Raft loop.
  private final EntryApplier applier;

  private final Consumer<Throwable> onFailure;
  private volatile ReadAheadThreads readAhead;
  private long bytesSinceReport;
  private long threadCpuNanos;
  private long batchesAtOnce;

  private volatile boolean isRestoring;
  private volatile long appliedIndex;
  private volatile Cluster cluster;

  /// The stage's dependencies.
  ///
  /// @param leases notified before callers are answered
  /// @param observers notified after callers are answered
  public record Wiring(
      RaftStage raftStage,
      LatestView views,
      Restoring restoring,
      StateObserver leases,
      List<StateObserver> observers,
      MemberEvents events,
      LongAdder cpuNanos) {}

  /// Replaces the state by a fetched snapshot. Blocks.
  @FunctionalInterface
  public interface Restoring {
    Restored restore(Snapshot snapshot);
  }

  /// The state machine over the restored state.
  public record Restored(KvStateMachine kv, Cluster cluster) {}

  public ApplyStage(
      KvStateMachine kv, Cluster cluster, Wiring wiring, Consumer<Throwable> onFailure) {
    this.wiring = wiring;
    this.applier = new EntryApplier(kv, cluster);
    this.appliedIndex = kv.appliedIndex();
    this.cluster = cluster;
    this.answers = newResponseBatch();
    this.thread = new StageThread("apply", this::run, onFailure);
    kv.readPreviousOf(this::wantsPrevious);
    this.onFailure = onFailure;
    readAhead = new ReadAheadThreads(kv.readAhead(), onFailure);
  }

  private ResponseBatch newResponseBatch() {
    return new ResponseBatch(
        (own, answer) -> wiring.raftStage().post(replica -> replica.ownAnswer(own, answer)));
  }

  private boolean wantsPrevious(Bytes key) {
    for (StateObserver observer : wiring.observers()) {
      if (observer.wantsPrevious(key)) {
        return true;
      }
    }
    return false;
  }

  public void start() {
    thread.start();
  }

  /// Reads ahead for entries that are on their way into the log. Called on the Raft loop.
  public void expect(List<Entry> entries) {
    if (!entries.isEmpty() && entries.getFirst().index() - appliedIndex <= MAX_EXPECTED_ENTRIES) {
      readAhead.add(entries, appliedIndex);
    }
  }

  /// Queues work until the next [#flush]. Called on the Raft loop.
  public void accept(ApplyWork work) {
    if (work instanceof ApplyWork.Restore(Snapshot snapshot)) {
      restores.put(snapshot, new CompletableFuture<>());
    }
    if (work instanceof ApplyWork.Entries(List<Entry> entries, _)) {
      readAhead.add(entries, entries.getFirst().index() - 1);
    }
    accepted.add(work);
  }

  /// Performs the queued work or hands it to the thread. Called on the Raft loop.
  public void flush() {
    for (ApplyWork work : accepted) {
      if (handedOver.get() > 0 || !maybePerformAtOnce(work)) {
        handedOver.incrementAndGet();
        unanswered.add(work);
        if (mailbox.add(work) == Mailbox.Offer.FIRST) {
          thread.wake();
        }
      }
    }
    accepted.clear();
  }

  /// Times out the callers that wait for the thread. Their entries are still applied.
  public void timeOutAll() {
    ResponseBatch timeouts = newResponseBatch();
    for (ApplyWork work : unanswered.toArray(ApplyWork[]::new)) {
      List<? extends @Nullable Caller> callers =
          switch (work) {
            case ApplyWork.Entries entries -> entries.callers();
            case ApplyWork.Reads reads -> reads.callers();
            case ApplyWork.Restore _ -> List.of();
          };
      if (unanswered.remove(work)) {
        callers.stream()
            .filter(Objects::nonNull)
            .forEach(caller -> timeouts.answer(caller, new Answer.TimedOut(Answer.Cause.UNKNOWN)));
      }
    }
    timeouts.flush();
  }

  private boolean maybePerformAtOnce(ApplyWork work) {
    return switch (work) {
      case ApplyWork.Entries entries -> {
        long start = System.nanoTime();
        boolean isSample = batchesAtOnce++ % BATCHES_PER_SAMPLE == 0;
        long cpuBefore = isSample ? THREADS.getCurrentThreadCpuTime() : 0;
        EntryApplier.Batch batch = applier.maybeApplyAtOnce(entries.entries(), budgetsOf(entries));
        if (batch != null) {
          announce(entries, batch, start);
        }
        if (isSample) {
          wiring
              .cpuNanos()
              .add(
                  Math.min(batchesAtOnce, BATCHES_PER_SAMPLE)
                      * (THREADS.getCurrentThreadCpuTime() - cpuBefore));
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

  /// Completes when the snapshot's state is installed. Called once per snapshot.
  public CompletableFuture<?> restored(Snapshot snapshot) {
    CompletableFuture<Void> pending = restores.get(snapshot);
    return pending == null ? CompletableFuture.completedFuture(null) : pending;
  }

  /// Publishes a new view although nothing was applied, because a compaction has changed the store.
  public void refresh(Runnable done) {
    wiring
        .raftStage()
        .loop()
        .execute(() -> {
          handedOver.incrementAndGet();
          refreshes.add(done);
          thread.wake();
        });
  }

  /// The members as of the last batch.
  public Cluster cluster() {
    return cluster;
  }

  public long appliedIndex() {
    return appliedIndex;
  }

  /// The stage's thread, while it has entries to apply. A snapshot's installation does not count:
  /// it waits for other threads, for as long as its size demands.
  public Optional<Thread> busyThread() {
    return handedOver.get() > 0 && !isRestoring ? Optional.of(thread.thread()) : Optional.empty();
  }

  private boolean run() {
    var works = new ArrayList<ApplyWork>();
    mailbox.drain(works::add);
    int refreshed =
        refreshes.drain(done -> {
          wiring.views().publish(applier.view());
          done.run();
        });
    for (int done = 0; done < works.size(); ) {
      done = perform(works, done);
    }
    long cpuNanos = THREADS.getCurrentThreadCpuTime();
    wiring.cpuNanos().add(cpuNanos - threadCpuNanos);
    threadCpuNanos = cpuNanos;
    // A failure skips this line, so the loop applies nothing after it.
    handedOver.addAndGet(-works.size() - refreshed);
    return works.size() + refreshed > 0;
  }

  /// Performs the work at an index, batched with following work where possible. Returns the next
  /// index.
  private int perform(List<ApplyWork> works, int from) {
    return switch (works.get(from)) {
      case ApplyWork.Entries first -> {
        int until = endOfBatch(works, from);
        List<ApplyWork> parts = works.subList(from, until);
        ApplyWork.Entries all = parts.size() == 1 ? first : merged(parts);
        long start = System.nanoTime();
        EntryApplier.Batch batch = applier.apply(all.entries(), budgetsOf(all));
        announce(new ApplyWork.Entries(all.entries(), takeCallers(parts)), batch, start);
        yield until;
      }
      case ApplyWork.Reads reads -> {
        if (unanswered.remove(reads)) {
          release(reads);
        }
        yield from + 1;
      }
      case ApplyWork.Restore(Snapshot snapshot) -> {
        unanswered.remove(works.get(from));
        isRestoring = true;
        restore(snapshot);
        isRestoring = false;
        yield from + 1;
      }
    };
  }

  private static int endOfBatch(List<ApplyWork> works, int from) {
    int entries = 0;
    long bytes = 0;
    int until = from;
    while (until < works.size() && works.get(until) instanceof ApplyWork.Entries next) {
      entries += next.entries().size();
      bytes += Entry.sizeOf(next.entries());
      if (until > from && (entries > MAX_BATCH_ENTRIES || bytes > MAX_BATCH_BYTES)) {
        break;
      }
      until++;
    }
    return until;
  }

  private static ApplyWork.Entries merged(List<ApplyWork> works) {
    var entries = new ArrayList<Entry>();
    var callers = new ArrayList<@Nullable Caller>();
    for (ApplyWork work : works) {
      if (work instanceof ApplyWork.Entries part) {
        entries.addAll(part.entries());
        callers.addAll(part.callers());
      }
    }
    return new ApplyWork.Entries(entries, callers);
  }

  private static ResponseBudgets budgetsOf(ApplyWork.Entries work) {
    return position ->
        work.callers().get(position) instanceof PendingCall call ? call.beginResponse() : null;
  }

  private List<@Nullable Caller> takeCallers(List<ApplyWork> works) {
    var callers = new ArrayList<@Nullable Caller>();
    for (ApplyWork work : works) {
      if (work instanceof ApplyWork.Entries part) {
        boolean waiting = unanswered.remove(part);
        part.callers().forEach(caller -> callers.add(waiting ? caller : null));
      }
    }
    return callers;
  }

  private void release(ApplyWork.Reads reads) {
    reads.callers().forEach(caller -> answers.answer(caller, new Answer.ReadReady()));
    answers.flush();
  }

  private void announce(ApplyWork.Entries work, EntryApplier.Batch batch, long start) {
    ReadView view = batch.applied().view();
    wiring.views().publish(view);
    reportApplied(work.entries(), batch.report());
    wiring.leases().applied(batch.applied());
    for (int i = 0; i < work.callers().size(); i++) {
      Caller caller = work.callers().get(i);
      Answer answer = batch.answers().get(i);
      if (caller instanceof PendingCall call) {
        call.stored(
            batch.applied().writes().storedBytes(i), batch.applied().writes().copiedBytes(i));
        if (answer instanceof Answer.Applied(Outcome.ResponseOmitted _)) {
          call.responseOmitted();
        }
      }
      if (caller != null) {
        answers.answer(caller, answer);
      }
      if (answer instanceof Answer.Applied(Outcome.Unreadable(String reason))) {
        LOG.warn(
            "log entry {} cannot be decoded, so every member skips it: {}",
            work.entries().get(i).index(),
            reason);
      }
    }
    answers.flush();
    for (StateObserver observer : wiring.observers()) {
      observer.applied(batch.applied());
    }
    wiring.events().batchApplied(work.entries().size(), System.nanoTime() - start);
  }

  private void reportApplied(List<Entry> entries, @Nullable AppliedReport report) {
    if (report != null) {
      cluster = report.cluster();
      wiring.raftStage().post(replica -> replica.applied(report));
    }
    appliedIndex = entries.getLast().index();
    bytesSinceReport += Entry.sizeOf(entries);
    if (bytesSinceReport >= REPORT_AFTER_BYTES) {
      bytesSinceReport = 0;
      wiring.raftStage().post(_ -> {});
    }
  }

  private void restore(Snapshot snapshot) {
    Restored restored = wiring.restoring().restore(snapshot);
    restored.kv().readPreviousOf(this::wantsPrevious);
    readAhead = new ReadAheadThreads(restored.kv().readAhead(), onFailure);
    ReadView view = restored.kv().view();
    AppliedReport report = applier.restored(restored.kv(), restored.cluster(), view.featureLevel());
    cluster = report.cluster();
    wiring.views().publishRestored(view);
    wiring.raftStage().post(replica -> replica.applied(report));
    appliedIndex = report.index();
    wiring.leases().restored(view);
    CompletableFuture<Void> waiting = restores.remove(snapshot);
    if (waiting != null) {
      waiting.complete(null);
    }
    for (StateObserver observer : wiring.observers()) {
      observer.restored(view);
    }
  }

  /// Stops the thread once the queued work is applied.
  public void close() {
    thread.close();
  }
}
