package io.kvorum.node.runtime.limits;

import io.kvorum.node.core.invariant.Invariant;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.TreeSet;
import java.util.WeakHashMap;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/// A queue that gives each owner an equal share of something: bytes, or time. One owner's items
/// keep their order. Cheap items of other owners overtake costly ones, but not for ever. This is
/// weighted fair queueing (Demers, Keshav and Shenker, 1989). It is not thread-safe.
public final class FairQueue<T> {
  private final ToLongFunction<T> cost;

  /// An idle owner's lane stays, so that it does not look new when it returns.
  private final Map<Object, Lane> lanes = new WeakHashMap<>();

  /// The lanes that have items.
  private final TreeSet<Lane> order =
      new TreeSet<>(
          Comparator.<Lane>comparingLong(lane -> lane.finish)
              .thenComparingLong(lane -> lane.number));

  /// What an owner would have got by now if it had always had items.
  private long share;

  private long numbers;
  private int size;

  private final class Lane {
    final LinkedHashSet<T> items = LinkedHashSet.newLinkedHashSet(1);

    /// What the owner has got before its first item, and after it.
    long start;

    long finish;
    long number;
    long lastSpent;
  }

  /// @param cost an item's cost, as far as it is known beforehand
  public FairQueue(ToLongFunction<T> cost) {
    this.cost = cost;
  }

  /// Adds an item that is not in the queue.
  public void add(Object owner, T item) {
    Lane lane = lanes.computeIfAbsent(owner, _ -> new Lane());
    Invariant.check(lane.items.add(item), "an item is queued once");
    size++;
    if (lane.items.size() == 1) {
      lane.start = Math.max(lane.start, share);
      lineUp(lane);
    }
  }

  private void lineUp(Lane lane) {
    if (!lane.items.isEmpty()) {
      lane.finish = lane.start + cost.applyAsLong(lane.items.getFirst()) + lane.lastSpent;
      lane.number = numbers++;
      order.add(lane);
    }
  }

  /// Returns the item whose turn it is, or null if the queue is empty.
  public @Nullable T peek() {
    return order.isEmpty() ? null : order.first().items.getFirst();
  }

  /// Removes the item whose turn it is, and counts its cost.
  public T remove() {
    int owners = order.size();
    Lane lane = order.removeFirst();
    T item = lane.items.removeFirst();
    size--;
    share += Math.ceilDiv(lane.finish - lane.start, owners);
    lane.start = lane.finish;
    lineUp(lane);
    return item;
  }

  /// Removes an item without counting it.
  public void cancel(Object owner, T item) {
    Lane lane = lanes.get(owner);
    if (lane != null && lane.items.contains(item)) {
      order.remove(lane);
      lane.items.remove(item);
      size--;
      lineUp(lane);
    }
  }

  /// Reports what an owner's item has turned out to cost. Its next ones are taken to cost the same.
  public void spent(Object owner, long amount) {
    Lane lane = lanes.get(owner);
    if (lane != null) {
      if (!lane.items.isEmpty()) {
        order.remove(lane);
      }
      lane.lastSpent = amount;
      lineUp(lane);
    }
  }

  public int size() {
    return size;
  }

  /// The number of one owner's items.
  public int size(Object owner) {
    Lane lane = lanes.get(owner);
    return lane == null ? 0 : lane.items.size();
  }
}
