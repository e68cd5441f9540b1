package io.kvorum.node.core.replica;

import io.kvorum.node.core.health.Health;
import io.kvorum.node.core.health.HealthState;
import io.kvorum.node.core.health.Readings;
import io.kvorum.node.core.health.Report;
import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Command.LeaseCheckpoint.Remaining;
import io.kvorum.node.core.raft.Entry;
import io.kvorum.node.core.raft.Envelope;
import io.kvorum.node.core.raft.Leadership;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.MembershipChange;
import io.kvorum.node.core.raft.Message;
import io.kvorum.node.core.raft.Raft;
import io.kvorum.node.core.raft.ReadIndexOutcome;
import io.kvorum.node.core.raft.ReadState;
import io.kvorum.node.core.raft.Ready;
import io.kvorum.node.core.raft.RoleName;
import io.kvorum.node.core.raft.Snapshot;
import io.kvorum.node.core.raft.Status;
import io.kvorum.node.core.raft.TransferOutcome;
import io.kvorum.node.core.replica.Proposals.Origin;
import io.kvorum.node.core.replica.Proposals.Waiting;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Connects Raft with callers, the log stage, the apply stage and the other members.
///
/// One thread drives it: it passes in all waiting inputs, in any order, then calls [#advance] once.
/// `advance` proposes the waiting commands as one batch, starts a read round, and processes Raft's
/// Readies. All effects go through [Stages], [PeerSender], [Answers] and [ReplicaEvents].
///
/// A command takes this path:
///
/// 1. [#accept] queues it in [Proposals].
/// 2. [ProposalRouter] appends it to the log or forwards it to the leader. Without a leader it
///    waits.
/// 3. When its entry is committed, the apply stage receives the entry and the caller, and answers.
///
/// If an entry of a later term is committed first, the command is known to be lost and is proposed
/// again. If neither happens before the deadline, the caller is told that the outcome is unknown.
public final class Replica {
  /// The limit on Readies per advance, so that new inputs do not wait long.
  private static final int MAX_READIES = 16;

  /// How often a leader checks for abandoned snapshot transfers, in election timeouts.
  private static final int SNAPSHOT_CHECK_ELECTIONS = 3;

  /// How long a conflict with a peer counts, in election timeouts.
  private static final int CONFLICT_ELECTIONS = 5;

  private final ReplicaConfig config;
  private final Raft raft;
  private final RequestIds ids;
  private final Stages stages;
  private final PeerSender outbox;
  private final Answers answers;
  private final ReplicaEvents events;
  private final Publication publication;
  private final ProposalRouter router;
  private final HeldCommits commits;
  private final MembershipAdmission admission;
  private final LeadershipTransfers transfers;
  private final Health health;
  private final LogRetention retention;
  private final LineageTracker lineage;
  private final Conflicts conflicts;

  private final Proposals proposals = new Proposals();
  private final PendingReads reads = new PendingReads();
  private final PeerContacts contacts = new PeerContacts();
  private final ArrayDeque<Unsent> unsent = new ArrayDeque<>();

  private Cluster cluster;
  private Leadership leadership;
  private int featureLevel;
  private long tick;
  private long leaderSince;
  private long firstOfTerm = Long.MAX_VALUE;
  private @Nullable SnapshotOffer fetching;
  private @Nullable Snapshot fetched;
  private Lineage fetchedLineage = Lineage.NONE;
  private boolean upgradeInProgress;
  private boolean removed;
  private HealthState healthState = HealthState.HEALTHY;

  /// Whether the leader's heartbeat, or a reply to its own, has come since the last assessment.
  private boolean inContact;

  /// Whether the first election is still to be hastened.
  private boolean shortensElectionTimeout;

  /// The commit index when this member became the only one. Removed members may have seen it.
  private long knownToOthers;

  private boolean stopped;

  /// Invariant: applied ≤ dispatched.
  private long applied;

  private long lastCut;

  /// The highest index handed to the apply stage.
  private long dispatched;

  /// The term of the entry at `dispatched`.
  private long dispatchedTerm;

  /// Whether something during the last advance unblocked requests that it had left waiting.
  private boolean hasPendingWork;

