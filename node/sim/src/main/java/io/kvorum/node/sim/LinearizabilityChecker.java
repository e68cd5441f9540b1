package io.kvorum.node.sim;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Checks that the operations on one key are linearizable, with the algorithm of Wing and Gong and
/// Lowe's memoization.
///
/// Invocations and responses are listed by time. The search picks any operation invoked before the
/// first remaining response and tries it next. It cannot pass a response, because that operation
/// must have taken effect by then. An operation with an unknown outcome has no response, so it may
/// be picked at any time or never.
///
/// The check uses only responses. The black-box suite uses the store's revisions instead, which
/// takes linear time but trusts their order.
final class LinearizabilityChecker {
  /// The search gives up after this many states. A run's histories need a few thousand.
  private static final int MAX_TRIALS = 60_000;

  /// The result of a search.
  enum Result {
    EXPLAINED,
    UNEXPLAINED,
    /// The search was given up.
    UNDECIDED
  }

  /// An invocation or a response, in a list ordered by time.
  private static final class Event {
    final ClientOperation operation;
    final int number;
    @Nullable Event end;
    @Nullable Event previous;
    @Nullable Event next;

    Event(ClientOperation operation, int number) {
      this.operation = operation;
      this.number = number;
    }

    void unlink() {
      if (previous != null) {
        previous.next = next;
      }
      if (next != null) {
        next.previous = previous;
      }
    }

    void relink() {
      if (previous != null) {
        previous.next = this;
      }
      if (next != null) {
        next.previous = this;
      }
    }
  }

  private record Tried(BitSet taken, long value) {}

  private record Taken(Event begin, long valueBefore) {}

  private final Event head;
  private final BitSet taken = new BitSet();
  private final Set<Tried> tried = new HashSet<>();
  private final ArrayDeque<Taken> path = new ArrayDeque<>();
  private int openEnds;
  private long value = ClientOperation.NOTHING;

  private LinearizabilityChecker(List<ClientOperation> operations) {
    head = new Event(new ClientOperation(0, new ClientOperation.Request.Get(), 0), -1);
    record Timed(long moment, Event event) {}
    var events = new ArrayList<Timed>();
    for (int i = 0; i < operations.size(); i++) {
      ClientOperation operation = operations.get(i);
      var begin = new Event(operation, i);
      events.add(new Timed(operation.invoked, begin));
      if (operation.returned() != ClientOperation.NEVER) {
        begin.end = new Event(operation, i);
        events.add(new Timed(operation.returned(), begin.end));
        openEnds++;
      }
    }
    events.sort(Comparator.comparingLong(Timed::moment));
    Event last = head;
    for (Timed timed : events) {
      timed.event.previous = last;
      last.next = timed.event;
      last = timed.event;
    }
  }

  /// Checks all operations on one key.
  static Result of(List<ClientOperation> operations) {
    return new LinearizabilityChecker(relevant(operations)).search();
  }

  /// Drops rejected operations, unanswered reads, and writes with an unknown outcome whose value
  /// nobody saw. If a valid order includes such a write, there is also one without it.
  private static List<ClientOperation> relevant(List<ClientOperation> operations) {
    var seen = new HashSet<Long>();
    for (ClientOperation operation : operations) {
      if (operation.result() instanceof ClientOperation.Result.Seen(long shown)) {
        seen.add(shown);
      }
      if (operation.request instanceof ClientOperation.Request.CompareAndSet(long expected, _)) {
        seen.add(expected);
      }
    }
    return operations.stream().filter(operation -> isRelevant(operation, seen)).toList();
  }

  private static boolean isRelevant(ClientOperation operation, Set<Long> seen) {
    return switch (operation.result()) {
      case ClientOperation.Result.Done _, ClientOperation.Result.Seen _ -> true;
      case ClientOperation.Result.Rejected _ -> false;
      case ClientOperation.Result.Unknown _ ->
          switch (operation.request) {
            case ClientOperation.Request.Get _ -> false;
            case ClientOperation.Request.Put(long written) -> seen.contains(written);
            case ClientOperation.Request.CompareAndSet(_, long written) -> seen.contains(written);
          };
    };
  }

  private Result search() {
    Event at = head.next;
    while (openEnds > 0) {
      if (tried.size() > MAX_TRIALS) {
        return Result.UNDECIDED;
      }
      if (at != null && !isEnd(at)) {
        at = mayTake(at) ? head.next : at.next;
      } else if (path.isEmpty()) {
        return Result.UNEXPLAINED;
      } else {
        at = giveBack();
      }
    }
    return Result.EXPLAINED;
  }

  private static boolean isEnd(Event event) {
    return event.end == null && event.operation.returned() != ClientOperation.NEVER;
  }

  /// Linearizes an operation next, if the value allows it and that state was not tried before.
  private boolean mayTake(Event begin) {
    OptionalLong after = after(begin.operation);
    if (after.isEmpty()) {
      return false;
    }
    taken.set(begin.number);
    if (!tried.add(new Tried((BitSet) taken.clone(), after.getAsLong()))) {
      taken.clear(begin.number);
      return false;
    }
    path.push(new Taken(begin, value));
    value = after.getAsLong();
    begin.unlink();
    if (begin.end != null) {
      begin.end.unlink();
      openEnds--;
    }
    return true;
  }

  private @Nullable Event giveBack() {
    Taken last = path.pop();
    value = last.valueBefore;
    taken.clear(last.begin.number);
    if (last.begin.end != null) {
      last.begin.end.relink();
      openEnds++;
    }
    last.begin.relink();
    return last.begin.next;
  }

  /// The value after the operation; empty if it cannot come next.
  private OptionalLong after(ClientOperation operation) {
    return switch (operation.request) {
      case ClientOperation.Request.Put(long written) -> OptionalLong.of(written);
      case ClientOperation.Request.Get _ ->
          operation.result().equals(new ClientOperation.Result.Seen(value))
              ? OptionalLong.of(value)
              : OptionalLong.empty();
      case ClientOperation.Request.CompareAndSet(long expected, long written) ->
          swapped(operation.result(), expected, written);
    };
  }

  private OptionalLong swapped(ClientOperation.Result result, long expected, long written) {
    boolean swaps =
        switch (result) {
          case ClientOperation.Result.Done _, ClientOperation.Result.Unknown _ -> true;
          case ClientOperation.Result.Seen _, ClientOperation.Result.Rejected _ -> false;
        };
    if (swaps) {
      return value == expected ? OptionalLong.of(written) : OptionalLong.empty();
    }
    boolean showsValue = result.equals(new ClientOperation.Result.Seen(value)) && value != expected;
    return showsValue ? OptionalLong.of(value) : OptionalLong.empty();
  }
}
