package io.kvorum.node.core.replica;

import io.kvorum.node.core.raft.MemberId;
import java.util.LinkedHashMap;
import java.util.TreeMap;

/// Drops duplicates of forwarded messages, whose commands would otherwise be applied twice.
final class ForwardDeduplicator {
  /// How many sessions (processes) are remembered per peer. Messages from older ones are long gone.
  private static final int MAX_SESSIONS = 8;

  /// Peer → session → the highest number seen, the latest session last.
  private final TreeMap<MemberId, LinkedHashMap<Long, Long>> lastSeen = new TreeMap<>();

  /// Whether the message is new. A number at or below the session's highest counts as a duplicate.
  boolean isFirst(MemberId from, long session, long sequence) {
    LinkedHashMap<Long, Long> sessions = lastSeen.computeIfAbsent(from, _ -> new LinkedHashMap<>());
    Long highest = sessions.get(session);
    if (highest != null && sequence <= highest) {
      return false;
    }
    sessions.put(session, sequence);
    if (sessions.size() > MAX_SESSIONS) {
      sessions.pollFirstEntry();
    }
    return true;
  }
}