  /// Messages that wait until a Ready is durable.
  private record Unsent(long number, List<Envelope> messages) {}

  /// The caller of the replica's own requests. Another thread that answers one must route the
  /// answer back to [#ownAnswer].
  public record OwnRequest(Purpose purpose) implements Caller {
    /// The reason for the request.
    public enum Purpose {
      PUBLISH,
      PROBE,
      DUTY
    }
  }

  /// A replica's initial state.
  ///
  /// @param lineage that of the state, which names the index that it has applied
  /// @param attributes what this member publishes
  public record Start(
      Cluster cluster, Lineage lineage, int featureLevel, MemberRecord.Attributes attributes) {}

  /// The replica's outputs.
  public record Ports(Stages stages, PeerSender outbox, Answers answers, ReplicaEvents events) {}

  public Replica(ReplicaConfig config, Raft raft, RequestIds ids, Start start, Ports ports) {
    this.config = config;
    this.raft = raft;
    this.ids = ids;
    this.cluster = start.cluster();
    this.applied = start.lineage().committed();
    this.dispatched = applied;
    this.lineage = new LineageTracker(raft, start.lineage());
    this.conflicts = new Conflicts((long) CONFLICT_ELECTIONS * config.timing().electionTicks());
    this.featureLevel = start.featureLevel();
    this.leadership = raft.status().leadership();
    this.publication = new Publication(config.self(), start.attributes());
    this.stages = ports.stages();
    this.outbox = ports.outbox();
    this.answers = ports.answers();
    this.events = ports.events();
    long session = ids.next();
    this.health = new Health(config.self(), session, config.timing().tickMillis());
    this.router =
        new ProposalRouter(config, raft, proposals, contacts, outbox, this::answer, session);
    this.commits = new HeldCommits(outbox, config.timing().busyAppends());
    this.retention = new LogRetention(config.catchUpEntries(), outbox);
    this.admission = new MembershipAdmission(config, raft, contacts);
    this.transfers = new LeadershipTransfers(raft, this::answer);
    this.removed = cluster.isRemoved(config.self());
    this.shortensElectionTimeout = config.timing().hastensFirstElection();
  }

  // ---- Inputs

  /// Accepts a request. It is answered exactly once.
  public void accept(Request request) {
    if (stopped) {
      answer(request.caller(), new Answer.Stopped());
      return;
    }
    switch (request) {
      case Request.Proposal proposal -> propose(proposal);
      case Request.ReadIndex read -> read(read.caller());
      case Request.ChangeMembership change -> changeMembership(change);
      case Request.MoveLeadership move ->
          transfers.start(move, tick + config.timing().requestTicks());
    }
  }

  private void propose(Request.Proposal proposal) {
    if (isFull()) {
      answer(proposal.caller(), new Answer.TooManyRequests());
    } else {
      enqueue(proposal);
    }
  }

  private void enqueue(Request.Proposal proposal) {
    proposals.add(
        new Waiting(
            proposal.id(),
            proposal.command(),
            null,
            proposal.onlyInTerm(),
            tick,
            tick + config.timing().requestTicks(),
            new Origin.Local(proposal.caller())));
  }

  private boolean isFull() {
    return proposals.size() >= config.backlog().maxPendingRequests()
        || proposals.bytes() >= config.backlog().maxPendingBytes()
        || dispatched - applied > config.backlog().maxUnapplied();
  }

  private void read(Caller caller) {
    if (reads.size() >= config.backlog().maxPendingRequests()) {
      answer(caller, new Answer.TooManyRequests());
      return;
    }
    reads.add(caller, tick + config.timing().requestTicks());
  }

  private void changeMembership(Request.ChangeMembership change) {
    Optional<MembershipRejection> rejection = admission.rejection(change.what(), cluster, tick);
    if (rejection.isPresent()) {
      answer(change.caller(), new Answer.MembershipRejected(rejection.get()));
    } else if (isFull()) {
      answer(change.caller(), new Answer.TooManyRequests());
    } else {
      proposals.add(
          new Waiting(
              change.id(),
              MemberCodec.change(change.id(), config.reconfiguration().maxLearners(), change.what())
                  .encode(),
              change.what(),
              0,
              tick,
              tick + config.timing().requestTicks(),
              new Origin.Local(change.caller())));
    }
  }

