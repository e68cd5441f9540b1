package io.kvorum.node.datadir;

/// Why a member stops by itself.
public sealed interface StopReason {
  /// It was removed from its cluster: its data must never be used again.
  record Removed() implements StopReason {}

  /// A write or sync failed, so the disk's content is unknown.
  record DiskFailed(Throwable cause) implements StopReason {}

  /// The log or state is corrupt.
  record Damaged(Throwable cause) implements StopReason {}

  /// A majority of its cluster holds other data.
  record OtherHistory(Throwable cause) implements StopReason {}

  /// The log, state or cluster requires a newer version of Kvorum.
  record Newer(Throwable cause) implements StopReason {}

  /// A bug in Kvorum.
  record Defect(Throwable cause) implements StopReason {}
}
