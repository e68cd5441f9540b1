package io.kvorum.node.core.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.health.Report;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.raft.Entry;
import io.kvorum.node.core.raft.HardState;
import io.kvorum.node.core.raft.Leadership;
import io.kvorum.node.core.raft.LogPosition;
import io.kvorum.node.core.raft.LogView;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.Membership;
import io.kvorum.node.core.raft.MembershipChange;
import io.kvorum.node.core.raft.Message;
import io.kvorum.node.core.raft.Raft;
import io.kvorum.node.core.raft.RaftConfig;
import io.kvorum.node.core.raft.Restored;
import io.kvorum.node.core.raft.Snapshot;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// What a replica takes on, and what it rejects at once.
final class ReplicaTest {

  private static final int REQUEST_TICKS = 50;
  private static final int ELECTION_TICKS = 10;
  private static final long MAX_PENDING_BYTES = 10_000;
  private static final MemberId OTHER = new MemberId(2);
  private static final MemberId THIRD = new MemberId(3);
  private static final MembershipRequest ADD_LEARNER =
      new MembershipRequest.Add(OTHER, List.of("http://m2"), true);

  private final Map<String, Answer> answers = new LinkedHashMap<>();
  private final RequestIds ids = new RequestIds(100);

  private record Named(String name) implements Caller {}

  /// Stages that keep what they are given: the log at once, the rest for ever.
  private static final class Kept implements Stages, LogView, PeerSender, ReplicaEvents {
    final List<Entry> log = new ArrayList<>();
    LogPosition base = LogPosition.ZERO;

    @Override
    public void log(LogWork work) {
      if (work instanceof LogWork.Persist(long number, Snapshot state, _, List<Entry> entries)) {
        if (state != null) {
          base = state.position();
          log.clear();
        }
        log.addAll(entries);
        synced.add(number);
      } else if (work instanceof LogWork.Cut(long index)) {
        cut = index;
      }
    }

    long cut;

    final List<Long> synced = new ArrayList<>();

    @Override
    public void apply(ApplyWork work) {}

    final List<SnapshotOffer> fetches = new ArrayList<>();

    @Override
    public void fetch(SnapshotOffer offer) {
      fetches.add(offer);
    }

    @Override
    public long firstIndex() {
      return base.index() + 1;
    }

    @Override
    public long lastIndex() {
      return base.index() + log.size();
    }

    @Override
    public long term(long index) {
      return index == base.index() ? base.term() : log.get((int) (index - firstIndex())).term();
    }

    @Override
    public List<Entry> entries(long from, long until, long maxBytes) {
      return log.subList((int) (from - firstIndex()), (int) (until - firstIndex()));
    }

    final List<PeerMessage.Forward> forwarded = new ArrayList<>();
    final List<Long> rejectedMessages = new ArrayList<>();
    final List<Message.AppendAccepted> acknowledged = new ArrayList<>();
    boolean campaigns;

    @Override
    public void send(MemberId to, PeerMessage message) {
      campaigns |= message instanceof PeerMessage.Consensus(Message.PreVoteRequest _);
      if (message instanceof PeerMessage.Forward forward) {
        forwarded.add(forward);
      } else if (message instanceof PeerMessage.NotProposed rejection) {
        rejectedMessages.add(rejection.sequence());
      } else if (message instanceof PeerMessage.Consensus(Message.AppendAccepted accepted)) {
        acknowledged.add(accepted);
      }
    }

    @Override
    public void report(MemberId to, Report report) {}

    @Override
    public boolean transfersSnapshotTo(MemberId peer) {
      return false;
    }

    @Override
    public void leadershipChanged(Leadership leadership) {}

    @Override
    public void clusterChanged(Cluster cluster) {}

    boolean published;

    @Override
    public void published() {
      published = true;
    }

    @Override
    public void removed() {}
  }

  private Replica replica(Kept kept, long... voters) {
    return replica(kept, HardState.EMPTY, voters);
  }

