package io.kvorum.node.core.raft;

/// The metadata of a snapshot: its log position and the membership there. The content is
/// transferred outside Raft.
public record Snapshot(LogPosition position, Membership membership) {}
