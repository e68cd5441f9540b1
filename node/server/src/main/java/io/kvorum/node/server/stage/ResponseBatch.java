package io.kvorum.node.server.stage;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.core.replica.Answers;
import io.kvorum.node.core.replica.Caller;
import io.kvorum.node.core.replica.Replica;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/// Collects the answers of one batch and delivers them with one task per event loop. Confined to
/// one stage.
final class ResponseBatch implements Answers {
  /// A loop yields after this many answers, so that it writes them and detects slow clients.
  private static final int CALLS_PER_TURN = 128;

  /// After this long, a loop also polls its sockets and runs its timers. Answering a read includes
  /// the reading, and Raft may be on the same loop.
  static final long MAX_BUSY_NANOS = 20_000_000;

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
        group.home.execute(() -> completeInTurns(group.home, calls, System.nanoTime()));
      }
    }
  }

  private static void completeInTurns(EventExecutor home, List<PendingCall> calls, long busySince) {
    int now = Math.min(calls.size(), CALLS_PER_TURN);
    try {
      completeAll(calls.subList(0, now));
    } finally {
      if (now < calls.size()) {
        goOnLater(home, calls.subList(now, calls.size()), busySince);
      }
    }
  }

  private static void goOnLater(EventExecutor home, List<PendingCall> rest, long busySince) {
    if (home instanceof EventLoop && System.nanoTime() - busySince >= MAX_BUSY_NANOS) {
      // A scheduled task runs after the loop's I/O. A plain task would run before it.
      var _ =
          home.schedule(
              () -> completeInTurns(home, rest, System.nanoTime()), 0, TimeUnit.NANOSECONDS);
    } else {
      home.execute(() -> completeInTurns(home, rest, busySince));
    }
  }

  /// Completes all calls, even if some of them throw.
  private static void completeAll(List<PendingCall> calls) {
    RuntimeException first = null;
    for (PendingCall call : calls) {
      try {
        call.complete();
      } catch (RuntimeException failure) {
        first = first == null ? failure : first;
      }
    }
    if (first != null) {
      throw first;
    }
  }
}
