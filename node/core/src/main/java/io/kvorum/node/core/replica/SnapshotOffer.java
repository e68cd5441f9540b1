package io.kvorum.node.core.replica;

import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.Snapshot;

/// A leader's offer of a snapshot to a member that needs entries which the leader has compacted.
///
/// @param snapshot the least the content must hold; what is fetched may be newer
public record SnapshotOffer(MemberId from, long term, Snapshot snapshot) {}
