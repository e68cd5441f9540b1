package io.kvorum.node.server.api.watch;

import io.kvorum.node.core.kv.model.EventQuery;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/// The events of the latest batches, for watchers that are only a little behind. They are held only
/// while a watcher may need them: a permanent ring buffer would outlive the young generation and
/// fill the old one with garbage.
final class RecentEvents {
  /// Enough for several reads under a full load of small writes. Beyond it, the store is read.
  private static final int MAX_EVENTS = 16_384;

  private static final long MAX_BYTES = 16 << 20;

  /// The memory of a batch apart from its events.
  static final long BATCH_BYTES = 256;

  private final ArrayDeque<Batch> batches = new ArrayDeque<>();
  private final long maxBytes;
  private int events;
  private long bytes;

  /// The revision before the first event held. Invariant: every event above it, up to the hub's
  /// revision, is held.
  private long floor;

  /// The revision of the last batch with an event that lacks its previous version.
  private long lastIncomplete;

  /// The events of one applied batch.
  ///
  /// @param revision the revision after the batch
  private record Batch(List<SharedEvent> events, long revision, long bytes) {}

  /// The events of some consecutive batches.
  ///
  /// @param nextRevision the first revision after them
  record Page(List<SharedEvent> events, long nextRevision) {}

  /// @param memoryBytes the memory for all watchers, of which the events take a quarter at most
  RecentEvents(long revision, long memoryBytes) {
    this.maxBytes = Math.min(MAX_BYTES, memoryBytes / 4);
    this.floor = revision;
  }

  /// Adds the events of a batch that ends at a revision.
  void add(List<SharedEvent> added, long revision) {
    long addedBytes = BATCH_BYTES;
    for (SharedEvent event : added) {
      addedBytes += event.heldBytes();
      if (event.event().lacksPrevious()) {
        lastIncomplete = revision;
      }
    }
    batches.addLast(new Batch(added, revision, addedBytes));
    events += added.size();
    bytes += addedBytes;
    while (events > MAX_EVENTS || bytes > maxBytes) {
      dropOldest();
    }
  }

  /// Drops the batches that end before a revision.
  void dropBefore(long revision) {
    while (!batches.isEmpty() && batches.getFirst().revision() < revision) {
      dropOldest();
    }
  }

  /// Drops batches until no event lacks its previous version. The store has those.
  void dropIncomplete() {
    dropBefore(lastIncomplete + 1);
  }

  private void dropOldest() {
    Batch oldest = batches.removeFirst();
    events -= oldest.events().size();
    bytes -= oldest.bytes();
    floor = oldest.revision();
  }

  /// Forgets everything up to a revision that the state jumped to.
  void restart(long revision) {
    batches.clear();
    events = 0;
    bytes = 0;
    floor = revision;
  }

  int size() {
    return events;
  }

  /// Whether every event from the revision on is here.
  boolean reachesBackTo(long revision) {
    return revision > floor;
  }

  /// Returns about as many events as a page of the store, from the batch that holds a revision.
  Page pageFrom(long revision) {
    EventQuery.Bounds bounds = EventQuery.Bounds.DEFAULT;
    var found = new ArrayList<SharedEvent>();
    long foundBytes = 0;
    long next = revision;
    for (Batch batch : batches) {
      if (found.size() >= bounds.maxEvents() || foundBytes >= bounds.maxBytes()) {
        break;
      }
      if (batch.revision() >= revision) {
        found.addAll(batch.events());
        foundBytes += batch.bytes();
        next = batch.revision() + 1;
      }
    }
    return new Page(found, next);
  }
}
