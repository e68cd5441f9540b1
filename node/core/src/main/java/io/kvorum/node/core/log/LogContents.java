package io.kvorum.node.core.log;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.raft.Entry;
import io.kvorum.node.core.raft.EntryRing;
import io.kvorum.node.core.raft.LogPosition;
import io.kvorum.node.core.raft.LogView;
import java.util.List;

/// The in-memory index of the log: its first and last position, the terms, where entries are on
/// disk, and the newest entries. Its size depends on the log's bytes, not on the number of entries:
/// terms are stored as runs, and offsets once every few kilobytes.
final class LogContents {

  /// Reading an entry scans the records from the preceding mark, for at most about this many bytes.
  private static final int MARK_DISTANCE_BYTES = 16 << 10;

  private final long recentBytesLimit;

  /// The position before the first entry. Invariant: start.index ≤ lastIndex.
  private LogPosition start;

  private long lastIndex;

  /// First index, term: one row per run of entries with one term.
  private final LongTable terms = new LongTable(2);

  /// Index of a record's first entry, segment, offset.
  private final LongTable marks = new LongTable(3);

  /// Index, length: the large entries that recovery has passed over. Each ends its record.
  private final LongTable unread = new LongTable(2);

  /// Whether the next record needs its own mark. A mark covers every entry up to the next mark, and
  /// replaced entries are still on disk after the last one.
  private boolean markNext = true;

  /// The newest entries. Invariant: start.index < recent.first, and they end at `lastIndex`.
  private final EntryRing recent = new EntryRing(1);

  LogContents(LogPosition start, long recentBytesLimit) {
    this.recentBytesLimit = recentBytesLimit;
    this.start = start;
    restart(start);
  }

  /// Forgets everything; the next entry follows the position.
  void restart(LogPosition position) {
    start = position;
    lastIndex = position.index();
    terms.clear();
    marks.clear();
    unread.clear();
    markNext = true;
    recent.restart(lastIndex + 1);
  }

  LogPosition start() {
    return start;
  }

  LogPosition last() {
    return new LogPosition(term(lastIndex), lastIndex);
  }

  long lastIndex() {
    return lastIndex;
  }

  long term(long index) {
    if (index == start.index()) {
      return start.term();
    }
    if (index < start.index() || index > lastIndex) {
      return LogView.UNKNOWN_TERM;
    }
    return terms.get(terms.floor(index), 1);
  }

  /// Drops all entries from the index on. An index at or before the start also moves the start
  /// back: the old entries there were compacted, but their replacements must be kept.
  void truncateFrom(long index, long previousTerm) {
    if (index <= start.index()) {
      restart(new LogPosition(previousTerm, index - 1));
      return;
    }
    terms.truncate(index);
    marks.truncate(index);
    unread.truncate(index);
    markNext = true;
    lastIndex = Math.min(lastIndex, index - 1);
    if (index < recent.first()) {
      recent.restart(index);
    } else {
      recent.cutFrom(index);
    }
  }

  void add(Entry entry) {
    Invariant.check(entry.index() == lastIndex + 1, "not the next entry", entry.index(), lastIndex);
    addTerm(entry.index(), entry.term());
    lastIndex = entry.index();
    recent.add(entry);
  }

  /// Adds an entry whose data stays on disk.
  void addUnread(long term, int length) {
    lastIndex++;
    addTerm(lastIndex, term);
    unread.add(lastIndex, length);
    recent.restart(lastIndex + 1);
  }

  /// See [Log#forgetOversized].
  void forgetOversized(long applied, long maxBytes) {
    for (int row = 0; row < unread.size() && unread.get(row, 0) <= applied; row++) {
      if (unread.get(row, 1) > maxBytes) {
        compactTo(unread.get(row, 0));
      }
    }
  }

  /// See [Log#largestRecoveredBytes].
  long largestUnreadBytes(long after) {
    long largest = 0;
    for (int row = 0; row < unread.size(); row++) {
      if (unread.get(row, 0) > after) {
        largest = Math.max(largest, unread.get(row, 1));
      }
    }
    return largest;
  }

  private void addTerm(long index, long term) {
    if (terms.isEmpty() || terms.get(terms.size() - 1, 1) != term) {
      terms.add(index, term);
    }
  }

  /// Notes the disk position of the record that starts at this index.
  void mark(long firstIndex, DiskOffset place) {
    if (!markNext && !marks.isEmpty() && isNearLastMark(place)) {
      return;
    }
    markNext = false;
    marks.add(firstIndex, place.segment(), place.offset());
  }

  private boolean isNearLastMark(DiskOffset place) {
    int last = marks.size() - 1;
    return marks.get(last, 1) == place.segment()
        && place.offset() - marks.get(last, 2) < MARK_DISTANCE_BYTES;
  }

  /// Where to begin the search for an entry on disk.
  ///
  /// @param until the records from `place` on are valid only for entries before this index
  record Mark(DiskOffset place, long until) {}

  /// The mark for an entry that is in the log and not in memory any more.
  Mark markFor(long index) {
    int at = marks.floor(index);
    long until = at + 1 < marks.size() ? marks.get(at + 1, 0) : recent.first();
    until = Math.min(until, recent.first());
    return new Mark(new DiskOffset(marks.get(at, 1), (int) marks.get(at, 2)), until);
  }

  /// The first index that is still in memory.
  long recentFirst() {
    return recent.first();
  }

  /// Entries in memory from `from` until before `until`, at most `maxBytes` but at least one.
  List<Entry> recent(long from, long until, long maxBytes) {
    return recent.slice(from, until, maxBytes);
  }

  /// Evicts the oldest entries from memory until the rest fit the limit. All must have been
  /// written.
  void trimRecent() {
    while (recent.bytes() > recentBytesLimit) {
      recent.dropFirst();
    }
  }

  /// Forgets the entries up to the index.
  void compactTo(long index) {
    if (index <= start.index()) {
      return;
    }
    start = new LogPosition(term(index), index);
    terms.dropBefore(terms.floor(Math.min(index + 1, lastIndex)));
    marks.dropBefore(marks.ceiling(index + 1));
    while (recent.first() <= Math.min(index, lastIndex)) {
      recent.dropFirst();
    }
  }
}
