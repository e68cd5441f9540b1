package io.kvorum.node.core.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/// Entries leave the memory as soon as nobody is expected to ask for them: what stays longer
/// outlives young collections, and dies where garbage is expensive.
class ReleasedEntriesTest {
  private static final MemberId SELF = new MemberId(1);
  private static final MemberId QUICK = new MemberId(2);
  private static final MemberId SLOW = new MemberId(3);
  private static final LogPosition BOOTSTRAPPED = new LogPosition(1, 1);
  private static final int ENTRIES = 10;

  private final MemoryLog disk = new MemoryLog(BOOTSTRAPPED);
  private int reads;
  private Raft raft = start(List.of(SELF));

  private Raft start(List<MemberId> voters) {
    return new Raft(
        RaftConfig.standard(SELF, 10, 1),
        new Restored(disk.hardState(), BOOTSTRAPPED, Membership.of(voters, List.of())),
        new Watched(),
        new SplittableRandom(1),
        0);
  }

  /// Counts how often entries are read from the disk.
  private final class Watched implements LogView {
    @Override
    public long firstIndex() {
      return disk.firstIndex();
    }

    @Override
    public long lastIndex() {
      return disk.lastIndex();
    }

    @Override
    public long term(long index) {
      return disk.term(index);
    }

    @Override
    public List<Entry> entries(long from, long until, long maxBytes) {
      reads++;
      return disk.entries(from, until, maxBytes);
    }
  }

  private void run() {
    while (raft.hasReady()) {
      Ready ready = raft.ready();
      disk.write(ready);
      disk.sync(ready.number());
      raft.synced(ready.number());
      if (!ready.committed().isEmpty()) {
        raft.applied(ready.committed().getLast().index());
      }
    }
  }

  private void step(MemberId from, Message message) {
    raft.step(from, message);
    run();
  }

  private void propose() {
    for (int i = 0; i < ENTRIES; i++) {
      raft.propose(List.of(new byte[] {1}));
      run();
    }
  }

  private boolean isInMemory(long index) {
    int before = reads;
    assertThat(raft.log.slice(index, index + 1, 1)).hasSize(1);
    return reads == before;
  }

  @Test
  void applied_inAClusterOfOne() {
    raft.campaign();
    run();
    propose();
    long last = raft.log.lastIndex();
    assertThat(isInMemory(last - 1)).isFalse();
    assertThat(isInMemory(last)).as("the last one, whose term is asked for").isTrue();
  }

  @Test
  void applied_andHeldByEveryFollowerThatAnswers() {
    raft = start(List.of(SELF, QUICK, SLOW));
    raft.campaign();
    run();
    step(QUICK, new Message.PreVoteReply(2, true, BOOTSTRAPPED));
    step(QUICK, new Message.VoteReply(2, true));
    propose();
    long last = raft.log.lastIndex();
    step(QUICK, new Message.AppendAccepted(2, last));
    assertThat(raft.log.applied()).isEqualTo(last);
    assertThat(isInMemory(2)).as("the slow one lacks it").isTrue();
    step(SLOW, new Message.AppendAccepted(2, last));
    propose();
    step(QUICK, new Message.AppendAccepted(2, raft.log.lastIndex()));
    assertThat(isInMemory(2)).isFalse();
    assertThat(isInMemory(last + 1)).isTrue();
  }
}
