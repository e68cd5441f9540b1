package io.kvorum.node.core.replica;

import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.raft.Leadership;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.MembershipChange;
import io.kvorum.node.core.raft.ProposeOutcome;
import io.kvorum.node.core.raft.Raft;
import io.kvorum.node.core.replica.Proposals.Origin;
import io.kvorum.node.core.replica.Proposals.Waiting;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Gets queued proposals into the Raft log. A leader proposes them in batches; any other member
/// forwards them to the leader.
final class ProposalRouter {

  /// The most commands in one Raft proposal or one forwarded message.
  private static final int MAX_BATCH_COMMANDS = 4_096;

  /// The most bytes in such a batch, unless a single command is larger.
  private static final long MAX_BATCH_BYTES = 1 << 20;

  private final ReplicaConfig config;
  private final Raft raft;
  private final Proposals proposals;
  private final PeerContacts contacts;
  private final PeerSender outbox;
  private final Answers answers;

  /// Identifies this process in forwarded messages, which are renumbered after a restart.
  private final long session;

  private final ForwardDeduplicator forwards = new ForwardDeduplicator();
  private long forwardSequence;

  ProposalRouter(
      ReplicaConfig config,
      Raft raft,
      Proposals proposals,
      PeerContacts contacts,
      PeerSender outbox,
      Answers answers,
      long session) {
    this.config = config;
    this.raft = raft;
    this.proposals = proposals;
    this.contacts = contacts;
    this.outbox = outbox;
    this.answers = answers;
    this.session = session;
  }

  /// Proposes or forwards what is queued, as far as that is possible now.
  void proposeWaiting(Leadership leadership, Cluster cluster, HeldCommits commits) {
    if (raft.isLeader()) {
      proposeCommands(commits);
      proposeChanges(cluster);
    } else {
      returnForwarded(proposals.commands());
      returnForwarded(proposals.changes());
      rejectLeaderOnly(proposals.commands());
      MemberId leader = leadership.leader();
      if (!leader.isNone() && !leader.equals(config.self()) && contacts.isConnected(leader)) {
        forwardCommands(leader, leadership.term());
        forwardChanges(leader, leadership.term());
      }
    }
  }

  private void proposeCommands(HeldCommits commits) {
    ArrayDeque<Waiting> queue = proposals.commands();
    while (!queue.isEmpty()) {
      var batch = new ArrayList<Waiting>();
      List<byte[]> commands = takeBatch(queue, batch);
      if (commands.isEmpty()) {
        return;
      }
      if (!(raft.propose(commands) instanceof ProposeOutcome.Accepted accepted)) {
        batch.reversed().forEach(queue::addFirst);
        return;
      }
      for (Waiting waiting : batch) {
        waiting.proposed(raft.term(), 0);
        if (waiting.origin instanceof Origin.Peer peer) {
          commits.await(peer.from(), accepted.last());
        }
      }
    }
  }

  /// Moves a batch out of the queue.
  private List<byte[]> takeBatch(ArrayDeque<Waiting> queue, List<Waiting> batch) {
    var commands = new ArrayList<byte[]>(Math.min(queue.size(), MAX_BATCH_COMMANDS));
    long bytes = 0;
    while (!queue.isEmpty() && commands.size() < MAX_BATCH_COMMANDS) {
      Waiting waiting = queue.getFirst();
      if (waiting.done) {
        queue.removeFirst();
        continue;
      }
      if (waiting.onlyInTerm != 0 && !leadsIn(waiting.onlyInTerm)) {
        queue.removeFirst();
        rejectNotLeader(waiting);
        continue;
      }
      bytes += waiting.data.length;
      if (bytes > MAX_BATCH_BYTES && !commands.isEmpty()) {
        break;
      }
      queue.removeFirst();
      batch.add(waiting);
      commands.add(waiting.data);
    }
    return commands;
  }

  private boolean leadsIn(long term) {
    return raft.isLeader() && raft.term() == term;
  }

  /// Rejects a proposal that is bound to a term this member does not lead. A peer needs no reply:
  /// it notices the new term and resends.
  private void rejectNotLeader(Waiting waiting) {
    Caller caller = proposals.take(waiting.id);
    if (caller != null) {
      answers.answer(caller, new Answer.NotLeader());
    }
  }

  private void rejectLeaderOnly(ArrayDeque<Waiting> queue) {
    Iterator<Waiting> all = queue.iterator();
    while (all.hasNext()) {
      Waiting waiting = all.next();
      if (waiting.onlyInTerm != 0) {
        all.remove();
        rejectNotLeader(waiting);
      }
    }
  }