  private Replica replica(Kept kept, HardState restored, long... voters) {
    var self = new MemberId(1);
    List<MemberId> all = LongStream.of(voters).mapToObj(MemberId::new).toList();
    var attributes = new MemberRecord.Attributes("m1", List.of(), "3.6.11", 1);
    Cluster cluster =
        Cluster.of(
            all.stream()
                .map(id ->
                    new MemberRecord(
                        id,
                        List.of("http://m" + id),
                        false,
                        id.equals(self) ? MemberRecord.Attributes.UNPUBLISHED : attributes))
                .toList());
    var raft =
        new Raft(
            RaftConfig.standard(self, ELECTION_TICKS, 1),
            new Restored(restored, LogPosition.ZERO, new Membership(all, List.of())),
            kept,
            new SplittableRandom(1),
            0);
    if (all.size() == 1) {
      raft.campaign();
    }
    var config =
        new ReplicaConfig(
            self,
            new ReplicaConfig.Timing(
                100, REQUEST_TICKS, ELECTION_TICKS, true, 10, Integer.MAX_VALUE),
            new ReplicaConfig.Backlog(100, MAX_PENDING_BYTES, 100),
            new ReplicaConfig.Reconfiguration(1, false),
            10);
    var start = new Replica.Start(cluster, Lineage.NONE, 1, attributes);
    Answers told =
        (caller, answer) -> {
          if (caller instanceof Named(String name)) {
            answers.put(name, answer);
          }
        };
    return new Replica(config, raft, ids, start, new Replica.Ports(kept, kept, told, kept));
  }

  private void propose(Replica replica, String name, int valueBytes, long onlyInTerm) {
    long id = ids.next();
    byte[] put =
        CommandCodec.encode(id, Command.Put.of(Bytes.utf8(name), Bytes.wrap(new byte[valueBytes])));
    replica.accept(new Request.Proposal(id, put, onlyInTerm, new Named(name)));
  }

  private static void run(Replica replica, Kept kept) {
    replica.advance();
    while (replica.hasMore() || !kept.synced.isEmpty()) {
      if (!kept.synced.isEmpty()) {
        replica.synced(kept.synced.removeFirst());
      }
      replica.advance();
    }
  }

  /// The others may cut a removed member off before it learns that the entry is committed.
  @Test
  void ownRemoval_isAnsweredWhenAPeerReportsIt() {
    Replica replica = replica(new Kept(), 1, 2, 3);
    var removal = new MembershipRequest.Remove(new MemberId(1));
    replica.accept(new Request.ChangeMembership(ids.next(), removal, new Named("removal")));
    propose(replica, "put", 1, 0);
    replica.removalReported();
    replica.stop();
    assertThat(answers.get("put")).isEqualTo(new Answer.Stopped());
    assertThat(answers.get("removal"))
        .isInstanceOfSatisfying(
            Answer.MembersChanged.class,
            changed -> assertThat(changed.cluster().members()).containsOnlyKeys(OTHER, THIRD));
  }

  /// Without a leader requests wait, and what they hold together is bounded.
  @Test
  void waitingRequests_areBoundedInBytes() {
    Replica replica = replica(new Kept(), 1, 2);
    for (int i = 0; i < 12; i++) {
      propose(replica, "p" + i, 1_000, 0);
    }
    assertThat(answers)
        .hasSize(2)
        .containsEntry("p10", new Answer.TooManyRequests())
        .containsEntry("p11", new Answer.TooManyRequests());
    for (int tick = 0; tick <= REQUEST_TICKS; tick++) {
      replica.tick();
    }
    propose(replica, "later", 1_000, 0);
    assertThat(answers).as("who gave up has made room").doesNotContainKey("later");
  }

  /// A doubled rejection would have a command proposed twice: by the one that was rejected, and by
  /// the one sent since.
  @Test
  void rejection_countsOnce_forTheMessageThatItAnswers() {
    var kept = new Kept();
    Replica replica = replica(kept, 1, 2, 3);
    replica.connected(OTHER);
    replica.receive(OTHER, heartbeat(2, 1));
    run(replica, kept);
    propose(replica, "p", 1, 0);
    run(replica, kept);
    assertThat(kept.forwarded).hasSize(1);
    PeerMessage.Forward first = kept.forwarded.getFirst();
    var rejection =
        new PeerMessage.NotProposed(
            first.sequence(), List.of(CommandCodec.requestId(first.commands().getFirst())));
    replica.receive(OTHER, rejection);
    run(replica, kept);
    assertThat(kept.forwarded).hasSize(2);
    replica.receive(OTHER, rejection);
    run(replica, kept);
    assertThat(kept.forwarded).hasSize(2);
  }

