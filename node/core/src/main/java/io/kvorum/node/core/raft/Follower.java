package io.kvorum.node.core.raft;

import io.kvorum.node.core.invariant.Invariant;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/// Replicates the leader's log.
///
/// While it hears from its leader, it refuses to vote in elections that the leader did not request.
/// Otherwise a partitioned member could depose a leader that a majority still hears.
///
/// When its connection to the leader breaks, it suspects that the leader has died. A live leader
/// ends the suspicion with its next message, within a heartbeat or two. If none arrives, the
/// follower starts a pre-vote early; members that still hear the leader reject it.
final class Follower implements Role {
  private static final int NOT_SUSPECTED = -1;

  /// How many election timeouts a degraded member leaves to the others: enough for one split vote.
  private static final int YIELDED_ELECTIONS = 3;

  private final Raft raft;
  private final int electionTimeout;

  /// ReadIndex requests sent to the leader: context id → tick of the request, oldest first.
  private final Map<Long, Long> forwardedReads = new LinkedHashMap<>();

  private MemberId leader;
  private int electionElapsed;

  /// Ticks since the connection to the leader broke, or [#NOT_SUSPECTED].
  private int suspectedFor = NOT_SUSPECTED;

  /// The leader asked for an election while a membership change was still to be applied.
  private boolean campaignWhenApplied;

  /// Whether this member started as the only voter, and has no leader to wait for.
  private boolean campaignAfterReplay;

  Follower(Raft raft, MemberId leader) {
    this.raft = raft;
    this.leader = leader;
    this.electionTimeout = raft.randomElectionTimeout();
  }

  @Override
  public MemberId leader() {
    return leader;
  }

  @Override
  public void tick() {
    expireReads();
    electionElapsed++;
    if (suspectedFor != NOT_SUSPECTED) {
      suspectedFor++;
    }
    boolean timedOut = electionElapsed >= electionTimeout;
    if (timedOut || suspectedFor == earlyCampaignDelay()) {
      if (raft.canCampaign() && !yieldsToOthers()) {
        raft.becomePreCandidate();
      } else if (timedOut) {
        forgetLeader();
      }
    }
  }

  private boolean yieldsToOthers() {
    return raft.isDegraded(raft.config.self())
        && electionElapsed < electionTimeout + YIELDED_ELECTIONS * raft.config.electionTicks();
  }

  /// A member that cannot campaign, such as a learner, must still forget a silent leader, because
  /// its vote may be needed.
  private void forgetLeader() {
    leader = MemberId.NONE;
    end();
  }

  /// The ticks that a suspected leader must be silent before this member votes to replace it. A
  /// live leader is heard sooner, even if one heartbeat was lost with the connection.
  private int silence() {
    return 2 * raft.config.heartbeatTicks() + 1;
  }

  /// The ticks before an early campaign. By then all followers that saw the same break will vote,
  /// despite tick phase and clock drift. Delays are staggered by two ticks per rank, not at random:
  /// two simultaneous campaigns would split the vote and cost a whole election timeout.
  private int earlyCampaignDelay() {
    int rank = 0;
    for (MemberId voter : raft.membership().voters()) {
      if (voter.equals(raft.config.self())) {
        break;
      }
      rank += voter.equals(leader) ? 0 : 1;
    }
    return Math.min(silence() + 2 + 2 * rank, raft.config.electionTicks());
  }

  /// Whether it has heard from its leader recently, and so refuses to vote.
  boolean hasRecentLeaderContact() {
    return !leader.isNone()
        && suspectedFor < silence()
        && electionElapsed < raft.config.electionTicks();
  }

  /// Handles any message from the leader of the current term.
  void onLeaderMessage(MemberId from) {
    Invariant.check(leader.isNone() || leader.equals(from), "one leader in a term", from);
    leader = from;
    electionElapsed = 0;
    suspectedFor = NOT_SUSPECTED;
  }

  void peerUnreachable(MemberId peer) {
    if (peer.equals(leader)) {
      dropReads();
      suspectedFor = suspectedFor == NOT_SUSPECTED ? 0 : suspectedFor;
    }
  }

