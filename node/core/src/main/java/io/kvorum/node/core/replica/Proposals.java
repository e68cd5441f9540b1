package io.kvorum.node.core.replica;

import io.kvorum.node.core.raft.MemberId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Pending proposals: those of local callers until they are committed, in arrival order, and all
/// that are still queued to be proposed or forwarded.
final class Proposals {
  private final LinkedHashMap<Long, Waiting> own = new LinkedHashMap<>();
  private final ArrayDeque<Waiting> commands = new ArrayDeque<>();

  /// The total size of the local callers' proposals.
  private long ownBytes;

  private final ArrayDeque<Waiting> changes = new ArrayDeque<>();

  /// A pending proposal.
  static final class Waiting {
    static final long UNPROPOSED = 0;

    /// The term is unknown: the proposal may become an entry of any term, or be committed already.
    static final long UNKNOWN = Long.MAX_VALUE;

    final long id;

    /// The command, or the encoded membership change.
    final byte[] data;

    final @Nullable MembershipRequest change;
    final long onlyInTerm;
    final long arrived;
    final long deadline;

    /// A local caller, or the member that forwarded the proposal.
    final Origin origin;

    /// The term of the entry that it may have become in some log, or [#UNPROPOSED] or [#UNKNOWN].
    long proposedIn = UNPROPOSED;

    /// The sequence number of the message that forwarded it; 0 if none, or if it was proposed
    /// locally since.
    long forwardedAs;

    boolean done;

    Waiting(
        long id,
        byte[] data,
        @Nullable MembershipRequest change,
        long onlyInTerm,
        long arrived,
        long deadline,
        Origin origin) {
      this.id = id;
      this.data = data;
      this.change = change;
      this.onlyInTerm = onlyInTerm;
      this.arrived = arrived;
      this.deadline = deadline;
      this.origin = origin;
    }

    boolean isProposed() {
      return proposedIn != UNPROPOSED;
    }

    /// Records that the proposal becomes an entry of this term or none at all.
    ///
    /// @param number the sequence number of the forwarding message; 0 if this member is the leader
    void proposed(long term, long number) {
      proposedIn = term;
      forwardedAs = number;
    }
  }

  /// Where a proposal came from.
  sealed interface Origin {
    /// A caller of this member.
    record Local(Caller caller) implements Origin {}

    /// A member that forwarded it, believing this member to be the leader.
    ///
    /// @param sequence the sequence number of its message
    record Peer(MemberId from, long sequence) implements Origin {}
  }

  /// The number of waiting local callers.
  int size() {
    return own.size();
  }

  /// The total size of their proposals.
  long bytes() {
    return ownBytes;
  }

  /// How long the oldest of them has waited; 0 if there is none.
  long oldestTicks(long tick) {
    return own.isEmpty() ? 0 : tick - own.firstEntry().getValue().arrived;
  }

  void add(Waiting waiting) {
    if (waiting.origin instanceof Origin.Local) {
      own.put(waiting.id, waiting);
      ownBytes += waiting.data.length;
    }
    queue(waiting).addLast(waiting);
  }

  /// Requeues a proposal at the front, because the receiver of message `forwardedAs` was not the
  /// leader.
  void again(long id, long forwardedAs) {
    Waiting waiting = own.get(id);
    if (waiting != null && waiting.isProposed() && waiting.forwardedAs == forwardedAs) {
      again(waiting);
    }
  }

  private void again(Waiting waiting) {
    waiting.proposed(Waiting.UNPROPOSED, 0);
    queue(waiting).addFirst(waiting);
  }

  /// Requeues the proposals of earlier terms at the front. An entry of `term` is committed and all
  /// entries before it are dispatched, so those proposals can never be committed.
  void lostBefore(long term) {
    for (Waiting waiting : own.sequencedValues().reversed()) {
      if (waiting.isProposed() && waiting.proposedIn < term) {
        again(waiting);
      }
    }
  }

  /// A snapshot has skipped committed entries, so any proposed request may be among them.
  void onEntriesSkipped() {
    for (Waiting waiting : own.values()) {
      if (waiting.isProposed()) {
        waiting.proposedIn = Waiting.UNKNOWN;
      }
    }
  }

  private ArrayDeque<Waiting> queue(Waiting waiting) {
    return waiting.change == null ? commands : changes;
  }

  /// Commands not proposed yet, oldest first.
  ArrayDeque<Waiting> commands() {
    return commands;
  }

  /// Membership changes not proposed yet, oldest first.
  ArrayDeque<Waiting> changes() {
    return changes;
  }

  boolean isIdle() {
    return commands.isEmpty() && changes.isEmpty();
  }

  /// Removes the proposal with this id and returns its local caller, if any.
  @Nullable Caller take(long id) {
    Waiting waiting = own.remove(id);
    if (waiting == null) {
      return null;
    }
    waiting.done = true;
    ownBytes -= waiting.data.length;
    return waiting.origin instanceof Origin.Local(Caller caller) ? caller : null;
  }

  /// Removes the proposals of this change and returns their local callers.
  List<Caller> takeAskingFor(MembershipRequest change) {
    var callers = new ArrayList<Caller>();
    for (Waiting waiting : List.copyOf(own.values())) {
      Caller caller = change.equals(waiting.change) ? take(waiting.id) : null;
      if (caller != null) {
        callers.add(caller);
      }
    }
    return callers;
  }

  /// Removes the proposals whose deadline has passed.
  void takeExpired(long tick, Consumer<Waiting> expired) {
    Iterator<Waiting> oldest = own.values().iterator();
    while (oldest.hasNext()) {
      Waiting waiting = oldest.next();
      if (waiting.deadline > tick) {
        break;
      }
      oldest.remove();
      waiting.done = true;
      ownBytes -= waiting.data.length;
      expired.accept(waiting);
    }
    dropDone(tick, commands);
    dropDone(tick, changes);
  }

  private static void dropDone(long tick, ArrayDeque<Waiting> queue) {
    while (!queue.isEmpty() && (queue.getFirst().done || queue.getFirst().deadline <= tick)) {
      queue.removeFirst();
    }
  }

  /// Removes all proposals and returns their local callers.
  List<Caller> takeAll() {
    var callers = new ArrayList<Caller>();
    for (Waiting waiting : own.values()) {
      if (waiting.origin instanceof Origin.Local(Caller caller)) {
        callers.add(caller);
      }
    }
    own.clear();
    ownBytes = 0;
    commands.clear();
    changes.clear();
    return callers;
  }
}
