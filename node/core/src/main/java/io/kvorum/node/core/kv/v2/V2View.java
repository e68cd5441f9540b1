package io.kvorum.node.core.kv.v2;

import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.ResponseBudget;
import io.kvorum.node.core.kv.model.V2Event;
import io.kvorum.node.core.kv.model.V2Node;
import io.kvorum.node.core.kv.model.V2Rejection;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.Rows;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The API v2 tree in one read view. It is valid while that view is retained.
public final class V2View {

  private final KvStore.Reader reader;
  private final V2Rows.V2Reader rows;

  V2View(KvStore.Reader reader) {
    this.reader = reader;
    rows = V2Rows.of(reader);
  }

  /// The index of the last change; 0 before the first.
  public long index() {
    return V2Rows.index(rows);
  }

  /// Reads a node with its children or all its descendants: `V2Done`, `V2Rejected` or
  /// `ResponseTooLarge`. A node whose name starts with "_" is returned only when requested by name.
  ///
  /// @param now in nanoseconds since 1970
  public Outcome get(String path, boolean recursive, long now, ResponseBudget room) {
    return switch (V2Lookup.find(rows, path)) {
      case V2Lookup.Found.Nothing(V2Rejection reason, String where) ->
          new Outcome.V2Rejected(V2Event.Action.GET, reason, where, index());
      case V2Lookup.Found.Node(V2Entry entry) -> {
        V2Node shown = entry.shown(path, now);
        V2Node node =
            entry.directory() ? new V2Subtree(rows, recursive, now, room).maybeRead(shown) : shown;
        yield node == null
            ? new Outcome.ResponseTooLarge()
            : new Outcome.V2Done(
                0, index(), new V2Event(V2Event.Action.GET, node, null, true), List.of());
      }
    };
  }

  public V2Walk walk() {
    return new V2Walk(reader, index());
  }

  /// Whether the root has a child, even a hidden one.
  public boolean hasKeys() {
    try (KvStore.Cursor nodes =
        reader.cursor(KvStore.Space.V2, V2Rows.nodes(), Rows.prefixEnd(V2Rows.nodes()))) {
      return nodes.next();
    }
  }

  /// The oldest index from which on all events are kept; 0 before the first change. A restored tree
  /// has none up to the index of its backup.
  public long oldestEvent() {
    long index = index();
    if (index == 0) {
      return 0;
    }
    byte[] from = V2Rows.eventKey(Math.max(1, index - V2Rows.HISTORY + 1));
    try (KvStore.Cursor events = reader.cursor(KvStore.Space.V2, from, V2Rows.eventsTo())) {
      return events.next() ? V2Rows.eventIndex(events.key()) : index + 1;
    }
  }

  /// Returns the first retained event at or after `from` that matches, or null.
  public @Nullable V2Event firstEvent(long from, Predicate<V2Event> wanted) {
    var found = new ArrayList<V2Event>(1);
    rows.scan(
        V2Rows.eventKey(from),
        V2Rows.eventsTo(),
        (_, row) -> {
          V2Event event = V2Rows.event(row);
          if (wanted.test(event)) {
            found.add(event);
          }
          return found.isEmpty();
        });
    return found.isEmpty() ? null : found.getFirst();
  }

  /// When the next node expires, in nanoseconds since 1970.
  public OptionalLong nextExpiration() {
    var first = new ArrayList<Long>(1);
    rows.scan(
        V2Rows.expirationsFrom(),
        V2Rows.expirationsTo(),
        (key, _) -> {
          first.add(V2Rows.expiration(key));
          return false;
        });
    return first.isEmpty() ? OptionalLong.empty() : OptionalLong.of(first.getFirst());
  }
}
