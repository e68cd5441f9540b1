package io.kvorum.node.core.replica;

import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.Message;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/// Sends Raft's messages, but holds back a busy leader's [Message.Commit]. The next append carries
/// the commit index anyway, which saves the follower a message and a wake-up.
///
/// This only delays or drops messages, as a network may. A commit that a write or a read at the
/// follower waits for is sent at once. Its watchers may wait until [#release].
final class HeldCommits {

  private final PeerSender outbox;
  private final int busyAppends;
  private final TreeMap<MemberId, Message.Commit> held = new TreeMap<>();

  /// For each follower, the highest index that its clients wait for, until it is told of it.
  private final Map<MemberId, Long> awaited = new HashMap<>();

  private int appendsInTick;
  private boolean busy;

  /// @param busyAppends a leader is busy if it has sent this many appends in the last tick
  HeldCommits(PeerSender outbox, int busyAppends) {
    this.outbox = outbox;
    this.busyAppends = busyAppends;
  }

  void tick() {
    busy = appendsInTick >= busyAppends;
    appendsInTick = 0;
  }

  /// Records that a client of the follower waits for the commit of this index.
  void await(MemberId follower, long index) {
    awaited.merge(follower, index, Math::max);
  }

  /// Sends a message, after the commit that is held for the same member.
  ///
  /// @param mayHold false if followers must hear of a commit at once
  void send(MemberId to, Message message, boolean mayHold) {
    if (message instanceof Message.Commit commit) {
      if (mayHold && busy && !awaited.containsKey(to)) {
        held.put(to, commit);
        return;
      }
      supersede(to, commit.commit());
    } else if (message instanceof Message.Append append) {
      appendsInTick++;
      supersede(to, Math.min(append.commit(), append.previous().index() + append.entries().size()));
    } else if (message instanceof Message.ReadIndexReply read) {
      await(to, read.index());
    }
    release(to);
    outbox.send(to, new PeerMessage.Consensus(message));
  }

  /// Forgets what a message with this commit index makes needless.
  private void supersede(MemberId to, long index) {
    held.computeIfPresent(to, (_, commit) -> commit.commit() <= index ? null : commit);
    awaited.computeIfPresent(to, (_, wanted) -> wanted <= index ? null : wanted);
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
