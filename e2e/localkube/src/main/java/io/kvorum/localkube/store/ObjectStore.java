package io.kvorum.localkube.store;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.json.Json;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// All objects in memory, ordered by key, with one version counter for all of them.
///
/// A write is appended to the journal before it is visible, and synced before it is acknowledged.
/// Concurrent writers share a sync. Recent changes are kept, so that a watch can resume and a list
/// can be read at an earlier version.
public final class ObjectStore implements AutoCloseable {

  /// The number of changes to keep: a few minutes' worth for a busy operator.
  private static final int MAX_HISTORY = 10_000;

  /// The journal is rewritten when it is this large and mostly outdated.
  private static final long MIN_REWRITE_BYTES = 8L << 20;

  private static final int REWRITE_FACTOR = 4;

  /// Objects at one version.
  public record Listing(long version, List<VersionedObject> items) {}

  private final ReentrantLock lock = new ReentrantLock();
  private final ReentrantLock syncing = new ReentrantLock();
  private final NavigableMap<ObjectKey, VersionedObject> objects = new TreeMap<>();
  private final Deque<ObjectChange> history = new ArrayDeque<>();
  private final List<StoreWatch> watches = new CopyOnWriteArrayList<>();
  private final Journal journal;
  private long liveBytes;

  /// The version of the latest change.
  private long version;

  /// Changes up to this version have been dropped from the history.
  private long forgotten;

  private volatile long synced;

  public ObjectStore(Path file) {
    journal = Journal.open(file, this::replay);
    journal.rewrite(objects.values(), version);
    liveBytes = journal.size();
    forgotten = version;
    synced = version;
  }

  private void replay(ObjectKey key, long at, @Nullable ObjectNode object) {
    if (object == null) {
      objects.remove(key);
    } else {
      objects.put(key, new VersionedObject(key, at, object));
    }
    version = Math.max(version, at);
  }

  public long version() {
    lock.lock();
    try {
      return version;
    } finally {
      lock.unlock();
    }
  }

  public Optional<VersionedObject> get(ObjectKey key) {
    lock.lock();
    try {
      return Optional.ofNullable(objects.get(key));
    } finally {
      lock.unlock();
    }
  }

  /// All objects of a resource in one namespace, or in all namespaces for "".
  public Listing list(String resource, String namespace) {
    lock.lock();
    try {
      return new Listing(version, List.copyOf(range(objects, resource, namespace)));
    } finally {
      lock.unlock();
    }
  }

  /// Like `list`, but at an earlier version. Empty if that version is no longer in the history.
  public Optional<Listing> listAt(String resource, String namespace, long earlier) {
    lock.lock();
    try {
      if (earlier < forgotten) {
        return Optional.empty();
      }
      NavigableMap<ObjectKey, VersionedObject> then = new TreeMap<>();
      range(objects, resource, namespace).forEach(each -> then.put(each.key(), each));
      for (Iterator<ObjectChange> i = history.descendingIterator(); i.hasNext(); ) {
        ObjectChange change = i.next();
        if (change.version() <= earlier) {
          break;
        }
        undo(then, change);
      }
      return Optional.of(new Listing(earlier, List.copyOf(range(then, resource, namespace))));
    } finally {
      lock.unlock();
    }
  }

  private static void undo(NavigableMap<ObjectKey, VersionedObject> objects, ObjectChange change) {
    if (change.before() == null) {
      objects.remove(change.key());
    } else {
      objects.put(change.key(), change.before());
    }
  }

  private static Collection<VersionedObject> range(
      NavigableMap<ObjectKey, VersionedObject> objects, String resource, String namespace) {
    ObjectKey from = new ObjectKey(resource, namespace, "");
    ObjectKey to =
        namespace.isEmpty()
            ? new ObjectKey(resource + "\0", "", "")
            : new ObjectKey(resource, namespace + "\0", "");
    return objects.subMap(from, true, to, false).values();
  }

  /// Adds an object. The store takes ownership of it and sets its resourceVersion.
  public WriteResult create(ObjectKey key, ObjectNode object) {
    return write(key, 0, object);
  }

  /// Replaces an object that still has the expected version.
  public WriteResult replace(ObjectKey key, long expected, ObjectNode object) {
    return write(key, expected, object);
  }

  /// Removes an object that still has the expected version; the outcome holds its last state.
  public WriteResult delete(ObjectKey key, long expected) {
    return write(key, expected, null);
  }

  private WriteResult write(ObjectKey key, long expected, @Nullable ObjectNode object) {
    VersionedObject shown;
    lock.lock();
    try {
      VersionedObject before = objects.get(key);
      if ((before == null ? 0 : before.version()) != expected) {
        return new WriteResult.Stale();
      }
      shown = commit(key, before, object);
    } finally {
      lock.unlock();
    }
    sync(shown.version());
    return new WriteResult.Done(shown);
  }

  private VersionedObject commit(
      ObjectKey key, @Nullable VersionedObject before, @Nullable ObjectNode object) {
    long next = version + 1;
    VersionedObject shown = stamped(key, next, object, before);
    journal.append(key, next, object);
    version = next;
    if (object == null) {
      objects.remove(key);
    } else {
      objects.put(key, shown);
    }
    publish(new ObjectChange(next, before, object == null ? null : shown));
    maybeRewrite();
    return shown;
  }

  /// The state after the write. For a deletion, the last state with the version of the deletion.
  private static VersionedObject stamped(
      ObjectKey key, long next, @Nullable ObjectNode object, @Nullable VersionedObject before) {
    ObjectNode state = object;
    if (state == null) {
      state = before == null ? Json.object() : before.object().deepCopy();
    }
    Json.with(state, "metadata").put("resourceVersion", Long.toString(next));
    return new VersionedObject(key, next, state);
  }

  private void publish(ObjectChange change) {
    history.addLast(change);
    if (history.size() > MAX_HISTORY) {
      forgotten = history.removeFirst().version();
    }
    for (StoreWatch watch : watches) {
      watch.offer(change);
    }
  }

  private void maybeRewrite() {
    if (journal.size() > MIN_REWRITE_BYTES && journal.size() > REWRITE_FACTOR * liveBytes) {
      journal.rewrite(objects.values(), version);
      liveBytes = journal.size();
    }
  }

  /// Group commit: the thread that gets the lock syncs for all waiting threads.
  private void sync(long wanted) {
    if (synced >= wanted) {
      return;
    }
    syncing.lock();
    try {
      if (synced < wanted) {
        long covered = version();
        journal.sync();
        synced = covered;
      }
    } finally {
      syncing.unlock();
    }
  }

  /// Watches the matching keys for changes after a version. Version 0 means from now on. Empty if
  /// the version is no longer in the history.
  public Optional<StoreWatch> watch(Predicate<ObjectKey> filter, long after) {
    lock.lock();
    try {
      if (after != 0 && after < forgotten) {
        return Optional.empty();
      }
      var watch = new StoreWatch(this, filter);
      if (after != 0) {
        for (ObjectChange change : new ArrayList<>(history)) {
          if (change.version() > after) {
            watch.offer(change);
          }
        }
      }
      watches.add(watch);
      return Optional.of(watch);
    } finally {
      lock.unlock();
    }
  }

  void unwatch(StoreWatch watch) {
    watches.remove(watch);
  }

  @Override
  public void close() {
    lock.lock();
    try {
      journal.close();
    } finally {
      lock.unlock();
    }
  }
}
