package io.kvorum.node.core.raft;

/// A member's durable state at startup.
///
/// The log must contain the applied position or begin right after it. If it ends below that
/// position or has another term there, the member crashed while installing a snapshot, and the
/// driver must first restart the log after that position. The hard state's term may then be older
/// than the log's last term, because the member promised nothing in the newer one.
///
/// @param applied the position the state machine has durably applied
/// @param membership as of that position
public record Restored(HardState hardState, LogPosition applied, Membership membership) {}