  /// Whether the messages that a peer has sent with this lineage may be passed to [#receive].
  ///
  /// @param onConflict is told why, if the peer is certainly of another history
  public boolean admits(MemberId from, Lineage theirs, Consumer<String> onConflict) {
    if (lineage.current().endsLike(theirs)) {
      return true;
    }
    Lineage own = lineage.current().committedUpTo(raft.committed());
    Optional<String> conflict = own.conflict(config.self(), from, theirs);
    conflict.ifPresent(onConflict);
    return conflict.isEmpty() && !own.isContradictedBy(theirs, raft.term());
  }

  /// This member or a peer has found that their lineages conflict.
  ///
  /// @throws OtherHistoryException if the other side is larger, and this member either has no
  ///   leader or may not have the only one. Members that it has removed do not count
  public void conflictsWith(MemberId peer, String conflict) {
    if (cluster.isRemoved(peer)) {
      return;
    }
    conflicts.add(peer, conflict, tick);
    List<String> withLargerSide = conflicts.withLargerSide(raft.membership());
    boolean hasLeader = raft.isLeader() || contacts.isConnected(leadership.leader());
    if (!withLargerSide.isEmpty()
        && (!hasLeader || conflicts.includesStranger(raft.membership()))) {
      throw OtherHistoryException.outnumbered(withLargerSide);
    }
  }

  /// Handles a message from another member that it [#admits].
  public void receive(MemberId from, PeerMessage message) {
    if (stopped) {
      return;
    }
    inContact |=
        raft.isLeader()
            ? message instanceof PeerMessage.Consensus(Message.HeartbeatReply _)
            : message instanceof PeerMessage.Consensus(Message.Heartbeat _)
                && from.equals(leadership.leader());
    switch (message) {
      case PeerMessage.Consensus(Message.InstallSnapshot(long term, Snapshot snapshot)) ->
          offered(new SnapshotOffer(from, term, snapshot));
      case PeerMessage.Consensus(Message consensus) -> raft.step(from, consensus);
      case PeerMessage.Forward forward -> router.forwarded(from, forward, tick);
      case PeerMessage.ForwardMembership forward -> router.forwarded(from, forward, tick);
      case PeerMessage.NotProposed(long sequence, List<Long> requestIds) ->
          requestIds.reversed().forEach(id -> proposals.again(id, sequence));
      case PeerMessage.ChangeRejected(long requestId, MembershipRejection reason) ->
          router.changeRejected(requestId, reason);
      case PeerMessage.SnapshotFailed _ -> raft.snapshotReport(from, false);
    }
  }

  /// A leader offers again until it has the acknowledgement, and so does its successor. The last
  /// fetched snapshot answers such an offer, because the leader has applied all of its entries.
  private void offered(SnapshotOffer offer) {
    long index = offer.snapshot().position().index();
    if (index <= dispatched) {
      install(offer, offer.snapshot());
    } else if (fetching == null && offer.term() >= leadership.term()) {
      Snapshot last = fetched;
      if (last == null || last.position().index() < dispatched || last.position().index() > index) {
        fetching = offer;
        fetched = null;
        stages.fetch(offer);
      } else {
        if (last.position().index() == dispatched && unsent.isEmpty()) {
          fetched = null; // One more offer shows that the leader's log does not reach back to it.
        }
        install(offer, last);
      }
    }
  }

  private void install(SnapshotOffer offer, Snapshot snapshot) {
    long before = raft.committed();
    raft.step(offer.from(), new Message.InstallSnapshot(offer.term(), snapshot));
    if (raft.committed() > before) {
      lineage.restart(fetchedLineage);
    }
  }

  /// An offered snapshot was fetched completely and verified.
  ///
  /// @param content its actual position and membership, at least as new as the offer
  public void snapshotFetched(SnapshotOffer offer, Snapshot content, Lineage ofContent) {
    fetching = null;
    fetched = content;
    fetchedLineage = ofContent;
    if (!stopped) {
      install(offer, content);
    }
  }

