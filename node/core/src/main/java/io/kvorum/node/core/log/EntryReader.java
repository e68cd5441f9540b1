package io.kvorum.node.core.log;

import io.kvorum.node.core.raft.Entry;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/// Collects entries from the records of a segment.
final class EntryReader {

  private final long from;
  private final long until;
  private final long maxBytes;
  private final ArrayList<Entry> entries = new ArrayList<>();
  private long bytes;
  private boolean done;

  EntryReader(long from, long until, long maxBytes) {
    this.from = from;
    this.until = until;
    this.maxBytes = maxBytes;
  }

  /// Reads from the cursor's position. It stops at the last wanted entry, at the byte limit (after
  /// at least one entry), or at an incomplete record.
  List<Entry> read(RecordCursor cursor) {
    while (!done && cursor.next()) {
      if (cursor.head().lastIndex() >= from) {
        cursor.decode(this::take);
      }
    }
    return entries;
  }

  private boolean take(long index, long term, int length, Supplier<Entry> stored) {
    if (index < from) {
      return true;
    }
    done = index >= until;
    if (!done) {
      Entry entry = stored.get();
      bytes += entry.size();
      done = bytes > maxBytes && !entries.isEmpty();
      if (!done) {
        entries.add(entry);
      }
    }
    return !done;
  }
}
