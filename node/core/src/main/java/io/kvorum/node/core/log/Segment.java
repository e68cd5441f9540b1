package io.kvorum.node.core.log;

import io.kvorum.node.core.raft.Entry;
import java.util.List;

/// One open segment. The log's monitor guards its mutable fields.
final class Segment {

  private static final String SUFFIX = ".log";
  private static final int NAME_DIGITS = 16;
  private static final int READ_WINDOW_BYTES = 64 << 10;

  final long number;
  final SegmentFile file;
  final long bytes;

  /// The index of this segment's first entry, lowered when a later append replaces earlier entries.
  /// All valid entries from this index on are in this segment or a later one.
  long firstIndex;

  /// The number of active readers. The file is not recycled until they are done.
  int readers;

  Segment(long number, SegmentFile file, long firstIndex) {
    this.number = number;
    this.file = file;
    bytes = file.size();
    this.firstIndex = firstIndex;
  }

  /// Reads entries from the file, up to the end of a mark that covers `from`.
  List<Entry> read(long salt, LogContents.Mark mark, long from, long until, long maxBytes) {
    var cursor =
        new RecordCursor(
            file, number, salt, mark.place().offset(), (int) file.size(), READ_WINDOW_BYTES);
    List<Entry> entries =
        new EntryReader(from, Math.min(until, mark.until()), maxBytes).read(cursor);
    if (entries.isEmpty()) {
      throw new DamagedLogException(
          file.path(), cursor.offset(), "the record of entry " + from + " is unreadable");
    }
    return entries;
  }

  static String name(long number) {
    return "%016x".formatted(number) + SUFFIX;
  }

  static boolean isName(String name) {
    return name.length() == NAME_DIGITS + SUFFIX.length()
        && name.endsWith(SUFFIX)
        && name.substring(0, NAME_DIGITS).chars().allMatch(c -> Character.digit(c, 16) >= 0);
  }

  static long number(String name) {
    return Long.parseLong(name.substring(0, NAME_DIGITS), 16);
  }
}
