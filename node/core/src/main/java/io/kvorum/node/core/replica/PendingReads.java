package io.kvorum.node.core.replica;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/// Pending linearizable reads. A read first waits for a ReadIndex round, then for the round's
/// result, then for its index to be committed on this member.
///
/// Reads that arrive in one tick share a deadline. Reads that are waiting when a round starts share
/// the round.
final class PendingReads {
  /// More concurrent rounds cost messages; fewer make a reader wait for the previous round.
  private static final int MAX_IN_FLIGHT = 2;

  private final ArrayDeque<Batch> waiting = new ArrayDeque<>();
  private final TreeMap<Long, List<Batch>> inFlight = new TreeMap<>();
  private final ArrayDeque<Confirmed> confirmed = new ArrayDeque<>();
  private int readers;

  /// Readers of one tick.
  private record Batch(long deadline, List<Caller> callers) {}

  private record Confirmed(long index, List<Batch> batches) {}

  void add(Caller caller, long deadline) {
    Batch last = waiting.peekLast();
    if (last == null || last.deadline != deadline) {
      last = new Batch(deadline, new ArrayList<>());
      waiting.addLast(last);
    }
    last.callers.add(caller);
    readers++;
  }

  /// The number of pending readers in all phases.
  int size() {
    return readers;
  }

  boolean wantsRound() {
    return !waiting.isEmpty() && inFlight.size() < MAX_IN_FLIGHT;
  }

  /// Starts a round for all waiting readers.
  void start(long contextId) {
    inFlight.put(contextId, new ArrayList<>(waiting));
    waiting.clear();
  }

  /// The round was dropped. Its readers return to the front of the queue.
  void dropped(long contextId) {
    List<Batch> batches = inFlight.remove(contextId);
    if (batches != null) {
      batches.reversed().forEach(waiting::addFirst);
    }
  }

  /// The round's readers may read once this index is applied. Later rounds have higher indexes.
  void confirmed(long contextId, long index) {
    List<Batch> batches = inFlight.remove(contextId);
    if (batches != null) {
      confirmed.addLast(new Confirmed(index, batches));
    }
  }

  /// Removes and returns the readers whose index is at or below this one.
  List<Caller> takeUpTo(long index) {
    if (confirmed.isEmpty() || confirmed.getFirst().index > index) {
      return List.of();
    }
    var callers = new ArrayList<Caller>();
    while (!confirmed.isEmpty() && confirmed.getFirst().index <= index) {
      confirmed.removeFirst().batches.forEach(batch -> callers.addAll(batch.callers));
    }
    readers -= callers.size();
    return Collections.unmodifiableList(callers);
  }

  /// Removes and returns the readers whose deadline has passed.
  List<Caller> takeExpired(long tick) {
    if (readers == 0) {
      return List.of();
    }
    var callers = new ArrayList<Caller>();
    Consumer<Iterable<Batch>> sweep =
        batches -> {
          for (Batch batch : batches) {
            if (batch.deadline <= tick) {
              callers.addAll(batch.callers);
              batch.callers.clear();
            }
          }
        };
    sweep.accept(waiting);
    for (Map.Entry<Long, List<Batch>> round : inFlight.entrySet()) {
      sweep.accept(round.getValue());
    }
    confirmed.forEach(done -> sweep.accept(done.batches));
    waiting.removeIf(batch -> batch.callers.isEmpty());
    readers -= callers.size();
    return Collections.unmodifiableList(callers);
  }
}
