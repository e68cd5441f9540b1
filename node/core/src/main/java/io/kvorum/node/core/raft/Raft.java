package io.kvorum.node.core.raft;

import io.kvorum.node.core.invariant.Invariant;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// One member's Raft state machine. It is deterministic and does no I/O.
///
/// Not thread-safe. One thread passes in the inputs and takes a [#ready] after each batch of them.
///
/// To bootstrap a cluster, start all members with the same membership and a log that begins after
/// position 1/1, as if a snapshot had been taken there. A member that joins later starts from an
/// empty log, so it first receives a snapshot, which includes the membership.
public final class Raft {
  final RaftConfig config;
  final RaftLog log;
  final Outbox outbox = new Outbox();
  private final RandomGenerator random;
  private final long epochBase;
  private final long restoredTerm;

  private long term;
  private MemberId vote;
  private Membership membership;

  /// A snapshot that is accepted but not yet applied. Its membership takes effect only then,
  /// because earlier changes may still be on their way to the state machine.
  private @Nullable Snapshot restoring;

  private Role role;
  private long ticks;
  private long lastReady;
  private List<MemberId> degraded = List.of();

  /// The hard state last passed to the log stage.
  private HardState issuedHardState;

  /// The leadership last reported in a Ready.
  private Leadership announced;

  /// @param epochBase names the epochs that this member leads: a number that no other process has
  public Raft(
      RaftConfig config,
      Restored restored,
      LogView logView,
      RandomGenerator random,
      long epochBase) {
    this.config = config;
    this.random = random;
    this.epochBase = epochBase;
    log = new RaftLog(config, restored, logView);
    term = Math.max(restored.hardState().term(), log.last().term());
    restoredTerm = term;
    vote = term == restored.hardState().term() ? restored.hardState().vote() : MemberId.NONE;
    membership = restored.membership();
    issuedHardState = restored.hardState();
    role = new Follower(this, MemberId.NONE);
    announced = leadership();
  }

  /// This member's first entry as the leader of the present term.
  Entry firstEntry(long index) {
    return Entry.first(term, index, epochBase + term);
  }

  /// Advances the clock by one tick. The driver calls it at a steady pace and skips missed ticks,
  /// so that a paused process does not find its timeouts expired at once.
  public void tick() {
    ticks++;
    role.tick();
    log.checkOrder();
  }

  /// Handles a message, which may be stale, a duplicate or from a non-member.
  public void step(MemberId from, Message message) {
    if (from.equals(config.self()) || isReplyFromNonMember(from, message)) {
      return;
    }
    if (message instanceof Message.PreVoteRequest request) {
      learnCommitted(request.committed());
    } else if (message instanceof Message.PreVoteReply reply) {
      learnCommitted(reply.committed());
    }
    if (message.term() > term && !mayRaiseTerm(from, message)) {
      return;
    }
    if (message.term() < term) {
      answerEarlierTerm(from, message);
    } else {
      dispatch(from, message);
    }
    log.checkOrder();
  }

  /// Whether this is a reply from a non-member. A removed member may not know of its removal and
  /// may have reached higher terms; it must not depose the leader. Requests are still accepted,
  /// because this member may not know the newest members.
  private boolean isReplyFromNonMember(MemberId from, Message message) {
    return switch (message) {
      case Message.PreVoteReply _,
          Message.VoteReply _,
          Message.AppendAccepted _,
          Message.AppendRejected _,
          Message.HeartbeatReply _,
          Message.ReadIndexRequest _,
          Message.ReadIndexReply _,
          Message.HigherTerm _ ->
          !membership.contains(from);
      case Message.PreVoteRequest _,
          Message.VoteRequest _,
          Message.Append _,
          Message.Heartbeat _,
          Message.Commit _,
          Message.InstallSnapshot _,
          Message.TimeoutNow _ ->
          false;
    };
  }

  /// A committed position is valid in every term and from any sender. Leaders and candidates ignore
  /// it, because the membership must not change while they count votes or acknowledgements.
  private void learnCommitted(LogPosition committed) {
    boolean counts = role instanceof Leader || role instanceof Candidate;
    if (!counts && committed.index() <= log.lastIndex() && log.matches(committed)) {
      log.commitTo(committed.index());
    }
  }

