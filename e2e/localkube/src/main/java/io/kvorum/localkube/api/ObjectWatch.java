package io.kvorum.localkube.api;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.store.ObjectChange;
import io.kvorum.localkube.store.StoreWatch;
import io.kvorum.localkube.store.VersionedObject;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Turns the store's changes into Kubernetes watch events.
///
/// An object that starts to match the selector is ADDED. One that stops matching is DELETED.
public final class ObjectWatch implements AutoCloseable {

  /// One watch event.
  ///
  /// @param type ADDED, MODIFIED or DELETED
  public record Event(String type, ObjectNode object, long version) {}

  private final StoreWatch watch;
  private final ResourceType type;
  private final Selector selector;
  private final Deque<Event> first = new ArrayDeque<>();
  private long seen;

  ObjectWatch(
      StoreWatch watch,
      ResourceType type,
      Selector selector,
      List<VersionedObject> present,
      long seen) {
    this.watch = watch;
    this.type = type;
    this.selector = selector;
    this.seen = seen;
    present.forEach(each ->
        first.add(new Event("ADDED", Conversion.show(each.object(), type), each.version())));
  }

  /// The next event, or null on timeout.
  public @Nullable Event poll(long timeoutMillis) throws InterruptedException {
    Event initial = first.poll();
    if (initial != null) {
      return initial;
    }
    long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
    while (true) {
      ObjectChange change = watch.poll(end - System.nanoTime(), TimeUnit.NANOSECONDS);
      if (change == null) {
        return null;
      }
      seen = change.version();
      Event event = event(change);
      if (event != null) {
        return event;
      }
    }
  }

  /// The resource version up to which all events were delivered; used for bookmarks.
  public long seen() {
    return seen;
  }

  /// True when events were lost: the client must list again.
  public boolean overrun() {
    return watch.overrun();
  }

  @Override
  public void close() {
    watch.close();
  }

  private @Nullable Event event(ObjectChange change) {
    VersionedObject before = fitting(change.before());
    VersionedObject after = fitting(change.after());
    if (after != null) {
      return new Event(before == null ? "ADDED" : "MODIFIED", show(after), change.version());
    }
    if (before == null) {
      return null;
    }
    ObjectNode last = show(change.after() == null ? before : change.after()).deepCopy();
    Json.with(last, "metadata").put("resourceVersion", Long.toString(change.version()));
    return new Event("DELETED", last, change.version());
  }

  private ObjectNode show(VersionedObject stored) {
    return Conversion.show(stored.object(), type);
  }

  private @Nullable VersionedObject fitting(@Nullable VersionedObject stored) {
    return stored != null && selector.selects(show(stored)) ? stored : null;
  }
}