  public void snapshotFailed(SnapshotOffer offer) {
    fetching = null;
    outbox.send(offer.from(), new PeerMessage.SnapshotFailed());
  }

  /// All Readies up to this number are durable.
  public void synced(long readyNumber) {
    while (!unsent.isEmpty() && unsent.getFirst().number() <= readyNumber) {
      send(unsent.removeFirst().messages());
    }
    raft.synced(readyNumber);
  }

  /// The apply stage has reached this index. All reports up to it must already have been passed to
  /// [#applied(AppliedReport)].
  public void applied(long index) {
    if (index > applied) {
      Invariant.check(index <= dispatched, "applied is not ahead of committed", index, dispatched);
      applied = index;
      raft.applied(index);
      answerAll(reads.takeUpTo(applied), new Answer.ReadReady());
    }
  }

  /// The apply stage has applied entries that change the members, their attributes or the cluster's
  /// versions.
  public void applied(AppliedReport report) {
    for (MembershipChange change : report.changes()) {
      raft.applyMembership(change);
    }
    if (cluster.members().size() > 1 && report.cluster().members().size() == 1) {
      knownToOthers = raft.status().commit();
    }
    cluster = report.cluster();
    featureLevel = report.featureLevel();
    applied(report.index());
    events.clusterChanged(cluster);
    maybeUpgradeVersions();
    announceIfReady();
    if (cluster.isRemoved(config.self()) && !removed) {
      removed = true;
      events.removed();
    }
  }

  /// The state is durable up to this index. The log may be compacted there, except for the entries
  /// kept for slow followers.
  public void flushed(long index, LogRetention.Excess excess) {
    long cut = Math.min(index, retention.releasable(applied, excess, raft.status().peers()));
    if (cut > lastCut) {
      lastCut = cut;
      stages.log(new LogWork.Cut(cut));
    }
  }

  /// A member begins to fetch a snapshot from this one, which holds at least this index.
  public void snapshotOpened(MemberId reader, long index) {
    retention.snapshotOpened(reader, index);
  }

  /// A connection to a member is established.
  public void connected(MemberId peer) {
    contacts.connected(peer, tick);
    if (shortensElectionTimeout && isConnectedToQuorumSince(tick)) {
      shortensElectionTimeout = false;
      raft.shortenElectionTimeout();
    }
  }

  /// The last connection to a member has closed.
  public void disconnected(MemberId peer) {
    contacts.disconnected(peer);
    peerUnreachable(peer);
  }

  /// Messages to a member were lost.
  public void peerUnreachable(MemberId peer) {
    if (!stopped) {
      raft.peerUnreachable(peer);
    }
  }

  /// A peer reports that its history has removed this member and has a leader, as after
  /// `--force-new-cluster`. If this member went on, the cluster would serve two histories.
  ///
  /// @throws OtherHistoryException unless this member has stopped already
  public void superseded(MemberId peer, String conflict) {
    if (!stopped) {
      throw OtherHistoryException.supersededBy(peer, conflict);
    }
  }

  /// A peer reports that this member was removed. This member may never learn that the entry is
  /// committed, so a caller who asked for the removal is answered now.
  public void removalReported() {
    var removal = new MembershipRequest.Remove(config.self());
    if (cluster.apply(removal, config.reconfiguration().maxLearners())
        instanceof Cluster.Change.Accepted done) {
      answerAll(proposals.takeAskingFor(removal), new Answer.MembersChanged(done.after()));
    }
  }

  /// Notes that a probe or the operator has just seen the other members serve with a quorum. Repeat
  /// it while [HealthState#needsConfirmation].
  public void quorumConfirmed() {
    health.quorumConfirmed();
  }

  /// A peer's health report arrived at this time, on the clock of the [Readings].
  public void reported(MemberId from, Report report, long arrivalMillis) {
    health.receive(from, report, arrivalMillis);
  }

