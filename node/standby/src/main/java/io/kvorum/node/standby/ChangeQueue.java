package io.kvorum.node.standby;

import io.kvorum.node.proto.etcd.WatchResponse;
import io.kvorum.node.proto.mvcc.Event;
import io.kvorum.node.proto.mvcc.KeyValue;
import io.kvorum.node.proto.standby.CopiedPart;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/// The source's changes that the standby may lack, cut into requests of a bounded size.
final class ChangeQueue {
  /// Covers the fixed fields of a change in the standby's log.
  private static final long OVERHEAD_BYTES = 48;

  /// Bounds the time of one [#fill].
  private static final int MAX_RESPONSES = 10_000;

  /// How many changes before the queue are kept for a comparison. etcd's writes wait while it
  /// serves a watch that starts far behind.
  private static final int OVERLAP = 64;

  private static final long MAX_OVERLAP_BYTES = 4 << 20;

  private final Stores.Source source;
  private final int partBytes;
  private final Deque<KeyValue> changes = new ArrayDeque<>();
  private long bytes;

  /// The changes before this revision are not in the queue.
  private long first;

  /// All changes up to this revision have arrived.
  private long complete;

  /// How many parts of the revision `first` the standby has staged.
  private int staged;

  private final Deque<KeyValue> overlap = new ArrayDeque<>();
  private long overlapBytes;
  private long newest;

  /// A request: whole revisions, or a part of one.
  record Batch(CopiedPart part, boolean isLast) {}

  ChangeQueue(Stores.Source source, long first, int partBytes) throws StoreFailure {
    this.source = source;
    this.first = first;
    this.partBytes = partBytes;
    source.watch(KeyComparison.firstKept(source, Math.max(1, first - OVERLAP), first));
  }

  /// Whether it can deliver every change after this revision.
  boolean continues(long revision) {
    return first <= revision + 1 && !isStaging();
  }

  boolean isFull() {
    return bytes > partBytes;
  }

  boolean isStaging() {
    return staged > 0;
  }

  /// The revision of the last change that has arrived; 0 if none has.
  long newest() {
    return newest;
  }

  /// The source's last changes up to the standby's revision. It is empty until all have arrived.
  List<KeyValue> overlap() {
    return complete >= first - 1 ? List.copyOf(overlap) : List.of();
  }

  /// Drops what a standby at this revision has, and reads on until there is a full batch.
  void fill(long revision) throws StoreFailure {
    if (revision >= first) {
      first = revision + 1;
      staged = 0;
    }
    drop();
    for (int read = 0; read < MAX_RESPONSES && !isFull(); read++) {
      WatchResponse response = source.events().orElse(null);
      if (response == null) {
        return;
      }
      for (Event event : response.getEventsList()) {
        changes.add(event.getKv());
        bytes += size(event.getKv());
        newest = event.getKv().getModRevision();
        complete = newest - (response.getFragment() ? 1 : 0);
      }
      drop();
    }
  }

  private void drop() {
    while (!changes.isEmpty() && changes.element().getModRevision() < first) {
      while (overlap.size() >= OVERLAP || overlapBytes > MAX_OVERLAP_BYTES) {
        overlapBytes -= size(overlap.remove());
      }
      overlap.add(remove());
      overlapBytes += size(overlap.getLast());
    }
  }

  private KeyValue remove() {
    bytes -= size(changes.element());
    return changes.remove();
  }

  private static long size(KeyValue change) {
    return OVERHEAD_BYTES + change.getKey().size() + change.getValue().size();
  }

  /// The next request. It stays in the queue, because its answer may be lost.
  Optional<Batch> next() {
    var taken = new ArrayList<KeyValue>();
    long takenBytes = 0;
    long unfinished = complete + 1;
    for (KeyValue change : changes) {
      takenBytes += size(change);
      if ((takenBytes > partBytes && !taken.isEmpty())
          || (isStaging() && change.getModRevision() > first)) {
        unfinished = change.getModRevision();
        break;
      }
      taken.add(change);
    }
    long end = unfinished;
    List<KeyValue> whole = taken.stream().filter(change -> change.getModRevision() < end).toList();
    boolean isLast = !whole.isEmpty() || (isStaging() && first < end);
    return isLast || takenBytes > partBytes
        ? Optional.of(
            new Batch(
                CopiedPart.newBuilder()
                    .setIndex(staged)
                    .addAllChanges(isLast ? whole : taken)
                    .build(),
                isLast))
        : Optional.empty();
  }

  /// The standby has staged this part.
  void staged(CopiedPart part) {
    part.getChangesList().forEach(_ -> remove());
    staged++;
  }
}
