package io.kvorum.node.core.health;

/// A kind of gray failure.
public enum Symptom {
  /// The member and the majority do not hear each other, in one direction or both.
  PARTITIONED,
  /// The event loop runs late.
  STARVED_CPU,
  /// Syncs of the log are slow, or one hangs.
  SLOW_DISK,
  /// Committed entries wait, and the state machine makes no progress.
  STALLED_APPLY,
  /// Messages to and from the peers are held up, as when TCP resends lost packets.
  LOSSY_LINK
}
