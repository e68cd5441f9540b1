package io.kvorum.node.server.watch;

import io.kvorum.node.core.kv.model.Event;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.server.api.ClientIdentity;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// One watch on one stream. It is guarded by the hub's lock.
///
/// Invariant: the stream has received every wanted event below `next`, and none from `next` on.
final class Watcher {
  private final WatchStream stream;
  private final long id;
  private final Options options;
  private final ClientIdentity owner;
  private long next;
  private Place place = Place.STALLED;
  private long lastSentNanos;
  private @Nullable WideRevision wide;

  /// The options of a watch.
  ///
  /// @param noPuts leaves out puts
  /// @param noDeletes leaves out deletes
  /// @param previous wants previous versions with the events
  /// @param progress wants periodic progress notifications while idle
  /// @param fragment large responses may come in pieces
  record Options(
      KeyRange range,
      boolean noPuts,
      boolean noDeletes,
      boolean previous,
      boolean progress,
      boolean fragment) {
    /// The memory of a watcher beyond its keys, including its entries in the stream and the index.
    private static final long OVERHEAD_BYTES = 512;

    long bytes() {
      return OVERHEAD_BYTES
          + range.start().length()
          + (range.end() == null ? 0 : range.end().length());
    }

    boolean wants(Event event) {
      return switch (event.kind()) {
        case PUT -> !noPuts;
        case DELETE -> !noDeletes;
      };
    }
  }

  Watcher(
      WatchStream stream,
      long id,
      Options options,
      ClientIdentity owner,
      long next,
      long nowNanos) {
    this.stream = stream;
    this.id = id;
    this.options = options;
    this.owner = owner;
    this.next = next;
    this.lastSentNanos = nowNanos;
  }

  WatchStream stream() {
    return stream;
  }

  long id() {
    return id;
  }

  Options options() {
    return options;
  }

  KeyRange range() {
    return options.range();
  }

  /// The caller that created the watch.
  ClientIdentity owner() {
    return owner;
  }

  long next() {
    return next;
  }

  /// Never moves back: an event is delivered once.
  void advanceTo(long revision) {
    next = Math.max(next, revision);
  }

  /// Where the watcher gets its next events.
  enum Place {
    /// From each batch as it is applied.
    SYNCED,
    /// From [RecentEvents].
    NEAR,
    /// From the store, by the next read.
    BEHIND,
    /// From the store, in parts: its next revision is too large for one page.
    WIDE,
    /// From the store, by the running read.
    READING,
    /// Nowhere for now, because its stream is full.
    STALLED,
    /// It was cancelled, or its stream is gone.
    ENDED
  }

  /// Its progress through a wide revision, or null if it is not in one.
  @Nullable WideRevision wide() {
    return wide;
  }

  void setWide(@Nullable WideRevision revision) {
    wide = revision;
  }

  Place place() {
    return place;
  }

  boolean isSynced() {
    return place == Place.SYNCED;
  }

  /// Whether a page of events is on its way to it.
  boolean isCatchingUp() {
    return place != Place.SYNCED && place != Place.STALLED;
  }

  void moveTo(Place now) {
    place = now;
  }

  long lastSentNanos() {
    return lastSentNanos;
  }

  void sent(long nowNanos) {
    lastSentNanos = nowNanos;
  }

  /// Returns those events of its range that it lacks and does not filter out.
  ///
  /// @param events ordered by revision
  List<SharedEvent> wantedOf(List<SharedEvent> events) {
    int from = firstLacking(events);
    List<SharedEvent> lacking = from == 0 ? events : events.subList(from, events.size());
    return options.noPuts() || options.noDeletes()
        ? lacking.stream().filter(shared -> options.wants(shared.event())).toList()
        : lacking;
  }

  /// Finds the index of the first event from `next` on, by bisection.
  private int firstLacking(List<SharedEvent> events) {
    int low = 0;
    int high = events.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (events.get(middle).event().revision() < next) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }
}