  /// Assesses this member's health. The driver calls it before every tick.
  public void assessHealth(Readings readings) {
    if (stopped) {
      return;
    }
    Health.Outcome outcome =
        health.tick(
            readings,
            new Health.Situation(
                raft.membership(),
                leadership.leader(),
                publication.isDone(),
                inContact,
                dispatched,
                applied,
                proposals.oldestTicks(tick) * config.timing().tickMillis(),
                proposals.bytes()));
    inContact = false;
    outcome.reports().forEach(outbox::report);
    raft.setDegraded(outcome.degraded());
    outcome.probeBytes().ifPresent(this::probe);
    if (!outcome.healthState().equals(healthState)) {
      healthState = outcome.healthState();
      events.healthChanged(healthState);
    }
    outcome.actions().forEach(events::drain);
  }

  /// Proposes a write without effect: checkpoints of the lease 0, which never exists. A full queue
  /// admits it, because load is no fault.
  private void probe(int bytes) {
    var padding = Collections.nCopies(bytes / (2 * Long.BYTES), new Remaining(0, 0));
    long id = ids.next();
    byte[] command = CommandCodec.encode(id, new Command.LeaseCheckpoint(padding));
    enqueue(new Request.Proposal(id, command, 0, new OwnRequest(OwnRequest.Purpose.PROBE)));
  }

  /// Advances the clock by one tick.
  public void tick() {
    if (stopped) {
      return;
    }
    tick++;
    commits.tick();
    lineage.noteCommit();
    raft.tick();
    expire(tick);
    transfers.expire(tick);
    publish();
    maybeUpgradeVersions();
    if (raft.isLeader()
        && tick % ((long) SNAPSHOT_CHECK_ELECTIONS * config.timing().electionTicks()) == 0) {
      giveUpLostSnapshots();
    }
  }

  /// Ends the waiting proposals and reads as their deadlines would.
  public void timeOutAll() {
    expire(Long.MAX_VALUE);
  }

  private void expire(long upToTick) {
    proposals.takeExpired(upToTick, this::timeOut);
    answerAll(reads.takeExpired(upToTick), new Answer.TimedOut(Answer.Cause.UNKNOWN));
  }

  private void timeOut(Waiting waiting) {
    if (waiting.origin instanceof Origin.Local(Caller caller)) {
      answer(
          caller,
          waiting.isProposed()
              ? new Answer.TimedOut(causeOfTimeout(waiting.arrived))
              : new Answer.NeverProposed());
    }
  }

  private Answer.Cause causeOfTimeout(long arrived) {
    long leaderLost = leaderSince - 2L * config.timing().electionTicks();
    if (arrived > leaderLost && arrived < leaderSince) {
      return Answer.Cause.LEADER_FAILED;
    }
    boolean connected =
        raft.isLeader()
            ? isConnectedToQuorumSince(arrived)
            : leadership.leader().isNone() || contacts.heldSince(leadership.leader(), arrived);
    return connected ? Answer.Cause.UNKNOWN : Answer.Cause.CONNECTION_LOST;
  }

  private boolean isConnectedToQuorumSince(long since) {
    var voters = cluster.membership();
    long held =
        voters.voters().stream()
            .filter(id -> id.equals(config.self()) || contacts.heldSince(id, since))
            .count();
    return held >= voters.quorum();
  }

  private void publish() {
    if (leadership.leader().isNone()) {
      return;
    }
    switch (publication.next(cluster)) {
      case NOTHING -> {}
      case PROPOSE -> proposeOwn(attributesCommand(), 0, OwnRequest.Purpose.PUBLISH);
      case READ -> read(new OwnRequest(OwnRequest.Purpose.PUBLISH));
    }
  }

  private Command attributesCommand() {
    MemberRecord.Attributes own = publication.attributes();
    return new Command.MemberAttributes(
        config.self().value(), own.name(), own.clientUrls(), own.apiVersion(), own.featureLevel());
  }

  private void maybeUpgradeVersions() {
    if (upgradeInProgress || !raft.isLeader()) {
      return;
    }
    VersionUpgrades.next(cluster, featureLevel, publication.attributes().featureLevel())
        .ifPresent(command -> {
          upgradeInProgress = true;
          proposeOwn(command, leadership.term(), OwnRequest.Purpose.DUTY);
        });
  }

