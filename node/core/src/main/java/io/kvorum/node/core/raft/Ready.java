package io.kvorum.node.core.raft;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// The work that Raft hands to its driver, to be done in this order:
///
/// 1. Pass Readies to the log stage in the order of their numbers. It persists `snapshot`, then
///    `hardState` and `entries` in one atomic record. If `entries` begins at or below the log's
///    last index, it replaces everything from there on. A `snapshot` replaces the whole log, and
///    the state machine's content before anything later is applied.
/// 2. Send `messagesNow` without waiting for the log stage.
/// 3. When this Ready and all earlier ones are durable, send `messagesAfterSync` and call
///    [Raft#synced] with the number. One call covers all Readies up to that number. If
///    [#awaitsSync] is false, skip the log stage and the call.
/// 4. Apply `committed` in order and call [Raft#applied]. These entries are already durable
///    locally, so the state never gets ahead of the log.
///
/// A snapshot's content must be durable before the log is restarted after it. A crash in between
/// leaves the state ahead of the log, which the next start repairs ([Restored]); the opposite order
/// would lose data. Once the snapshot is installed, report its index to [Raft#applied].
///
/// Up to [RaftConfig#maxReadiesInFlight] Readies may be in the log stage. Beyond that, a Ready has
/// nothing to persist until earlier ones are synced.
///
/// @param number counts up from 1
/// @param hardState null if it has not changed in a way that must be persisted
/// @param snapshot null unless a snapshot replaces the log
/// @param readStates answered read index requests
/// @param readsDropped read index requests that will not be answered; ask again with a new context
/// @param leadership null if it has not changed since the last Ready
public record Ready(
    long number,
    @Nullable HardState hardState,
    List<Entry> entries,
    @Nullable Snapshot snapshot,
    List<Envelope> messagesNow,
    List<Envelope> messagesAfterSync,
    List<Entry> committed,
    List<ReadState> readStates,
    List<Long> readsDropped,
    @Nullable Leadership leadership) {

  /// Whether something must be made durable.
  public boolean persists() {
    return hardState != null || !entries.isEmpty() || snapshot != null;
  }

  /// Whether the log stage must see this Ready: it persists something, or has messages that must
  /// wait until earlier Readies are durable.
  public boolean awaitsSync() {
    return persists() || !messagesAfterSync.isEmpty();
  }
}
