package io.kvorum.node.core.raft;

import io.kvorum.node.core.invariant.Invariant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;

/// Appends to the log in its term, replicates it, and advances the commit index.
final class Leader implements Role {
  /// The limit on appends to one follower per [#collect]. The rest wait for the next Ready, so that
  /// reading old entries for a lagging follower does not delay the others.
  private static final int MAX_APPENDS_AT_ONCE = 8;

  private final Raft raft;
  private final RaftLog log;
  private final RaftConfig config;
  private final ReadRounds reads;
  private final UnsettledProposals unsettled;

  /// All other members, in the order of their ids.
  private final List<Peer> peers = new ArrayList<>();

  /// The highest index that may hold an unapplied membership change. It starts at the leader's
  /// first entry, because no change may be proposed before that is committed.
  private long pendingMembershipIndex;

  private final long firstOwnIndex;

  private int heartbeatElapsed;
  private int quorumCheckElapsed;
  private long losses;
  private MemberId transferTarget = MemberId.NONE;
  private int transferElapsed;
  private int degradedElapsed;

  /// Whether something has happened that may allow messages to be sent.
  private boolean maySend = true;

  /// The last slice of entries, reused for the next follower at the same index.
  private List<Entry> sharedSlice = List.of();

  Leader(Raft raft) {
    this.raft = raft;
    this.log = raft.log;
    this.config = raft.config;
    this.reads = new ReadRounds(raft);
    this.unsettled = new UnsettledProposals(config.maxUnsettledBytes());
    this.firstOwnIndex = log.lastIndex() + 1;
    this.pendingMembershipIndex = firstOwnIndex;
    updatePeers();
  }

  private void updatePeers() {
    List<MemberId> others = new ArrayList<>(raft.membership().voters());
    others.addAll(raft.membership().learners());
    others.remove(config.self());
    others.sort(null);
    peers.removeIf(peer -> !others.contains(peer.id));
    for (MemberId other : others) {
      if (peer(other).isEmpty()) {
        peers.add(new Peer(other, log.lastIndex() + 1, config));
      }
    }
    peers.sort((a, b) -> a.id.compareTo(b.id));
  }

  void begin() {
    log.append(raft.firstEntry(firstOwnIndex));
  }

  @Override
  public MemberId leader() {
    return config.self();
  }

  MemberId transferTarget() {
    return transferTarget;
  }

  List<Status.PeerStatus> peerStatuses() {
    return peers.stream().map(peer -> peer.status(raft.membership().isLearner(peer.id))).toList();
  }

  private Optional<Peer> peer(MemberId id) {
    for (Peer peer : peers) {
      if (peer.id.equals(id)) {
        return Optional.of(peer);
      }
    }
    return Optional.empty();
  }

  @Override
  public void tick() {
    peers.forEach(Peer::tick);
    reads.expire();
    quorumCheckElapsed++;
    if (quorumCheckElapsed >= config.electionTicks()) {
      quorumCheckElapsed = 0;
      if (!isQuorumActive()) {
        raft.becomeFollower(raft.term(), MemberId.NONE);
        return;
      }
    }
    tickTransfer();
    if (handOverIfUnfit()) {
      return;
    }
    heartbeatElapsed++;
    if (heartbeatElapsed >= config.heartbeatTicks()) {
      heartbeatElapsed = 0;
      sendHeartbeats(reads.begin(hasCommittedInTerm()));
    }
  }

  private boolean isQuorumActive() {
    int heard = raft.membership().isVoter(config.self()) ? 1 : 0;
    for (Peer peer : peers) {
      heard += peer.isActive() && raft.membership().isVoter(peer.id) ? 1 : 0;
      peer.forgetActivity();
    }
    return heard >= raft.membership().quorum();
  }

  private void tickTransfer() {
    if (!transferTarget.isNone()) {
      transferElapsed++;
      if (transferElapsed >= config.electionTicks()) {
        transferTarget = MemberId.NONE;
      }
    }
  }

  /// A leader with a stalled disk cannot apply entries, and a degraded one slows all clients down.
  /// It transfers its leadership, and steps down if that fails for an election timeout. Returns
  /// whether it stepped down.
  private boolean handOverIfUnfit() {
    degradedElapsed = raft.isDegraded(config.self()) ? degradedElapsed + 1 : 0;
    if ((degradedElapsed == 0 && !raft.isStalled()) || raft.membership().voters().size() == 1) {
      return false;
    }
    if (degradedElapsed > config.electionTicks()
        || raft.unsyncedTicks() >= config.stallTicks() + config.electionTicks()) {
      raft.becomeFollower(raft.term(), MemberId.NONE);
      return true;
    }
    if (transferTarget.isNone()) {
      bestSuccessor().ifPresent(this::beginTransfer);
    }
    return false;
  }

