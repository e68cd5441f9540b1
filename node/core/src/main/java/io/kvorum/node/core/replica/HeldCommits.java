package io.kvorum.node.core.replica;

import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.Message;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/// Sends Raft's messages, but holds back a busy leader's [Message.Commit]. The next append carries
/// the commit index anyway, which saves the follower a message and a wake-up.
///
/// This only delays or drops messages, as a network may. A follower whose own clients wait for
/// commits gets each one at once.
final class HeldCommits {

  private final PeerSender outbox;
  private final int busyAppends;
  private final TreeMap<MemberId, Message.Commit> held = new TreeMap<>();

  /// For each follower that has forwarded a request lately, the tick in which it did.
  private final Map<MemberId, Long> lastRequests = new HashMap<>();

  private long tick;
  private int appendsInTick;
  private boolean busy;

  /// @param busyAppends a leader is busy if it has sent this many appends in the last tick
  HeldCommits(PeerSender outbox, int busyAppends) {
    this.outbox = outbox;
    this.busyAppends = busyAppends;
  }

  void tick() {
    tick++;
    busy = appendsInTick >= busyAppends;
    appendsInTick = 0;
    lastRequests.values().removeIf(last -> last < tick - 1);
  }

  /// A client of this follower waits for a commit.
  void requestFrom(MemberId follower) {
    lastRequests.put(follower, tick);
    release(follower);
  }

  /// Sends a message, after the commit that is held for the same member.
  ///
  /// @param mayHold false if followers must hear of a commit at once
  void send(MemberId to, Message message, boolean mayHold) {
    if (message instanceof Message.Commit commit
        && mayHold
        && busy
        && !lastRequests.containsKey(to)) {
      held.put(to, commit);
      return;
    }
    if (message instanceof Message.Append append) {
      appendsInTick++;
      held.computeIfPresent(to, (_, commit) -> carries(append, commit) ? null : commit);
    }
    release(to);
    outbox.send(to, new PeerMessage.Consensus(message));
  }

  private static boolean carries(Message.Append append, Message.Commit commit) {
    long last = append.previous().index() + append.entries().size();
    return Math.min(append.commit(), last) >= commit.commit();
  }

  boolean isEmpty() {
    return held.isEmpty();
  }

  /// Sends all that is held.
  void release() {
    while (!held.isEmpty()) {
      release(held.firstKey());
    }
  }

  private void release(MemberId to) {
    Message.Commit commit = held.remove(to);
    if (commit != null) {
      outbox.send(to, new PeerMessage.Consensus(commit));
    }
  }
}
