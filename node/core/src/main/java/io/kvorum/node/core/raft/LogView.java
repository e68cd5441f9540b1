package io.kvorum.node.core.raft;

import java.util.List;

/// Raft's read access to the stored log, for entries that it no longer holds in memory.
///
/// Raft reads only entries that were reported as synced. When a [Raft] is constructed, everything
/// in the view must be durable. Another thread may compact the log at any time; the results then
/// say so.
public interface LogView {
  /// What [#term] returns for an index whose term is not known.
  long UNKNOWN_TERM = -1;

  /// The lowest index an entry can be read at. After a snapshot: its index plus one.
  long firstIndex();

  /// The highest index written; `firstIndex() - 1` if there is no entry.
  long lastIndex();

  /// The term of the entry at an index, or [#UNKNOWN_TERM] outside the log. It is also known for
  /// `firstIndex() - 1`, the last compacted position (0 for index 0).
  long term(long index);

  /// The entries in `[from, until)`, limited to `maxBytes` of [Entry#size] but at least one. Empty
  /// if `from` is compacted.
  List<Entry> entries(long from, long until, long maxBytes);
}