  /// Steps down for a message of a higher term, and returns whether to handle the message. There
  /// are three exceptions. A pre-vote request and a granted pre-vote carry a term that nobody has
  /// entered. A vote request is ignored while the leader is heard.
  private boolean mayRaiseTerm(MemberId from, Message message) {
    switch (message) {
      case Message.PreVoteRequest _ -> {}
      case Message.PreVoteReply reply when reply.granted() -> {}
      case Message.VoteRequest request when hasRecentLeaderContact() && !request.transfer() -> {
        return false;
      }
      case Message.Append _,
          Message.Heartbeat _,
          Message.Commit _,
          Message.InstallSnapshot _,
          Message.TimeoutNow _ ->
          becomeFollower(message.term(), from);
      case Message.PreVoteReply _,
          Message.VoteRequest _,
          Message.VoteReply _,
          Message.AppendAccepted _,
          Message.AppendRejected _,
          Message.HeartbeatReply _,
          Message.ReadIndexRequest _,
          Message.ReadIndexReply _,
          Message.HigherTerm _ ->
          becomeFollower(message.term(), MemberId.NONE);
    }
    return true;
  }

  private boolean hasRecentLeaderContact() {
    return switch (role) {
      case Leader _ -> true;
      case Follower follower -> follower.hasRecentLeaderContact();
      case PreCandidate _, Candidate _ -> false;
    };
  }

  /// A sender in an old term gets a reply: it cannot make progress until it knows.
  private void answerEarlierTerm(MemberId from, Message message) {
    switch (message) {
      case Message.PreVoteRequest _ -> outbox.send(from, preVoteReply(term, false));
      case Message.VoteRequest _ -> outbox.send(from, new Message.VoteReply(term, false));
      case Message.Append _, Message.Heartbeat _, Message.InstallSnapshot _ ->
          outbox.send(from, new Message.HigherTerm(term));
      case Message.PreVoteReply _,
          Message.VoteReply _,
          Message.AppendAccepted _,
          Message.AppendRejected _,
          Message.HeartbeatReply _,
          Message.Commit _,
          Message.TimeoutNow _,
          Message.ReadIndexRequest _,
          Message.ReadIndexReply _,
          Message.HigherTerm _ -> {}
    }
  }

  private void dispatch(MemberId from, Message message) {
    switch (message) {
      case Message.PreVoteRequest request -> on(from, request);
      case Message.VoteRequest request -> on(from, request);
      case Message.Append append -> followerOf(from).on(from, append);
      case Message.Heartbeat heartbeat -> followerOf(from).on(from, heartbeat);
      case Message.Commit commit -> followerOf(from).on(commit);
      case Message.InstallSnapshot install -> followerOf(from).on(from, install);
      case Message.PreVoteReply reply when role instanceof PreCandidate candidate ->
          candidate.on(from, reply);
      case Message.VoteReply reply when role instanceof Candidate candidate ->
          candidate.on(from, reply);
      case Message.AppendAccepted reply when role instanceof Leader leader ->
          leader.on(from, reply);
      case Message.AppendRejected reply when role instanceof Leader leader ->
          leader.on(from, reply);
      case Message.HeartbeatReply reply when role instanceof Leader leader ->
          leader.on(from, reply);
      case Message.ReadIndexRequest request when role instanceof Leader leader ->
          leader.on(from, request);
      case Message.TimeoutNow timeoutNow when role instanceof Follower follower ->
          follower.on(from, timeoutNow);
      case Message.ReadIndexReply reply when role instanceof Follower follower ->
          follower.on(reply);
      // For a role this member no longer has.
      case Message.PreVoteReply _,
          Message.VoteReply _,
          Message.AppendAccepted _,
          Message.AppendRejected _,
          Message.HeartbeatReply _,
          Message.ReadIndexRequest _,
          Message.TimeoutNow _,
          Message.ReadIndexReply _,
          Message.HigherTerm _ -> {}
    }
  }

  private void on(MemberId from, Message.PreVoteRequest request) {
    boolean wouldVote = request.term() > term || (request.term() == term && couldVoteFor(from));
    boolean granted = !hasRecentLeaderContact() && wouldVote && isUpToDate(request.last());
    long replyTerm = granted ? request.term() : term;
    outbox.send(from, preVoteReply(replyTerm, granted));
  }

