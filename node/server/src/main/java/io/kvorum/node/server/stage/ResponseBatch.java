package io.kvorum.node.server.stage;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.core.replica.Answers;
import io.kvorum.node.core.replica.Caller;
import io.kvorum.node.core.replica.Replica;
import io.kvorum.node.runtime.port.LoopRounds;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;

/// Collects the answers of one batch and delivers them with one task per event loop. Confined to
/// one stage.
final class ResponseBatch implements Answers {
  /// A loop yields after this many answers, so that it writes them and detects slow clients.
  private static final int CALLS_PER_TURN = 128;

  /// It also yields after this long. Answering a read includes the reading, and Raft may be on the
  /// same loop. [LoopRounds] limits the turns of all batches together.
  private static final long TURN_NANOS = 20_000_000;

  private final BiConsumer<Replica.OwnRequest, Answer> ownAnswers;
  private final List<Group> groups = new ArrayList<>();

  /// @param ownAnswers receives the answers to the replica's own requests
  ResponseBatch(BiConsumer<Replica.OwnRequest, Answer> ownAnswers) {
    this.ownAnswers = ownAnswers;
  }

  /// The calls of one event loop. There are few loops, so a linear search is enough.
  private static final class Group {
    final EventExecutor home;
    List<PendingCall> calls = new ArrayList<>();

    Group(EventExecutor home) {
      this.home = home;
    }
  }

  @Override
  public void answer(Caller caller, Answer answer) {
    switch (caller) {
      case PendingCall call -> {
        call.settle(answer);
        group(call.home()).calls.add(call);
      }
      case Replica.OwnRequest own -> ownAnswers.accept(own, answer);
      default -> throw Invariant.unreachable("a caller is a call or the replica: " + caller);
    }
  }

  private Group group(EventExecutor home) {
    for (Group group : groups) {
      if (group.home.equals(home)) {
        return group;
      }
    }
    var group = new Group(home);
    groups.add(group);
    return group;
  }

  /// Delivers the collected answers.
  void flush() {
    for (Group group : groups) {
      if (!group.calls.isEmpty()) {
        List<PendingCall> calls = group.calls;
        group.calls = new ArrayList<>();
        completeInTurns(group.home, calls);
      }
    }
  }

  private static void completeInTurns(EventExecutor home, List<PendingCall> calls) {
    if (home instanceof EventLoop) {
      home.execute(() ->
          LoopRounds.ofResponses(home).take(ResponseBatch.class, () -> takeTurn(home, calls)));
    } else {
      home.execute(() -> takeTurn(home, calls));
    }
  }

  /// Completes the first calls, even if some of them throw, and leaves the rest to another turn.
  private static void takeTurn(EventExecutor home, List<PendingCall> calls) {
    int most = Math.min(calls.size(), CALLS_PER_TURN);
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
      } while (done < most && !isTurnOver(home, began));
    } finally {
      if (done < calls.size()) {
        completeInTurns(home, calls.subList(done, calls.size()));
      }
    }
    if (first != null) {
      throw first;
    }
  }

  private static boolean isTurnOver(EventExecutor home, long began) {
    return home instanceof EventLoop && System.nanoTime() - began >= TURN_NANOS;
  }
}