  /// Shortens the election timeout but keeps its random part. A live leader is heard before the
  /// campaign; if its messages are lost, the members that hear it reject their votes.
  void shortenElectionTimeout() {
    if (leader.isNone()) {
      electionElapsed = Math.max(electionElapsed, raft.config.electionTicks() - silence());
    }
  }

  /// Resets the election timer after a vote, to give the candidate time to win.
  void voted() {
    electionElapsed = 0;
  }

  void on(MemberId from, Message.Append append) {
    LogPosition previous = append.previous();
    if (previous.index() < raft.log.committed()) {
      raft.outbox.sendAfterSync(from, accepted(raft.log.committed()));
      return;
    }
    if (!raft.log.matches(previous)) {
      LogPosition hint =
          raft.log.lastNotAbove(previous.term(), previous.index(), raft.log.committed());
      raft.outbox.send(from, new Message.AppendRejected(raft.term(), previous.index(), hint));
      return;
    }
    raft.log.merge(append.entries());
    long match = previous.index() + append.entries().size();
    raft.log.commitTo(Math.min(append.commit(), match));
    raft.outbox.sendAfterSync(from, accepted(match));
  }

  void on(MemberId from, Message.Heartbeat heartbeat) {
    commitTo(heartbeat.commit());
    raft.outbox.send(from, new Message.HeartbeatReply(raft.term(), heartbeat.round()));
  }

  void on(Message.Commit message) {
    commitTo(message.commit());
  }

  /// A leader never sends a commit index beyond what this member has acknowledged.
  private void commitTo(long commit) {
    if (commit > raft.log.lastIndex()) {
      throw new LostEntriesException(commit, raft.log.lastIndex());
    }
    raft.log.commitTo(commit);
  }

  void on(MemberId from, Message.InstallSnapshot message) {
    Snapshot snapshot = message.snapshot();
    if (snapshot.position().index() <= raft.log.committed()) {
      raft.outbox.sendAfterSync(from, accepted(raft.log.committed()));
      return;
    }
    if (raft.log.matches(snapshot.position())) {
      raft.log.commitTo(snapshot.position().index());
    } else {
      raft.restore(snapshot);
    }
    raft.outbox.sendAfterSync(from, accepted(snapshot.position().index()));
  }

  private Message accepted(long match) {
    return new Message.AppendAccepted(raft.term(), match);
  }

  void on(MemberId from, Message.TimeoutNow message) {
    if (!from.equals(leader)) {
      return;
    }
    raft.log.commitTo(Math.min(message.commit(), raft.log.lastIndex()));
    if (raft.canCampaign()) {
      raft.becomeCandidate(true);
    } else {
      campaignWhenApplied = true;
    }
  }

  void campaignAfterReplay() {
    campaignAfterReplay = true;
  }

  void onApplied() {
    if (campaignWhenApplied && raft.canCampaign()) {
      raft.becomeCandidate(true);
    } else if (campaignAfterReplay && leader.isNone() && raft.canCampaign()) {
      raft.becomePreCandidate();
    }
  }

  ReadIndexOutcome readIndex(long contextId) {
    if (leader.isNone()) {
      return new ReadIndexOutcome.NoLeader();
    }
    if (forwardedReads.size() >= raft.config.maxPendingReads()) {
      return new ReadIndexOutcome.TooManyRequests();
    }
    forwardedReads.put(contextId, raft.ticks());
    raft.outbox.send(leader, new Message.ReadIndexRequest(raft.term(), contextId));
    return new ReadIndexOutcome.Accepted();
  }

  void on(Message.ReadIndexReply reply) {
    if (forwardedReads.remove(reply.contextId()) != null) {
      raft.outbox.readState(new ReadState(reply.contextId(), reply.index(), reply.term()));
    }
  }

  private void expireReads() {
    Iterator<Map.Entry<Long, Long>> oldest = forwardedReads.entrySet().iterator();
    while (oldest.hasNext()) {
      Map.Entry<Long, Long> read = oldest.next();
      if (raft.ticks() - read.getValue() < raft.config.electionTicks()) {
        return;
      }
      raft.outbox.dropRead(read.getKey());
      oldest.remove();
    }
  }

  @Override
  public void end() {
    dropReads();
  }

  /// The leader may not have received these reads, so the readers retry.
  private void dropReads() {
    forwardedReads.keySet().forEach(raft.outbox::dropRead);
    forwardedReads.clear();
  }
}