  private Message preVoteReply(long replyTerm, boolean granted) {
    return new Message.PreVoteReply(replyTerm, granted, log.committedPosition());
  }

  private void on(MemberId from, Message.VoteRequest request) {
    if (!couldVoteFor(from) || !isUpToDate(request.last())) {
      outbox.send(from, new Message.VoteReply(term, false));
      return;
    }
    vote = from;
    if (role instanceof Follower follower) {
      follower.voted();
    }
    outbox.sendAfterSync(from, new Message.VoteReply(term, true));
  }

  private boolean couldVoteFor(MemberId candidate) {
    return vote.equals(candidate) || (vote.isNone() && role.leader().isNone());
  }

  private boolean isUpToDate(LogPosition candidates) {
    return candidates.compareTo(log.last()) >= 0;
  }

  /// Makes this member a follower of the current term's leader, if it is not one already.
  private Follower followerOf(MemberId leader) {
    Invariant.check(!(role instanceof Leader), "one leader in a term", leader);
    if (role instanceof Follower follower) {
      follower.onLeaderMessage(leader);
      return follower;
    }
    return becomeFollower(term, leader);
  }

  /// Shortens the first election timeout. This member has just started and reaches a majority, so
  /// it would soon hear from any leader.
  public void shortenElectionTimeout() {
    if (role instanceof Follower follower) {
      follower.shortenElectionTimeout();
    }
  }

  /// Campaigns now if allowed. Used when the only voter starts, and in tests. If the only voter
  /// must first replay its log, it campaigns right after that.
  public void campaign() {
    if (!(role instanceof Leader)) {
      tryCampaign();
    }
    if (role instanceof Follower follower && membership.voters().equals(List.of(config.self()))) {
      follower.campaignAfterReplay();
    }
    log.checkOrder();
  }

  void tryCampaign() {
    if (canCampaign()) {
      becomePreCandidate();
    } else if (!(role instanceof Follower)) {
      becomeFollower(term, MemberId.NONE);
    }
  }

  /// Only a voter campaigns, and only if its disk works and its membership is at most one change
  /// behind.
  boolean canCampaign() {
    return membership.isVoter(config.self())
        && !log.isRestoring()
        && !log.hasUnappliedMembershipChange()
        && !isStalled();
  }

  Follower becomeFollower(long newTerm, MemberId leader) {
    enterTerm(newTerm, MemberId.NONE);
    Follower follower = new Follower(this, leader);
    become(follower);
    return follower;
  }

  void becomePreCandidate() {
    PreCandidate candidate = new PreCandidate(this);
    become(candidate);
    candidate.begin();
  }

  void becomeCandidate(boolean transfer) {
    enterTerm(term + 1, config.self());
    Candidate candidate = new Candidate(this);
    become(candidate);
    candidate.begin(transfer);
  }

  void becomeLeader() {
    Leader leader = new Leader(this);
    become(leader);
    leader.begin();
  }

  private void enterTerm(long newTerm, MemberId newVote) {
    Invariant.check(newTerm >= term, "terms only grow", newTerm, term);
    if (newTerm > term) {
      term = newTerm;
      vote = newVote;
    }
  }

  private void become(Role next) {
    role.end();
    role = next;
  }

  /// Proposes commands as one unit: all are appended in order, or none. The caller must not modify
  /// the arrays afterwards.
  public ProposeOutcome propose(List<byte[]> commands) {
    return role instanceof Leader leader
        ? leader.propose(commands)
        : new ProposeOutcome.NotLeader(role.leader());
  }

  /// Proposes a membership change. It takes effect when applied, and at most one may be pending.
  public ProposeOutcome proposeMembership(MembershipChange change) {
    return role instanceof Leader leader
        ? leader.proposeMembership(change)
        : new ProposeOutcome.NotLeader(role.leader());
  }

