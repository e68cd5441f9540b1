package io.kvorum.node.server.api.maintenance;

import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.server.api.UnaryCall;
import io.kvorum.node.server.status.MemberCounters;
import io.kvorum.node.storage.rocksdb.StoreFailure;
import io.kvorum.node.transport.rpc.ApiError;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Rewrites the state's files on request, one run at a time, on its own thread. Requests that
/// arrive during a run share the next one.
public final class Defragmentation {
  private static final Logger LOG = LoggerFactory.getLogger(Defragmentation.class);

  private static final int MAX_WAITING = 1_000;

  private final Runnable defragment;
  private final MemberCounters counters;
  private final List<UnaryCall<?>> waiting = new ArrayList<>();
  private boolean running;

  /// @param defragment blocks until all files are rewritten
  public Defragmentation(Runnable defragment, MemberCounters counters) {
    this.defragment = defragment;
    this.counters = counters;
  }

  /// Answers the call when the next run to start has finished.
  void request(UnaryCall<?> call) {
    synchronized (this) {
      if (waiting.size() < MAX_WAITING) {
        waiting.add(call);
        if (!running) {
          running = true;
          Thread.ofPlatform().name("defragment").daemon().start(this::run);
        }
        return;
      }
    }
    call.fail(ApiError.TOO_MANY_REQUESTS);
  }

  private void run() {
    for (List<UnaryCall<?>> calls = take(); !calls.isEmpty(); calls = take()) {
      Answer answer = defragmented();
      calls.forEach(call -> call.completeWith(answer));
    }
  }

  private synchronized List<UnaryCall<?>> take() {
    List<UnaryCall<?>> calls = List.copyOf(waiting);
    waiting.clear();
    running = !calls.isEmpty();
    return calls;
  }

  /// Runs one defragmentation. The store itself reports a failure, which stops the member unless
  /// the disk is full.
  private Answer defragmented() {
    counters.defragmenting.increment();
    try {
      LOG.info("defragmenting");
      long began = System.nanoTime();
      defragment.run();
      counters.defragmentations.took(System.nanoTime() - began);
      LOG.info("defragmented");
      return new Answer.ReadReady();
    } catch (RuntimeException failure) {
      LOG.warn("defragmentation did not finish", failure);
      return failure instanceof StoreFailure store && store.kind() == StoreFailure.Kind.NO_SPACE
          ? new Answer.Applied(new Outcome.NoSpace())
          : new Answer.Stopped();
    } finally {
      counters.defragmenting.decrement();
    }
  }
}
