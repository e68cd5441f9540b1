package io.kvorum.node.transport.limits;

import io.kvorum.node.core.invariant.Invariant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.TreeSet;
import java.util.WeakHashMap;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/// A queue that shares out bytes or time: equally among owners, and each owner's part equally among
/// its connections. The items of one [Flow] keep their order. Cheap items of others overtake costly
/// ones, but not for ever. This is weighted fair queueing (Demers, Keshav and Shenker, 1989) on two
/// levels. It is not thread-safe.
public final class FairQueue<T> {
  private final ToLongFunction<T> cost;

  /// The items by owner and connection. Each item holds its flow, which keeps the weak keys alive.
  private final Level<Level<SequencedMap<T, Flow>>> owners = new Level<>();

  private static final class Lane<C> implements Comparable<Lane<C>> {
    final C content;

    /// Virtual time: the cost that the lane has been served before its first item, and after it.
    long start;

    long finish;
    long number;
    long lastSpent;
    int size;

    Lane(C content) {
      this.content = content;
    }

    @Override
    public int compareTo(Lane<C> other) {
      return finish == other.finish
          ? Long.compare(number, other.number)
          : Long.compare(finish, other.finish);
    }
  }

  /// Lanes that take turns.
  private static final class Level<C> {
    /// An idle lane stays, so that it does not look new when it returns.
    final Map<Object, Lane<C>> lanes = new WeakHashMap<>(2);

    /// The lanes that have items.
    final TreeSet<Lane<C>> order = new TreeSet<>();

    /// The virtual time: the cost that an always busy lane would have been served by now.
    long due;

    long numbers;
    int size;

    C first() {
      return order.first().content;
    }

    void chargeFirst() {
      Lane<C> lane = order.first();
      long part = Math.ceilDiv(lane.finish - lane.start, order.size());
      due = Math.max(due, Math.min(due + part, lane.finish));
      lane.start = lane.finish;
    }

    void lineUp(Lane<C> lane, int added, long firstCost) {
      if (lane.size == 0) {
        // Idle time pays for the last item, which may only have met a pause of the process.
        lane.start = Math.max(lane.start, due - lane.lastSpent);
      } else {
        order.remove(lane);
      }
      size += added;
      lane.size += added;
      if (lane.size > 0) {
        lane.finish = lane.start + firstCost + lane.lastSpent;
        lane.number = added > 0 && lane.size > 1 ? lane.number : numbers++;
        order.add(lane);
      }
    }
  }

  /// @param cost an item's cost, as far as it is known beforehand
  public FairQueue(ToLongFunction<T> cost) {
    this.cost = cost;
  }

  /// Adds an item that is not in the queue.
  public void add(Flow flow, T item) {
    Invariant.check(lane(flow).content.put(item, flow) == null, "an item is queued once");
    lineUp(flow, 1);
  }

  /// Returns the item whose turn it is, or null if the queue is empty.
  public @Nullable T peek() {
    return size() == 0 ? null : owners.first().first().firstEntry().getKey();
  }

  /// Removes the item whose turn it is, and counts its cost.
  public T remove() {
    owners.chargeFirst();
    owners.first().chargeFirst();
    Map.Entry<T, Flow> first = owners.first().first().pollFirstEntry();
    lineUp(first.getValue(), -1);
    return first.getKey();
  }

  /// Removes an item without counting it, and returns whether it was queued.
  public boolean cancel(Flow flow, T item) {
    boolean wasQueued = lane(flow).content.remove(item) != null;
    if (wasQueued) {
      lineUp(flow, -1);
    }
    return wasQueued;
  }

  /// Reports the real cost of a flow's last item. It becomes the estimate for the next ones.
  public void spent(Flow flow, long amount) {
    owner(flow).lastSpent = amount;
    lane(flow).lastSpent = amount;
    lineUp(flow, 0);
  }

  public int size() {
    return owners.size;
  }

  private Lane<Level<SequencedMap<T, Flow>>> owner(Flow flow) {
    return owners.lanes.computeIfAbsent(flow.owner(), _ -> new Lane<>(new Level<>()));
  }

  private Lane<SequencedMap<T, Flow>> lane(Flow flow) {
    return owner(flow)
        .content
        .lanes
        .computeIfAbsent(flow.connection(), _ -> new Lane<>(LinkedHashMap.newLinkedHashMap(1)));
  }

  private void lineUp(Flow flow, int added) {
    var owner = owner(flow);
    var lane = lane(flow);
    owner.content.lineUp(lane, added, lane.content.isEmpty() ? 0 : firstCost(lane.content));
    owners.lineUp(owner, added, owner.content.size == 0 ? 0 : firstCost(owner.content.first()));
  }

  private long firstCost(SequencedMap<T, Flow> items) {
    return cost.applyAsLong(items.firstEntry().getKey());
  }
}