  /// Requests a read index. A follower asks its leader.
  ///
  /// @param contextId must be unique for this member, also across restarts; otherwise a late reply
  ///   could answer it with an index that is too low
  public ReadIndexOutcome readIndex(long contextId) {
    return switch (role) {
      case Leader leader -> leader.readIndex(contextId);
      case Follower follower -> follower.readIndex(contextId);
      case PreCandidate _, Candidate _ -> new ReadIndexOutcome.NoLeader();
    };
  }

  /// Transfers leadership to a voter, which receives all entries and then campaigns at once.
  /// Proposals are rejected until it leads or an election timeout has passed.
  public TransferOutcome transferLeadership(MemberId target) {
    return role instanceof Leader leader
        ? leader.transferTo(target)
        : new TransferOutcome.NotLeader(role.leader());
  }

  /// The voter most likely to take over quickly: the active one with the longest log. Among equals
  /// it is the one that has been connected longest, because a member that has just started is slow.
  public Optional<MemberId> bestSuccessor() {
    return role instanceof Leader leader ? leader.bestSuccessor() : Optional.empty();
  }

  /// Names the members that should not lead. They hand over, are no successors, and campaign late.
  /// They do campaign, because one of them may have the only complete log.
  public void setDegraded(List<MemberId> members) {
    degraded = members;
  }

  boolean isDegraded(MemberId member) {
    return degraded.contains(member);
  }

  /// Reports a broken connection or dropped messages. Step the connection's received messages
  /// first, because any message from the leader ends a follower's suspicion.
  ///
  /// A leader resends from the peer's match index. A follower that has lost its leader campaigns
  /// early, unless it hears the leader again within a few ticks.
  public void peerUnreachable(MemberId peer) {
    switch (role) {
      case Leader leader -> leader.peerUnreachable(peer);
      case Follower follower -> follower.peerUnreachable(peer);
      case PreCandidate _, Candidate _ -> {}
    }
  }

  /// Reports whether a snapshot's content was delivered. The driver calls this exactly once for
  /// every [Message.InstallSnapshot] that it was given to send.
  public void snapshotReport(MemberId peer, boolean delivered) {
    if (role instanceof Leader leader) {
      leader.snapshotReport(peer, delivered);
    }
  }

  /// Everything in the Readies up to this number is durable.
  public void synced(long readyNumber) {
    Invariant.check(
        readyNumber <= lastReady, "only what was ready is synced", readyNumber, lastReady);
    log.synced(readyNumber);
    switch (role) {
      case Leader leader -> leader.onSynced();
      case Candidate candidate -> candidate.onSynced();
      case Follower _, PreCandidate _ -> {}
    }
    log.checkOrder();
  }

  /// The state machine has applied everything up to this index. For a membership change call
  /// [#applyMembership] first.
  public void applied(long index) {
    log.applied(index);
    log.release(role.releasableIndex());
    if (restoring != null && index >= restoring.position().index()) {
      setMembership(restoring.membership());
      restoring = null;
    }
    if (role instanceof Follower follower) {
      follower.onApplied();
    }
    log.checkOrder();
  }

  /// Applies a committed membership change. If the state machine rejects a change, skip this call
  /// and only pass its index to [#applied].
  public Membership applyMembership(MembershipChange change) {
    setMembership(membership.after(change));
    return membership;
  }

  public long committed() {
    return log.committed();
  }

  public LogPosition lastPosition() {
    return log.last();
  }

  /// The term of the entry at an index, or [LogView#UNKNOWN_TERM].
  public long termAt(long index) {
    return log.term(index);
  }

  /// The entry with which the leader of a term began. It must be in the log.
  public Entry firstEntryOf(long leaderTerm) {
    long before = 0;
    long first = log.lastIndex();
    while (first - before > 1) {
      long middle = (before + first) >>> 1;
      if (log.term(middle) < leaderTerm) {
        before = middle;
      } else {
        first = middle;
      }
    }
    return log.slice(first, first + 1, 1).getFirst();
  }

  void restore(Snapshot snapshot) {
    log.restore(snapshot);
    restoring = snapshot;
  }

  private void setMembership(Membership next) {
    membership = next;
    if (role instanceof Leader leader) {
      leader.membershipChanged();
    }
  }

  /// Whether [#ready] would return something to do.
  public boolean hasReady() {
    if (role instanceof Leader leader) {
      leader.collect();
    }
    return outbox.hasOther()
        || (log.canIssue() && hasToIssue())
        || log.hasEntriesToApply()
        || !announced.equals(leadership());
  }