  /// Before the restart it may have proposed a duplicate, and a rejection would have it sent again.
  @Test
  void restartedMember_rejectsNothingOfATermThatItMayHaveLed() {
    var kept = new Kept();
    Replica replica = replica(kept, new HardState(3, new MemberId(1), 0), 1, 2, 3);
    for (long term = 2; term <= 4; term++) {
      byte[] command = CommandCodec.encode(ids.next(), new Command.ClusterVersion("9.9"));
      replica.receive(OTHER, new PeerMessage.Forward(1, term, term, List.<byte[]>of(command)));
    }
    run(replica, kept);
    assertThat(kept.rejectedMessages).containsExactly(4L);
  }

  /// etcd #15247 and #12528: a leader that was stuck revoked leases, and lived to propose it, when
  /// another had long been leading. What a leader decides belongs to its term.
  @Test
  void issue15247_whatALeaderDecided_isNotProposedInAnotherTerm() {
    var kept = new Kept();
    Replica replica = replica(kept, 1);
    run(replica, kept);
    long term = replica.leadership().term();
    int before = kept.log.size();
    propose(replica, "of another term", 1, term + 1);
    propose(replica, "of this term", 2, term);
    run(replica, kept);
    assertThat(answers).containsOnly(Map.entry("of another term", new Answer.NotLeader()));
    assertThat(kept.log.subList(before, kept.log.size()))
        .extracting(entry -> CommandCodec.decode(entry.data()))
        .contains(Command.Put.of(Bytes.utf8("of this term"), Bytes.wrap(new byte[2])))
        .doesNotContain(Command.Put.of(Bytes.utf8("of another term"), Bytes.wrap(new byte[1])));
  }

  /// A leader took what was sent to it along, or never got it: once the next one has committed
  /// anything that is certain, and the caller need not wait for its deadline.
  @Test
  void whatALeaderTookWithIt_goesToTheNext() {
    var kept = new Kept();
    Replica replica = replica(kept, 1, 2, 3);
    replica.connected(OTHER);
    replica.connected(THIRD);
    replica.receive(OTHER, heartbeat(1, 1));
    run(replica, kept);
    propose(replica, "p", 1, 0);
    run(replica, kept);
    replica.receive(THIRD, heartbeat(2, 1));
    run(replica, kept);
    assertThat(kept.forwarded).extracting(PeerMessage.Forward::term).containsExactly(1L);
    replica.receive(THIRD, append(2, 1));
    run(replica, kept);
    assertThat(kept.forwarded).extracting(PeerMessage.Forward::term).containsExactly(1L, 2L);
    assertThat(kept.forwarded.getLast().commands()).isEqualTo(kept.forwarded.getFirst().commands());
    replica.receive(THIRD, append(2, 2));
    run(replica, kept);
    assertThat(kept.forwarded).as("a later entry of the same term says nothing").hasSize(2);
  }

  /// What a snapshot holds is not seen entry by entry: the command may be in it.
  @Test
  void whatASnapshotMayHold_isNotProposedAgain() {
    var kept = new Kept();
    Replica replica = replica(kept, 1, 2, 3);
    replica.connected(OTHER);
    replica.connected(THIRD);
    replica.receive(OTHER, heartbeat(1, 1));
    run(replica, kept);
    propose(replica, "p", 1, 0);
    run(replica, kept);
    Snapshot content = snapshot(2, 5);
    replica.snapshotFetched(new SnapshotOffer(THIRD, 2, content), content, lineageAt(5));
    run(replica, kept);
    replica.receive(THIRD, heartbeat(3, 1));
    run(replica, kept);
    assertThat(kept.forwarded).hasSize(1);
  }