  private void proposeChanges(Cluster cluster) {
    ArrayDeque<Waiting> queue = proposals.changes();
    while (!queue.isEmpty()) {
      Waiting waiting = queue.getFirst();
      if (!waiting.done && (waiting.onlyInTerm == 0 || leadsIn(waiting.onlyInTerm))) {
        switch (raft.proposeMembership(MembershipChange.decode(waiting.data))) {
          case ProposeOutcome.Accepted _ -> waiting.proposed(raft.term(), 0);
          case ProposeOutcome.InvalidChange _ -> rejectInvalidChange(waiting, cluster);
          case ProposeOutcome.ChangePending _,
              ProposeOutcome.NotLeader _,
              ProposeOutcome.TooManyRequests _,
              ProposeOutcome.TransferInProgress _ -> {
            return;
          }
        }
      }
      queue.removeFirst();
    }
  }

  private void rejectInvalidChange(Waiting waiting, Cluster cluster) {
    MembershipRejection reason =
        Optional.ofNullable(waiting.change)
            .flatMap(change -> cluster.rejection(change, config.reconfiguration().maxLearners()))
            .orElse(MembershipRejection.MEMBER_NOT_FOUND);
    switch (waiting.origin) {
      case Origin.Local _ -> changeRejected(waiting.id, reason);
      case Origin.Peer(MemberId from, long _) ->
          outbox.send(from, new PeerMessage.ChangeRejected(waiting.id, reason));
    }
  }

  void changeRejected(long requestId, MembershipRejection reason) {
    Caller caller = proposals.take(requestId);
    if (caller != null) {
      answers.answer(caller, new Answer.MembershipRejected(reason));
    }
  }

  /// Returns forwarded proposals to their senders, because this member is not the leader.
  private void returnForwarded(ArrayDeque<Waiting> queue) {
    var returned = new LinkedHashMap<Origin.Peer, List<Long>>();
    Iterator<Waiting> all = queue.iterator();
    while (all.hasNext()) {
      Waiting waiting = all.next();
      if (waiting.origin instanceof Origin.Peer peer) {
        all.remove();
        returned.computeIfAbsent(peer, _ -> new ArrayList<>()).add(waiting.id);
      }
    }
    returned.forEach(
        (peer, ids) -> outbox.send(peer.from(), new PeerMessage.NotProposed(peer.sequence(), ids)));
  }

  private void forwardCommands(MemberId leader, long term) {
    ArrayDeque<Waiting> queue = proposals.commands();
    while (!queue.isEmpty()) {
      var batch = new ArrayList<Waiting>();
      List<byte[]> commands = takeBatch(queue, batch);
      if (!commands.isEmpty()) {
        forwardSequence++;
        batch.forEach(waiting -> waiting.proposed(term, forwardSequence));
        outbox.send(leader, new PeerMessage.Forward(session, forwardSequence, term, commands));
      }
    }
  }

  private void forwardChanges(MemberId leader, long term) {
    ArrayDeque<Waiting> queue = proposals.changes();
    while (!queue.isEmpty()) {
      Waiting waiting = queue.removeFirst();
      if (!waiting.done) {
        waiting.proposed(term, ++forwardSequence);
        outbox.send(
            leader,
            new PeerMessage.ForwardMembership(session, forwardSequence, term, waiting.data));
      }
    }
  }

  void forwarded(MemberId from, PeerMessage.Forward forward, long tick) {
    if (isForEarlierProcess(forward.term())
        || !forwards.isFirst(from, forward.session(), forward.sequence())) {
      return;
    }
    for (byte[] command : forward.commands()) {
      proposals.add(
          fromPeer(
              new Origin.Peer(from, forward.sequence()),
              forward.term(),
              CommandCodec.requestId(command),
              command,
              null,
              tick));
    }
  }

  void forwarded(MemberId from, PeerMessage.ForwardMembership forward, long tick) {
    if (isForEarlierProcess(forward.term())
        || !forwards.isFirst(from, forward.session(), forward.sequence())) {
      return;
    }
    MemberCodec.Asked asked = MemberCodec.asked(MembershipChange.decode(forward.change()));
    proposals.add(
        fromPeer(
            new Origin.Peer(from, forward.sequence()),
            forward.term(),
            asked.requestId(),
            forward.change(),
            asked.request(),
            tick));
  }

  /// Whether a message was meant for this member before its restart. That process may have proposed
  /// a duplicate of it, so this one must not reply that it was not proposed. The sender learns its
  /// fate from the next term's first entry.
  private boolean isForEarlierProcess(long term) {
    return term <= raft.restoredTerm();
  }

  private Waiting fromPeer(
      Origin.Peer origin,
      long term,
      long id,
      byte[] data,
      @Nullable MembershipRequest change,
      long tick) {
    return new Waiting(id, data, change, term, tick, tick + config.timing().requestTicks(), origin);
  }
}
