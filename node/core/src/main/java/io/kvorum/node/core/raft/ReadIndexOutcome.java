package io.kvorum.node.core.raft;

/// The immediate result of a ReadIndex request.
public sealed interface ReadIndexOutcome {
  /// The context appears exactly once in [Ready#readStates] or [Ready#readsDropped], within two
  /// election timeouts.
  record Accepted() implements ReadIndexOutcome {}

  /// No leader is known.
  record NoLeader() implements ReadIndexOutcome {}

  /// Too many requests are pending.
  record TooManyRequests() implements ReadIndexOutcome {}
}
