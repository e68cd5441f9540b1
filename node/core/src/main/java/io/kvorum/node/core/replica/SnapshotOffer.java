package io.kvorum.node.core.replica;

import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.Snapshot;

/// A leader's offer of a snapshot to a member that needs entries which the leader has compacted.
///
/// @param snapshot the oldest acceptable position; the fetched snapshot may be newer
public record SnapshotOffer(MemberId from, long term, Snapshot snapshot) {}