  private Replica leaderOfThree(Kept kept) {
    Replica replica = replica(kept, 1, 2, 3);
    while (!kept.campaigns) {
      replica.tick();
      run(replica, kept);
    }
    for (Message reply :
        List.of(
            new Message.PreVoteReply(1, true, LogPosition.ZERO), new Message.VoteReply(1, true))) {
      replica.receive(OTHER, new PeerMessage.Consensus(reply));
      run(replica, kept);
    }
    return replica;
  }

  /// Commits and flushes entries without the third member, and returns where the log is cut.
  private long writeUpTo(long index, Replica leader, Kept kept, LogRetention.Excess excess) {
    while (kept.lastIndex() < index) {
      propose(leader, "p", 1, 0);
      run(leader, kept);
      leader.receive(OTHER, accepted(kept.lastIndex()));
      run(leader, kept);
      leader.applied(kept.lastIndex());
    }
    leader.flushed(index, excess);
    return kept.cut;
  }

  private static PeerMessage accepted(long index) {
    return new PeerMessage.Consensus(new Message.AppendAccepted(1, index));
  }

  @Test
  void entriesAfterASnapshot_outlastItsTransfer_untilTheMemberHasCaughtUp() {
    var kept = new Kept();
    Replica leader = leaderOfThree(kept);
    var room = LogRetention.Excess.SMALL_STATE;
    assertThat(writeUpTo(50, leader, kept, room)).isEqualTo(40);
    leader.snapshotOpened(THIRD, 50);
    assertThat(writeUpTo(200, leader, kept, room)).as("it installs").isEqualTo(50);
    leader.receive(THIRD, accepted(120));
    assertThat(writeUpTo(250, leader, kept, room)).as("it catches up").isEqualTo(120);
    leader.receive(THIRD, accepted(250));
    assertThat(writeUpTo(255, leader, kept, room)).isEqualTo(245);
    assertThat(writeUpTo(300, leader, kept, room)).as("it is like any other").isEqualTo(290);
  }

  @Test
  void entriesAfterASnapshot_doNotFillTheDisk() {
    var kept = new Kept();
    Replica leader = leaderOfThree(kept);
    leader.snapshotOpened(THIRD, 20);
    assertThat(writeUpTo(100, leader, kept, new LogRetention.Excess(80, 80, 20))).isEqualTo(20);
    assertThat(writeUpTo(101, leader, kept, new LogRetention.Excess(81, 81, 21))).isEqualTo(91);
  }

  @Test
  void entriesOfALaggingFollower_areKeptWhileTheyFit() {
    var kept = new Kept();
    Replica leader = leaderOfThree(kept);
    leader.receive(THIRD, accepted(1));
    assertThat(writeUpTo(100, leader, kept, new LogRetention.Excess(0, 0, 0))).isEqualTo(1);
    assertThat(writeUpTo(101, leader, kept, new LogRetention.Excess(0, 2, 0))).isEqualTo(91);
  }

  private static Snapshot snapshot(long term, long index) {
    return new Snapshot(
        new LogPosition(term, index),
        new Membership(List.of(new MemberId(1), OTHER, THIRD), List.of()));
  }

  private static PeerMessage offer(long term, long index) {
    return new PeerMessage.Consensus(new Message.InstallSnapshot(term, snapshot(1, index)));
  }

  private static Lineage lineageAt(long index) {
    return new Lineage(StateOrigin.EMPTY, List.of(), index);
  }

  @Test
  void offerThatCrossesTheAcknowledgement_startsNoSecondFetch() {
    var kept = new Kept();
    Replica replica = replica(kept, 1, 2, 3);
    replica.receive(OTHER, offer(1, 5));
    replica.snapshotFetched(kept.fetches.getFirst(), snapshot(1, 5), lineageAt(5));
    for (long index = 6; index < 9; index++) {
      replica.receive(OTHER, offer(1, index));
      replica.advance();
    }
    assertThat(kept.acknowledged).as("before the installation is durable").isEmpty();
    run(replica, kept);
    kept.acknowledged.clear();
    replica.receive(OTHER, offer(1, 9));
    run(replica, kept);
    assertThat(kept.fetches).hasSize(1);
    assertThat(kept.acknowledged).containsExactly(new Message.AppendAccepted(1, 5));
    replica.receive(OTHER, offer(1, 10));
    assertThat(kept.fetches).as("the leader's log does not reach back to the first").hasSize(2);
  }

