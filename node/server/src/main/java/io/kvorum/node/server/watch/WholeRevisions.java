package io.kvorum.node.server.watch;

import io.kvorum.node.core.invariant.Invariant;

/// The memory budget for wide revisions that are sent in one response. Memory is held from the
/// first buffered part until the connection accepts the response.
final class WholeRevisions {
  private final long capacity;

  /// Invariant: the bytes that watchers have buffered plus those that connections have not
  /// accepted.
  private long taken;

  WholeRevisions(long capacity) {
    this.capacity = capacity;
  }

  /// Whether another watcher may start buffering. A postponed one starts only if no memory is in
  /// use.
  boolean hasRoom(boolean postponed) {
    return postponed ? taken == 0 : taken < capacity;
  }

  /// Reserves memory for a part of a revision. Returns false if there is not enough.
  boolean maybeTake(long bytes) {
    if (taken + bytes > capacity) {
      return false;
    }
    taken += bytes;
    return true;
  }

  void give(long bytes) {
    taken -= bytes;
    Invariant.check(taken >= 0, "room is given back once", taken);
  }

  /// Whether the caller, which holds this many bytes, is the only holder.
  boolean isAlone(long bytes) {
    return taken == bytes;
  }
}
