package io.kvorum.node.core.raft;

import java.util.List;

/// Raft's read access to the stored log, for entries that it no longer holds in memory.
///
/// Raft reads only entries that were reported as synced. When a [Raft] is constructed, everything
/// in the view must be durable. Another thread may compact the log at any time; the results then
/// say so.
public interface LogView {
  /// What [#term] answers for an index whose term is not known.
  long UNKNOWN_TERM = -1;

  /// The lowest index an entry can be read at. After a snapshot: its index plus one.
  long firstIndex();

  /// The highest index written; `firstIndex() - 1` if there is no entry.
  long lastIndex();

  /// The term of the entry at an index; known also for `firstIndex() - 1`, the last position
  /// compacted away (0 for index 0). [#UNKNOWN_TERM] outside.
  long term(long index);

  /// The entries from `from` until before `until`, cut after at most `maxBytes` (as [Entry#size]
  /// counts) but never before one entry; empty if `from` has been compacted away.
  List<Entry> entries(long from, long until, long maxBytes);
}