  private void sendHeartbeats(long round) {
    peers.forEach(peer -> sendHeartbeat(peer, round));
  }

  private void sendHeartbeat(Peer peer, long round) {
    long commit = Math.min(peer.match(), log.committed());
    peer.sendCommit(commit);
    raft.outbox.send(peer.id, new Message.Heartbeat(raft.term(), commit, round));
  }

  /// Sends heartbeats only to voters, because learners do not count towards the quorum.
  private void beginReadRound() {
    long round = reads.begin(true);
    for (Peer peer : peers) {
      if (raft.membership().isVoter(peer.id)) {
        sendHeartbeat(peer, round);
      }
    }
    confirmReads();
  }

  ProposeOutcome propose(List<byte[]> commands) {
    Invariant.check(!commands.isEmpty(), "a proposal has a command");
    if (!transferTarget.isNone()) {
      return new ProposeOutcome.TransferInProgress(transferTarget);
    }
    long size = 0;
    for (byte[] command : commands) {
      size += Entry.sizeOf(command);
    }
    if (!unsettled.canTake(size)) {
      return new ProposeOutcome.TooManyRequests();
    }
    long first = log.lastIndex() + 1;
    for (byte[] command : commands) {
      log.append(new Entry(raft.term(), log.lastIndex() + 1, EntryType.COMMAND, command));
    }
    return appended(first, size);
  }

  ProposeOutcome proposeMembership(MembershipChange change) {
    if (!transferTarget.isNone()) {
      return new ProposeOutcome.TransferInProgress(transferTarget);
    }
    if (!isSettled()) {
      return new ProposeOutcome.ChangePending();
    }
    Optional<String> problem = raft.membership().problemWith(change);
    if (problem.isPresent()) {
      return new ProposeOutcome.InvalidChange(problem.get());
    }
    byte[] data = change.encode();
    if (!unsettled.canTake(Entry.sizeOf(data))) {
      return new ProposeOutcome.TooManyRequests();
    }
    long index = log.lastIndex() + 1;
    log.append(new Entry(raft.term(), index, EntryType.MEMBERSHIP, data));
    pendingMembershipIndex = index;
    return appended(index, Entry.sizeOf(data));
  }

  private ProposeOutcome appended(long first, long size) {
    unsettled.add(log.lastIndex(), size);
    maySend = true;
    return new ProposeOutcome.Accepted(raft.term(), first, log.lastIndex());
  }

  void on(MemberId from, Message.AppendAccepted reply) {
    Optional<Peer> known = peer(from);
    if (known.isEmpty()) {
      return;
    }
    Peer peer = known.get();
    Invariant.check(
        reply.match() <= log.lastIndex(),
        "followers hold what was sent",
        reply.match(),
        log.lastIndex());
    peer.markActive();
    boolean canContinue = log.term(Math.max(peer.match(), reply.match())) != LogView.UNKNOWN_TERM;
    peer.accepted(reply.match(), canContinue);
    maySend = true;
    maybeCommit();
    if (transferTarget.equals(from)) {
      sendTimeoutNowIfComplete(peer);
    }
  }

  void on(MemberId from, Message.AppendRejected reply) {
    Optional<Peer> known = peer(from);
    if (known.isEmpty()) {
      return;
    }
    Peer peer = known.get();
    peer.markActive();
    LogPosition hint = reply.hint();
    LogPosition agreement = log.lastNotAbove(hint.term(), hint.index(), peer.match());
    peer.rejected(reply.rejected(), agreement.index());
    maySend = true;
  }

  void on(MemberId from, Message.HeartbeatReply reply) {
    Optional<Peer> known = peer(from);
    if (known.isEmpty()) {
      return;
    }
    Peer peer = known.get();
    peer.markActive();
    peer.heartbeatReplied(reply.round());
    maySend = true;
    confirmReads();
    if (peer.shouldCheckForLoss()) {
      checkForLoss(peer);
    }
    if (transferTarget.equals(from)) {
      sendTimeoutNowIfComplete(peer);
    }
  }

  /// Sends an empty append after the last entry sent. A rejection shows that an append was lost.
  private void checkForLoss(Peer peer) {
    long lastSent = peer.progress().next() - 1;
    if (log.term(lastSent) == LogView.UNKNOWN_TERM) {
      sendSnapshot(peer);
    } else {
      sendAppend(peer, lastSent, List.of());
    }
  }

