package io.kvorum.node.server.api.watch;

import io.kvorum.node.core.invariant.Invariant;
import java.util.AbstractCollection;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Watchers in order of arrival. They hold the links themselves, so an entry takes no memory, and a
/// watcher is in at most one list. During an iteration, the current watcher may be removed.
final class WatcherList extends AbstractCollection<Watcher> {
  /// The links form a ring.
  private @Nullable Watcher first;

  private int size;

  @Override
  public boolean add(Watcher watcher) {
    Invariant.check(watcher.after == watcher, "a watcher is in one list", size);
    if (first == null) {
      first = watcher;
    } else {
      link(first.before, watcher);
      link(watcher, first);
    }
    size++;
    return true;
  }

  /// @param listed must be in this list
  @Override
  public boolean remove(Object listed) {
    var watcher = (Watcher) listed;
    size--;
    if (first == watcher) {
      first = size == 0 ? null : watcher.after;
    }
    link(watcher.before, watcher.after);
    link(watcher, watcher);
    return true;
  }

  private static void link(Watcher before, Watcher after) {
    before.after = after;
    after.before = before;
  }

  @Override
  public int size() {
    return size;
  }

  Stream<Watcher> lastToFirst() {
    return first == null
        ? Stream.empty()
        : Stream.iterate(first.before, watcher -> watcher.before).limit(size);
  }

  @Override
  public Iterator<Watcher> iterator() {
    return new Iterator<>() {
      private @Nullable Watcher next = first;
      private int left = size;

      @Override
      public boolean hasNext() {
        return left > 0;
      }

      @Override
      public Watcher next() {
        if (left-- <= 0) {
          throw new NoSuchElementException();
        }
        Watcher current = Objects.requireNonNull(next);
        next = current.after;
        return current;
      }
    };
  }
}
