package io.kvorum.node.server.pipeline;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A bounded queue with many senders and one receiver, which always takes all items.
///
/// Senders push onto a linked stack with one compare-and-set. The receiver takes the whole stack
/// and walks it from the oldest item. Only the sender that finds the stack empty wakes the
/// receiver, so a batch of any size costs one wake-up.
public final class Mailbox<T> {
  private final int capacity;
  private final AtomicReference<@Nullable Node<T>> newest = new AtomicReference<>();
  private final AtomicInteger size = new AtomicInteger();

  public Mailbox(int capacity) {
    this.capacity = capacity;
  }

  /// The result of an offer.
  public enum Offer {
    /// Accepted. The receiver may be asleep, and the sender must wake it.
    FIRST,
    /// Accepted. Another sender wakes the receiver.
    QUEUED,
    /// Rejected.
    FULL
  }

  /// Adds an item unless the mailbox is full.
  public Offer offer(T item) {
    if (size.incrementAndGet() > capacity) {
      size.decrementAndGet();
      return Offer.FULL;
    }
    return push(item);
  }

  /// Adds an item regardless of capacity. The number of such items, for example replies, must be
  /// bounded elsewhere.
  public Offer add(T item) {
    size.incrementAndGet();
    return push(item);
  }

  private Offer push(T item) {
    var node = new Node<>(item);
    @Nullable Node<T> before;
    do {
      before = newest.get();
      node.older = before;
    } while (!newest.compareAndSet(before, node));
    return before == null ? Offer.FIRST : Offer.QUEUED;
  }

  /// Passes all items to the receiver, oldest first, and returns their number.
  public int drain(Consumer<? super T> receiver) {
    var node = reversed(newest.getAndSet(null));
    var taken = 0;
    for (; node != null; node = node.older) {
      taken++;
      receiver.accept(node.item);
    }
    if (taken > 0) {
      size.addAndGet(-taken);
    }
    return taken;
  }

  public boolean isEmpty() {
    return newest.get() == null;
  }

  private static <T> @Nullable Node<T> reversed(@Nullable Node<T> node) {
    @Nullable Node<T> done = null;
    while (node != null) {
      var next = node.older;
      node.older = done;
      done = node;
      node = next;
    }
    return done;
  }

  private static final class Node<T> {
    final T item;
    @Nullable Node<T> older;

    Node(T item) {
      this.item = item;
    }
  }
}