  private void proposeOwn(Command command, long onlyInTerm, OwnRequest.Purpose purpose) {
    long id = ids.next();
    accept(
        new Request.Proposal(
            id, CommandCodec.encode(id, command), onlyInTerm, new OwnRequest(purpose)));
  }

  private void giveUpLostSnapshots() {
    for (Status.PeerStatus peer : raft.status().peers()) {
      if (peer.state() == Status.State.SNAPSHOTTING && !outbox.transfersSnapshotTo(peer.id())) {
        raft.snapshotReport(peer.id(), false);
      }
    }
  }

  /// Rejects all further requests, and answers the pending ones with `Stopped`.
  public void stop() {
    stopped = true;
    answerAll(proposals.takeAll(), new Answer.Stopped());
    answerAll(reads.takeExpired(Long.MAX_VALUE), new Answer.Stopped());
    transfers.stop();
  }

  /// If this member is the leader, transfers leadership to the best successor. Returns whether a
  /// transfer has started.
  public boolean maybeHandOver() {
    return raft.isLeader()
        && raft.bestSuccessor()
            .map(raft::transferLeadership)
            .filter(TransferOutcome.Started.class::isInstance)
            .isPresent();
  }

  // ---- Processing

  /// Acts on the inputs so far.
  public void advance() {
    if (stopped) {
      return;
    }
    hasPendingWork = false;
    if (!proposals.isIdle()) {
      router.proposeWaiting(leadership, cluster, commits);
    }
    if (reads.wantsRound()) {
      startReadRound();
    }
    for (int i = 0; i < MAX_READIES && raft.hasReady(); i++) {
      perform(raft.ready());
    }
  }

  /// Whether [#advance] has more to do without any new input.
  public boolean hasMore() {
    return !stopped && (hasPendingWork || raft.hasReady());
  }

  /// Whether a follower has not been told of a commit. The driver then calls [#releaseCommits]
  /// after a moment, unless an append has told it by then.
  public boolean holdsCommits() {
    return !commits.isEmpty();
  }

  /// Tells the followers of the commits that waited for an append.
  public void releaseCommits() {
    commits.release();
  }

  private void startReadRound() {
    if (!raft.isLeader() && !contacts.isConnected(leadership.leader())) {
      return;
    }
    long contextId = ids.next();
    switch (raft.readIndex(contextId)) {
      case ReadIndexOutcome.Accepted _ -> reads.start(contextId);
      case ReadIndexOutcome.NoLeader _, ReadIndexOutcome.TooManyRequests _ -> {}
    }
  }

  private void perform(Ready ready) {
    // New epochs are looked up before their entries are applied.
    var _ = lineage.current();
    if (ready.leadership() != null) {
      follow(ready.leadership());
    }
    send(ready.messagesNow());
    if (ready.snapshot() != null) {
      restore(ready.snapshot());
    }
    if (ready.awaitsSync()) {
      unsent.addLast(new Unsent(ready.number(), ready.messagesAfterSync()));
      stages.log(
          new LogWork.Persist(
              ready.number(), ready.snapshot(), ready.hardState(), ready.entries()));
    }
    if (!ready.committed().isEmpty()) {
      dispatch(ready.committed());
    }
    for (ReadState state : ready.readStates()) {
      reads.confirmed(state.contextId(), state.index());
    }
    ready.readsDropped().forEach(reads::dropped);
    hasPendingWork |= !ready.readsDropped().isEmpty();
    releaseReads();
  }

  private void follow(Leadership now) {
    hasPendingWork = true;
    boolean otherLeader =
        !now.leader().equals(leadership.leader()) || now.term() != leadership.term();
    leadership = now;
    if (otherLeader) {
      leaderSince = tick;
      firstOfTerm = Long.MAX_VALUE;
      upgradeInProgress = false;
    }
    transfers.leaderIs(now.leader());
    events.leadershipChanged(now);
  }

  private void send(List<Envelope> messages) {
    for (Envelope envelope : messages) {
      commits.send(envelope.to(), envelope.message(), raft.leadsSteadily());
    }
  }

