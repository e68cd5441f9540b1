package io.kvorum.node.core.replica;

import io.kvorum.node.core.raft.Entry;
import io.kvorum.node.core.raft.Snapshot;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A task for the apply stage. Tasks run in order.
public sealed interface ApplyWork {
  /// Applies committed entries and answers their callers.
  ///
  /// @param callers one for each entry; null if no local caller is waiting for it
  record Entries(List<Entry> entries, List<@Nullable Caller> callers) implements ApplyWork {}

  /// Answers readers, now that all earlier entries are applied.
  record Reads(List<Caller> callers) implements ApplyWork {}

  /// Replaces the state by the fetched snapshot.
  record Restore(Snapshot snapshot) implements ApplyWork {}
}