  void on(MemberId from, Message.ReadIndexRequest request) {
    Optional<Peer> known = peer(from);
    if (known.isPresent()) {
      known.get().markActive();
      if (isQuorumWith(from) && hasCommittedInTerm()) {
        // Both were in this term after the read began, so no later leader was elected before it.
        raft.outbox.send(
            from, new Message.ReadIndexReply(raft.term(), request.contextId(), log.committed()));
      } else {
        reads.add(from, request.contextId());
      }
    }
  }

  private boolean isQuorumWith(MemberId other) {
    return quorumValue(1, peer -> peer.id.equals(other) ? 1 : 0) == 1;
  }

  ReadIndexOutcome readIndex(long contextId) {
    return reads.add(config.self(), contextId)
        ? new ReadIndexOutcome.Accepted()
        : new ReadIndexOutcome.TooManyRequests();
  }

  /// Whether this leader's first entry and every membership change are applied.
  boolean isSettled() {
    return log.applied() >= pendingMembershipIndex;
  }

  private boolean hasCommittedInTerm() {
    return log.committed() >= firstOwnIndex;
  }

  private void confirmReads() {
    reads.confirmed(quorumValue(Long.MAX_VALUE, Peer::ackedRound));
  }

  /// The highest value that a majority of voters has reached.
  private long quorumValue(long own, ToLongFunction<Peer> ofPeer) {
    Membership membership = raft.membership();
    long[] values = new long[membership.voters().size()];
    int count = 0;
    if (membership.isVoter(config.self())) {
      values[count++] = own;
    }
    for (Peer peer : peers) {
      if (membership.isVoter(peer.id)) {
        values[count++] = ofPeer.applyAsLong(peer);
      }
    }
    Invariant.check(count == values.length, "every voter is a peer", count, values.length);
    Arrays.sort(values);
    return values[values.length - membership.quorum()];
  }

  /// Commits the entries that are on a majority's disks. The leader's own log counts only as far as
  /// it is synced. Entries of earlier terms are committed only along with one of this term: even if
  /// a majority holds them, a leader elected without them could overwrite them.
  private void maybeCommit() {
    long index = quorumValue(log.synced(), Peer::match);
    if (index > log.committed() && index >= firstOwnIndex) {
      log.commitTo(index);
      maySend = true;
    }
    unsettled.settle(Math.min(log.committed(), log.synced()));
  }

  void onSynced() {
    maybeCommit();
  }

  TransferOutcome transferTo(MemberId target) {
    if (target.equals(config.self())) {
      return new TransferOutcome.AlreadyLeader();
    }
    if (!raft.membership().isVoter(target)) {
      return new TransferOutcome.NotVoter();
    }
    if (!transferTarget.isNone() && !transferTarget.equals(target)) {
      return new TransferOutcome.InProgress(transferTarget);
    }
    if (transferTarget.isNone()) {
      beginTransfer(target);
    }
    return new TransferOutcome.Started();
  }

  private void beginTransfer(MemberId target) {
    transferTarget = target;
    transferElapsed = 0;
    maySend = true;
    peer(target).ifPresent(this::sendTimeoutNowIfComplete);
  }

  private void sendTimeoutNowIfComplete(Peer target) {
    if (target.match() == log.lastIndex()) {
      raft.outbox.send(target.id, new Message.TimeoutNow(raft.term(), log.committed()));
    }
  }

  Optional<MemberId> bestSuccessor() {
    Peer best = null;
    for (Peer peer : peers) {
      boolean fit =
          raft.membership().isVoter(peer.id)
              && peer.isRecentlyActive()
              && !raft.isDegraded(peer.id);
      if (fit
          && (best == null
              || peer.match() > best.match()
              || (peer.match() == best.match() && peer.lastLoss < best.lastLoss))) {
        best = peer;
      }
    }
    return best == null ? Optional.empty() : Optional.of(best.id);
  }

  void peerUnreachable(MemberId id) {
    peer(id).ifPresent(Peer::unreachable);
    peer(id).ifPresent(peer -> peer.lastLoss = ++losses);
  }

  void snapshotReport(MemberId id, boolean delivered) {
    peer(id).ifPresent(peer -> peer.snapshotReported(delivered));
  }

