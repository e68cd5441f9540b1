package io.kvorum.node.server.pipeline;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.core.replica.Answers;
import io.kvorum.node.core.replica.Caller;
import io.kvorum.node.core.replica.Replica;
import io.kvorum.node.transport.limits.Flow;
import io.kvorum.node.transport.port.LoopRounds;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.BiConsumer;

/// Collects the answers of one batch and delivers them with one task per event loop and tenant.
/// Confined to one stage.
final class ResponseBatch implements Answers {
  /// A loop yields after this many answers, so that it writes them and detects slow clients.
  private static final int CALLS_PER_SLICE = 128;

  /// It also yields after this long. Answering a read includes the reading, and Raft may be on the
  /// same loop. [LoopRounds] limits the time slices of all batches together.
  private static final long SLICE_NANOS = LoopRounds.ROUND_NANOS;

  private final BiConsumer<Replica.OwnRequest, Answer> ownAnswers;
  private final LinkedHashMap<Group, List<PendingCall>> groups = new LinkedHashMap<>();

  /// @param ownAnswers receives the answers to the replica's own requests
  ResponseBatch(BiConsumer<Replica.OwnRequest, Answer> ownAnswers) {
    this.ownAnswers = ownAnswers;
  }

  private record Group(EventExecutor eventLoop, Object owner) {}

  @Override
  public void answer(Caller caller, Answer answer) {
    switch (caller) {
      case PendingCall call -> {
        call.settle(answer);
        groups
            .computeIfAbsent(new Group(call.eventLoop(), call.group()), _ -> new ArrayList<>())
            .add(call);
      }
      case Replica.OwnRequest own -> ownAnswers.accept(own, answer);
      default -> throw Invariant.unreachable("a caller is a call or the replica: " + caller);
    }
  }

  /// Delivers the collected answers.
  void flush() {
    while (!groups.isEmpty()) {
      var next = groups.pollFirstEntry();
      completeInSlices(next.getKey().eventLoop(), next.getValue());
    }
  }

  private static void completeInSlices(EventExecutor eventLoop, List<PendingCall> calls) {
    if (eventLoop instanceof EventLoop) {
      eventLoop.execute(() ->
          LoopRounds.ofResponses(eventLoop)
              .take(Flow.of(calls.getFirst().group()), () -> runSlice(eventLoop, calls)));
    } else {
      eventLoop.execute(() -> runSlice(eventLoop, calls));
    }
  }

  /// Completes the first calls, even if some of them throw, and leaves the rest to another time
  /// slice.
  private static void runSlice(EventExecutor eventLoop, List<PendingCall> calls) {
    int most = Math.min(calls.size(), CALLS_PER_SLICE);
    long began = System.nanoTime();
    int done = 0;
    RuntimeException first = null;
    try {
      do {
        try {
          calls.get(done++).complete();
        } catch (RuntimeException failure) {
          first = first == null ? failure : first;
        }
      } while (done < most && !isSliceOver(eventLoop, began));
    } finally {
      if (done < calls.size()) {
        completeInSlices(eventLoop, calls.subList(done, calls.size()));
      }
    }
    if (first != null) {
      throw first;
    }
  }

  private static boolean isSliceOver(EventExecutor eventLoop, long began) {
    return eventLoop instanceof EventLoop && System.nanoTime() - began >= SLICE_NANOS;
  }
}
