package io.kvorum.node.core.health;

/// What a failing member does to its clients. It keeps accepting connections, because a client may
/// know no other member. [HealthState#serves] says which new calls it takes.
public sealed interface DrainAction {
  /// Asks all clients to make new calls on a new connection.
  record GoAway() implements DrainAction {}

  /// Ends watches and keep-alive streams, and times out the reads and writes that wait.
  record EndCalls() implements DrainAction {}

  /// Ends the Lock and Election calls whose lease has at most this TTL, or that have none.
  ///
  /// A client that renews its lease elsewhere would get the lock and never learn of it. One that
  /// knows only this member should sit out a short failure, while its lease is sure to last.
  record EndLockCalls(long maxTtlMillis) implements DrainAction {}
}