  @ParameterizedTest
  @CsvSource({"5, true", "7, true", "4, false"})
  void snapshotOfADeposedLeader_isInstalledIfTheNextHasAppliedAsMuch(long applied, boolean serves) {
    var kept = new Kept();
    Replica replica = replica(kept, 1, 2, 3);
    replica.receive(OTHER, offer(1, 3));
    replica.receive(THIRD, heartbeat(2, 1));
    replica.snapshotFetched(kept.fetches.getFirst(), snapshot(1, 5), lineageAt(5));
    run(replica, kept);
    replica.receive(THIRD, offer(2, applied));
    run(replica, kept);
    assertThat(kept.fetches).hasSize(serves ? 1 : 2);
    assertThat(kept.acknowledged)
        .isEqualTo(serves ? List.of(new Message.AppendAccepted(2, 5)) : List.of());
  }

  /// The sender of what came too late for its term has sent it to the next leader by then, or will.
  @Test
  void whatWasSentToALeader_isProposedInItsTermOrNotAtAll() {
    var kept = new Kept();
    Replica replica = replica(kept, 1);
    run(replica, kept);
    long term = replica.leadership().term();
    int before = kept.log.size();
    for (long meant = term; meant <= term + 1; meant++) {
      byte[] command = CommandCodec.encode(ids.next(), new Command.ClusterVersion("9." + meant));
      replica.receive(OTHER, new PeerMessage.Forward(1, meant, meant, List.<byte[]>of(command)));
    }
    run(replica, kept);
    assertThat(kept.log.subList(before, kept.log.size()))
        .extracting(entry -> CommandCodec.decode(entry.data()))
        .containsExactly(new Command.ClusterVersion("9." + term));
  }

  /// A learner may apply and acknowledge a write before its leader does.
  @Test
  void leaderWithALearner_doesNotReadAlone() {
    var kept = new Kept();
    Replica replica = replica(kept, 1);
    run(replica, kept);
    replica.applied(kept.lastIndex());
    assertThat(replica.readsAlone()).isTrue();

    replica.applied(commit(replica, kept, ADD_LEARNER));

    assertThat(replica.readsAlone()).as("reads alone beside a learner").isFalse();
  }

  /// The removed member may have applied and acknowledged a write that follows its removal.
  @Test
  void lastMember_readsAlone_onceItHasAppliedWhatTheRemovedOneKnew() {
    var kept = new Kept();
    Replica replica = replica(kept, 1);
    run(replica, kept);
    replica.applied(kept.lastIndex());
    replica.applied(commit(replica, kept, ADD_LEARNER));
    AppliedReport removal = commit(replica, kept, new MembershipRequest.Remove(OTHER));
    propose(replica, "put", 1, 0);
    run(replica, kept);

    replica.applied(removal);
    assertThat(replica.readsAlone()).as("reads alone before the put is applied").isFalse();

    replica.applied(kept.lastIndex());
    assertThat(replica.readsAlone()).isTrue();
  }

  /// Commits a change on the only voter. Returns what the apply stage will report.
  private AppliedReport commit(Replica replica, Kept kept, MembershipRequest request) {
    replica.accept(new Request.ChangeMembership(ids.next(), request, new Named("change")));
    run(replica, kept);
    Entry entry = kept.log.getLast();
    var accepted = (Cluster.Change.Accepted) replica.cluster().apply(request, 1);
    return new AppliedReport(
        entry.index(), List.of(MembershipChange.decode(entry.data())), accepted.after(), 1);
  }

