package io.kvorum.node.core.replica;

import io.kvorum.node.core.raft.Entry;
import io.kvorum.node.core.raft.HardState;
import io.kvorum.node.core.raft.Snapshot;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A task for the log stage. Tasks run in order.
public sealed interface LogWork {
  /// Makes a Ready durable, then calls [Replica#synced] with its number.
  ///
  /// @param snapshot if not null, the log restarts after it once the apply stage has restored it. A
  ///   crash in between leaves the state ahead of the log, which the next start repairs
  record Persist(
      long number, @Nullable Snapshot snapshot, @Nullable HardState hardState, List<Entry> entries)
      implements LogWork {}

  /// Compacts the log up to an index.
  record Cut(long index) implements LogWork {}
}