  private void restore(Snapshot snapshot) {
    dispatched = snapshot.position().index();
    dispatchedTerm = snapshot.position().term();
    proposals.onEntriesSkipped();
    stages.apply(new ApplyWork.Restore(snapshot));
  }

  private void dispatch(List<Entry> committed) {
    var callers = new ArrayList<@Nullable Caller>(committed.size());
    for (Entry entry : committed) {
      Invariant.check(
          entry.index() == dispatched + 1, "commits follow one another", entry.index(), dispatched);
      dispatched = entry.index();
      if (entry.term() == leadership.term() && dispatched < firstOfTerm) {
        firstOfTerm = dispatched;
      }
      callers.add(proposals.size() == 0 ? null : callerOf(entry));
    }
    long term = committed.getLast().term();
    if (term > dispatchedTerm) {
      dispatchedTerm = term;
      proposals.lostBefore(term);
      hasPendingWork = true;
    }
    stages.apply(new ApplyWork.Entries(committed, callers));
  }

  private @Nullable Caller callerOf(Entry entry) {
    return switch (entry.type()) {
      case EPOCH -> null;
      case COMMAND -> proposals.take(CommandCodec.requestId(entry.data()));
      case MEMBERSHIP -> {
        MemberCodec.Asked asked = MemberCodec.maybeAsked(entry.data());
        yield asked == null ? null : proposals.take(asked.requestId());
      }
    };
  }

  /// Releases confirmed readers: at once if their index is applied, and through the apply stage if
  /// it is dispatched. The others wait for the commit.
  private void releaseReads() {
    answerAll(reads.takeUpTo(applied), new Answer.ReadReady());
    List<Caller> behindApply = reads.takeUpTo(dispatched);
    if (!behindApply.isEmpty()) {
      stages.apply(new ApplyWork.Reads(behindApply));
    }
  }

  private void answerAll(List<Caller> callers, Answer answer) {
    for (Caller caller : callers) {
      answer(caller, answer);
    }
  }

  private void answer(Caller caller, Answer answer) {
    if (caller instanceof OwnRequest own) {
      ownAnswer(own, answer);
    } else {
      answers.answer(caller, answer);
    }
  }

  /// Handles the answer to one of the replica's own requests.
  public void ownAnswer(OwnRequest own, Answer answer) {
    switch (own.purpose()) {
      case PROBE -> health.probeEnded(answer instanceof Answer.Applied);
      case DUTY -> upgradeInProgress = false;
      case PUBLISH -> {
        publication.ended(answer, cluster);
        announceIfReady();
      }
    }
  }

  private void announceIfReady() {
    if (publication.becomesReady(cluster)) {
      events.published();
    }
  }

  // ---- Queries

  /// Whether this member can serve linearizable reads without a ReadIndex round. It must be the
  /// leader and the only member, and have applied an entry of its term. Even a learner rules this
  /// out: it may apply and acknowledge a write before the leader does. A member that was just
  /// removed may do the same for entries that it knew to be committed.
  public boolean readsAlone() {
    return leadership.role() == RoleName.LEADER
        && raft.isLeader()
        && applied >= firstOfTerm
        && applied >= knownToOthers
        && cluster.members().size() == 1
        && cluster.isVoter(config.self());
  }

  /// Whether the member is this one or a connected one, and its removal would be proposed now.
  public boolean mayRemoveRunning(MemberId member) {
    var removal = new MembershipRequest.Remove(member);
    return (member.equals(config.self()) || contacts.isConnected(member))
        && !leadership.leader().isNone()
        && cluster.rejection(removal, config.reconfiguration().maxLearners()).isEmpty()
        && admission.rejection(removal, cluster, tick).isEmpty();
  }

  public Leadership leadership() {
    return leadership;
  }

  /// What peers must know with this member's messages. It is the same object until it changes,
  /// which a commit makes it do at the next tick.
  public Lineage lineage() {
    return lineage.current();
  }

  public Cluster cluster() {
    return cluster;
  }

  /// The highest committed index handed to the apply stage.
  public long committed() {
    return dispatched;
  }

  public int pendingRequests() {
    return proposals.size();
  }

  public Status status() {
    return raft.status();
  }
}