  private boolean hasToIssue() {
    return log.hasEntriesToIssue()
        || log.snapshotToIssue() != null
        || outbox.hasAfterSync()
        || mustPersistState();
  }

  /// Term and vote are persisted immediately. The commit index normally waits for the next entries,
  /// except after a membership change: a removed member may stop once its removal is known, and a
  /// member that forgot the removal in a crash would wait for its vote forever.
  private boolean mustPersistState() {
    return term != issuedHardState.term()
        || !vote.equals(issuedHardState.vote())
        || log.hasCommittedMembershipChangeAbove(issuedHardState.commit());
  }

  /// Returns the pending work. Each item is returned only once.
  public Ready ready() {
    if (role instanceof Leader leader) {
      leader.collect();
    }
    lastReady++;
    Leadership now = leadership();
    boolean issues = log.canIssue() && hasToIssue();
    boolean persists =
        issues && (log.hasEntriesToIssue() || log.snapshotToIssue() != null || mustPersistState());
    HardState hardState = new HardState(term, vote, log.committed());
    Ready ready =
        new Ready(
            lastReady,
            persists && !hardState.equals(issuedHardState) ? hardState : null,
            issues ? log.entriesToIssue() : List.of(),
            issues ? log.snapshotToIssue() : null,
            outbox.takeNow(),
            issues ? outbox.takeAfterSync() : List.of(),
            log.entriesToApply(),
            outbox.takeReadStates(),
            outbox.takeReadsDropped(),
            now.equals(announced) ? null : now);
    if (issues) {
      issuedHardState = persists ? hardState : issuedHardState;
      log.issue(lastReady, issuedHardState, ticks);
    }
    announced = now;
    return ready;
  }

  public Status status() {
    MemberId target = role instanceof Leader leader ? leader.transferTarget() : MemberId.NONE;
    return new Status(
        config.self(),
        leadership(),
        membership,
        log.lastIndex(),
        log.issuedIndex(),
        log.synced(),
        log.committed(),
        log.applied(),
        target,
        unsyncedTicks(),
        role instanceof Leader leader ? leader.peerStatuses() : List.of());
  }

  /// Whether this member leads, without the cost of a whole [#status].
  public boolean isLeader() {
    return role instanceof Leader;
  }

  /// Whether this member leads, and no change of the leader or the membership is under way.
  public boolean leadsSteadily() {
    return role instanceof Leader leader && leader.isSettled() && leader.transferTarget().isNone();
  }

  private Leadership leadership() {
    return new Leadership(term, role.leader(), roleName());
  }

  private RoleName roleName() {
    return switch (role) {
      case Follower _ -> membership.isVoter(config.self()) ? RoleName.FOLLOWER : RoleName.LEARNER;
      case PreCandidate _ -> RoleName.PRE_CANDIDATE;
      case Candidate _ -> RoleName.CANDIDATE;
      case Leader _ -> RoleName.LEADER;
    };
  }

  /// The term that this process started in. It can lead only later ones.
  public long restoredTerm() {
    return restoredTerm;
  }

  /// The current term, without the cost of a whole [#status].
  public long term() {
    return term;
  }

  long ticks() {
    return ticks;
  }

  public Membership membership() {
    return membership;
  }

  /// Between one and two election timeouts, so that followers seldom campaign at once.
  int randomElectionTimeout() {
    return config.electionTicks() + random.nextInt(config.electionTicks());
  }

  int unsyncedTicks() {
    return log.unsyncedTicks(ticks);
  }

  /// Whether this member's disk counts as stalled.
  boolean isStalled() {
    return unsyncedTicks() >= config.stallTicks();
  }

  void sendToOtherVoters(Message message) {
    for (MemberId voter : membership.voters()) {
      if (!voter.equals(config.self())) {
        outbox.send(voter, message);
      }
    }
  }

  void sendToOtherVotersAfterSync(Message message) {
    for (MemberId voter : membership.voters()) {
      if (!voter.equals(config.self())) {
        outbox.sendAfterSync(voter, message);
      }
    }
  }
}