  /// Adopts the new membership. Removed members get the commit index, so that they learn of their
  /// removal. A leader that was itself removed asks the best successor to take over at once.
  void membershipChanged() {
    for (Peer peer : peers) {
      if (!raft.membership().contains(peer.id)) {
        sendCommit(peer);
      }
    }
    updatePeers();
    maySend = true;
    if (!raft.membership().isVoter(config.self())) {
      resign();
      return;
    }
    if (!raft.membership().isVoter(transferTarget)) {
      transferTarget = MemberId.NONE;
    }
    maybeCommit();
    confirmReads();
  }

  private void resign() {
    peers.forEach(this::sendCommit);
    bestSuccessor().flatMap(this::peer).ifPresent(this::sendTimeoutNowIfComplete);
    raft.becomeFollower(raft.term(), MemberId.NONE);
  }

  /// Sends all messages that have become possible.
  void collect() {
    if (reads.isRoundDue() && hasCommittedInTerm()) {
      beginReadRound();
    }
    if (!maySend) {
      return;
    }
    maySend = false;
    sharedSlice = List.of();
    for (Peer peer : peers) {
      sendAppends(peer);
    }
    sharedSlice = List.of();
  }

  private void sendAppends(Peer peer) {
    switch (peer.progress()) {
      case Progress.Probing(long next, boolean awaitingReply) -> {
        if (!awaitingReply) {
          sendNext(peer, next);
        }
      }
      case Progress.Replicating(_, Inflights inFlight) -> {
        int sent = 0;
        while (peer.progress().next() <= log.lastIndex() && !inFlight.isFull()) {
          if (sent == MAX_APPENDS_AT_ONCE) {
            maySend = true;
            return;
          }
          if (!sendNext(peer, peer.progress().next())) {
            return;
          }
          sent++;
        }
        sendCommit(peer);
      }
      case Progress.Snapshotting _ -> {}
    }
  }

  /// Sends the entries from `next` on, or an empty append. Returns false if they are compacted and
  /// the follower needs a snapshot.
  private boolean sendNext(Peer peer, long next) {
    long previousTerm = log.term(next - 1);
    if (previousTerm == LogView.UNKNOWN_TERM) {
      sendSnapshot(peer);
      return false;
    }
    List<Entry> entries = next <= log.lastIndex() ? slice(next) : List.of();
    if (entries.isEmpty() && next <= log.lastIndex()) {
      sendSnapshot(peer);
      return false;
    }
    sendAppend(peer, next - 1, entries);
    peer.sent(next - 1 + entries.size(), Entry.sizeOf(entries));
    return true;
  }

  private List<Entry> slice(long from) {
    if (sharedSlice.isEmpty() || sharedSlice.getFirst().index() != from) {
      sharedSlice = log.slice(from, log.lastIndex() + 1, config.maxAppendBytes());
    }
    return sharedSlice;
  }

  private void sendAppend(Peer peer, long previousIndex, List<Entry> entries) {
    LogPosition previous = new LogPosition(log.term(previousIndex), previousIndex);
    Invariant.check(previous.term() != LogView.UNKNOWN_TERM, "what was sent has a term", previous);
    raft.outbox.send(peer.id, new Message.Append(raft.term(), previous, entries, log.committed()));
    peer.sendCommit(Math.min(previousIndex + entries.size(), log.committed()));
  }

  private void sendSnapshot(Peer peer) {
    if (!peer.isRecentlyActive()) {
      return; // the peer is inactive; a heartbeat reply shows when it is back
    }
    LogPosition position = new LogPosition(log.term(log.applied()), log.applied());
    Invariant.check(
        position.term() != LogView.UNKNOWN_TERM && position.index() > 0,
        "there is a state to send",
        position);
    peer.snapshotting(position.index());
    Snapshot snapshot = new Snapshot(position, raft.membership());
    raft.outbox.send(peer.id, new Message.InstallSnapshot(raft.term(), snapshot));
  }

  private void sendCommit(Peer peer) {
    long commit = Math.min(peer.match(), log.committed());
    if (commit > peer.sentCommit()) {
      peer.sendCommit(commit);
      raft.outbox.send(peer.id, new Message.Commit(raft.term(), commit));
    }
  }

  /// The highest index that all active followers have. A follower that returns later is far behind
  /// anyway.
  @Override
  public long releasableIndex() {
    long index = Long.MAX_VALUE;
    for (Peer peer : peers) {
      if (peer.isRecentlyActive()) {
        index = Math.min(index, peer.match());
      }
    }
    return index;
  }

  @Override
  public void end() {
    reads.dropAll();
  }
}