  /// A client may ask for the cluster's version as soon as it is let in.
  @Test
  void memberIsReady_onceItKnowsTheVersionOfItsCluster() {
    var kept = new Kept();
    Replica replica = replica(kept, 1);
    run(replica, kept);
    replica.tick();
    run(replica, kept);
    Cluster known =
        replica
            .cluster()
            .withAttributes(new Command.MemberAttributes(1, "m1", List.of(), "3.6.11", 1));
    replica.applied(new AppliedReport(2, List.of(), known, 1));
    replica.ownAnswer(
        new Replica.OwnRequest(Replica.OwnRequest.Purpose.PUBLISH),
        new Answer.Applied(new Outcome.Recorded(1)));
    run(replica, kept);
    assertThat(kept.published).isFalse();
    assertThat(CommandCodec.decode(kept.log.getLast().data()))
        .as("proposed without waiting for a tick")
        .isEqualTo(new Command.ClusterVersion("3.6"));
    replica.applied(new AppliedReport(3, List.of(), known.withVersion("3.6"), 1));
    assertThat(kept.published).isTrue();
  }

  /// The random part of the timeout is left: it keeps members that start together apart.
  @Test
  void firstElection_comesSoon_onceAMajorityIsConnected() {
    assertThat(ticksToCampaign(1)).isGreaterThanOrEqualTo(ELECTION_TICKS);
    assertThat(ticksToCampaign(2)).isEqualTo(ticksToCampaign(1) - (ELECTION_TICKS - 3));
  }

  /// How long a member of five waits that reaches so many others.
  private int ticksToCampaign(int connected) {
    var kept = new Kept();
    Replica replica = replica(kept, 1, 2, 3, 4, 5);
    for (int peer = 2; peer < 2 + connected; peer++) {
      replica.connected(new MemberId(peer));
    }
    int ticks = 0;
    while (!kept.campaigns && ticks < 2 * ELECTION_TICKS) {
      replica.tick();
      run(replica, kept);
      ticks++;
    }
    return ticks;
  }

  /// What a caller is told when its time is over says what is known of the reason.
  @Test
  void timeouts_sayWhatIsKnown() {
    assertThat(timedOut(false, (_, _) -> {})).isEqualTo(new Answer.NeverProposed());
    assertThat(timedOut(true, (_, _) -> {})).isEqualTo(timedOut(Answer.Cause.UNKNOWN));
    assertThat(
            timedOut(
                true,
                (replica, tick) -> {
                  if (tick == REQUEST_TICKS / 2) {
                    replica.disconnected(OTHER);
                    replica.connected(OTHER);
                  }
                }))
        .isEqualTo(timedOut(Answer.Cause.CONNECTION_LOST));
    assertThat(
            timedOut(
                true,
                (replica, tick) -> {
                  if (tick >= 5) {
                    replica.receive(THIRD, heartbeat(2, tick));
                  }
                }))
        .isEqualTo(timedOut(Answer.Cause.LEADER_FAILED));
  }

  private static Answer timedOut(Answer.Cause cause) {
    return new Answer.TimedOut(cause);
  }

  private static PeerMessage heartbeat(long term, long round) {
    return new PeerMessage.Consensus(new Message.Heartbeat(term, 0, round));
  }

  /// An entry that follows the last one, committed.
  private static PeerMessage append(long term, long index) {
    var previous = new LogPosition(index == 1 ? 0 : term, index - 1);
    return new PeerMessage.Consensus(
        new Message.Append(term, previous, List.of(Entry.first(term, index, 0)), index));
  }

  /// What happens in a tick.
  private interface Happening {
    void in(Replica replica, int tick);
  }

  /// What becomes of a proposal that nobody commits.
  private Answer timedOut(boolean led, Happening happening) {
    answers.clear();
    var kept = new Kept();
    Replica replica = replica(kept, 1, 2, 3);
    replica.connected(OTHER);
    replica.connected(THIRD);
    if (led) {
      replica.receive(OTHER, heartbeat(1, 1));
      run(replica, kept);
    }
    propose(replica, "p", 1, 0);
    run(replica, kept);
    for (int tick = 1; tick <= REQUEST_TICKS + 1; tick++) {
      if (led) {
        replica.receive(OTHER, heartbeat(1, tick));
      }
      happening.in(replica, tick);
      replica.tick();
      run(replica, kept);
    }
    return answers.getOrDefault("p", new Answer.ReadReady());
  }
}
