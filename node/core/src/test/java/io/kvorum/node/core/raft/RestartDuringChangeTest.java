package io.kvorum.node.core.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// All members restart while a membership change is under way. Whatever each has of it, they elect
/// a leader.
final class RestartDuringChangeTest {

  private static final LogPosition BOOTSTRAPPED = new LogPosition(1, 1);
  private static final long TERM = 2;
  private static final long CHANGE_INDEX = 2;
  private static final int ELECTION_TICKS = 10;
  private static final byte[] NO_CONTEXT = {};

  /// What a member's disk holds: how many entries of the term, and the commit index.
  private enum Disk {
    NOTHING(0, 1),
    CHANGE(1, 1),
    CHANGE_AND_MORE(2, 1),
    COMMITTED_CHANGE(1, CHANGE_INDEX),
    COMMITTED_CHANGE_AND_MORE(2, CHANGE_INDEX);

    final int entries;
    final long commit;

    Disk(int entries, long commit) {
      this.entries = entries;
      this.commit = commit;
    }
  }

  private record SentMessage(MemberId from, Envelope envelope) {}

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void promotion(int voters) {
    var learner = new MemberId(voters + 1L);
    assertLeaderFromAllDisks(
        Membership.of(ids(voters), List.of(learner)),
        new MembershipChange.Promote(learner, NO_CONTEXT));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void newVoter(int voters) {
    assertLeaderFromAllDisks(
        Membership.of(ids(voters), List.of()),
        new MembershipChange.AddVoter(new MemberId(voters + 1L), NO_CONTEXT));
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3, 4})
  void removal(int voters) {
    assertLeaderFromAllDisks(
        Membership.of(ids(voters), List.of()),
        new MembershipChange.Remove(new MemberId(voters), NO_CONTEXT));
  }

  private static List<MemberId> ids(long count) {
    return LongStream.rangeClosed(1, count).mapToObj(MemberId::new).toList();
  }

  /// The change is about the member with the highest ID.
  private static void assertLeaderFromAllDisks(Membership before, MembershipChange change) {
    Disk[] kinds = Disk.values();
    long members = change.member().value();
    var stuck = new ArrayList<List<Disk>>();
    for (int number = 0; number < Math.pow(kinds.length, (double) members); number++) {
      var disks = new ArrayList<Disk>();
      for (int rest = number; disks.size() < members; rest /= kinds.length) {
        disks.add(kinds[rest % kinds.length]);
      }
      if (isPossible(before, disks) && !electsLeader(before, change, disks)) {
        stuck.add(disks);
      }
    }
    assertThat(stuck).isEmpty();
  }

  /// A change is committed only if a majority of the old voters has it.
  private static boolean isPossible(Membership before, List<Disk> disks) {
    long holders =
        disks.stream().limit(before.voters().size()).filter(disk -> disk.entries > 0).count();
    return holders >= before.quorum()
        || disks.stream().allMatch(disk -> disk.commit < CHANGE_INDEX);
  }

  private static boolean electsLeader(
      Membership before, MembershipChange change, List<Disk> disks) {
    var sentMessages = new ArrayDeque<SentMessage>();
    var members = new ArrayList<Member>();
    for (Disk disk : disks) {
      members.add(new Member(new MemberId(members.size() + 1L), before, change, disk));
    }
    for (int tick = 0; tick < 30 * ELECTION_TICKS; tick++) {
      for (Member member : members) {
        member.raft.tick();
        sentMessages.addAll(member.drain());
      }
      for (SentMessage sentMessage = sentMessages.poll();
          sentMessage != null;
          sentMessage = sentMessages.poll()) {
        Member to = members.get((int) sentMessage.envelope().to().value() - 1);
        to.raft.step(sentMessage.from(), sentMessage.envelope().message());
        sentMessages.addAll(to.drain());
      }
      if (members.stream().anyMatch(member -> member.raft.leadsSteadily())) {
        return true;
      }
    }
    return false;
  }

  private static final class Member {
    private final MemberId id;
    private final MemoryLog log = new MemoryLog(BOOTSTRAPPED);
    private Raft raft;

    /// Fills the disk as a leader of the term would have, and restarts from it.
    Member(MemberId id, Membership before, MembershipChange change, Disk disk) {
      this.id = id;
      List<Entry> entries =
          List.of(
              new Entry(TERM, CHANGE_INDEX, EntryType.MEMBERSHIP, change.encode()),
              Entry.first(TERM, CHANGE_INDEX + 1, 0));
      raft = start(before);
      var append =
          new Message.Append(TERM, BOOTSTRAPPED, entries.subList(0, disk.entries), disk.commit);
      raft.step(new MemberId(id.value() == 1 ? 2 : 1), append);
      List<SentMessage> _ = drain();
      raft = start(before);
      assertThat(raft.status().commit()).isEqualTo(disk.commit);
    }

    private Raft start(Membership membership) {
      return new Raft(
          RaftConfig.standard(id, ELECTION_TICKS, 1),
          new Restored(log.hardState(), BOOTSTRAPPED, membership),
          log,
          new SplittableRandom(id.value()),
          0);
    }

    /// Syncs and applies everything, and returns what is sent.
    List<SentMessage> drain() {
      var sent = new ArrayList<SentMessage>();
      while (raft.hasReady()) {
        Ready ready = raft.ready();
        log.write(ready);
        log.sync(ready.number());
        raft.synced(ready.number());
        ready.messagesNow().forEach(envelope -> sent.add(new SentMessage(id, envelope)));
        ready.messagesAfterSync().forEach(envelope -> sent.add(new SentMessage(id, envelope)));
        for (Entry entry : ready.committed()) {
          if (entry.type() == EntryType.MEMBERSHIP) {
            Membership _ = raft.applyMembership(MembershipChange.decode(entry.data()));
          }
          raft.applied(entry.index());
        }
      }
      return sent;
    }
  }
}
