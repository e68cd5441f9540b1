package io.kvorum.node.core.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.health.Report;
import io.kvorum.node.core.raft.LogPosition;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.Message;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class HeldCommitsTest implements PeerSender {

  private static final MemberId FOLLOWER = new MemberId(2);
  private static final Message COMMIT = new Message.Commit(1, 5);

  private final List<Message> sent = new ArrayList<>();
  private final HeldCommits commits = new HeldCommits(this, 1);

  private static Message appendAfter(long index) {
    return new Message.Append(1, new LogPosition(1, index), List.of(), 5);
  }

  @BeforeEach
  void passABusyTick() {
    commits.send(FOLLOWER, appendAfter(4), true);
    commits.tick();
    sent.clear();
  }

  @Test
  void commit_ridesWithTheNextAppend() {
    commits.send(FOLLOWER, COMMIT, true);
    commits.send(FOLLOWER, appendAfter(5), true);
    commits.release();
    assertThat(sent).containsExactly(appendAfter(5));
  }

  @Test
  void commit_goesBeforeAnAppendThatCannotCarryIt() {
    commits.send(FOLLOWER, COMMIT, true);
    commits.send(FOLLOWER, appendAfter(4), true);
    assertThat(sent).containsExactly(COMMIT, appendAfter(4));
  }

  @Test
  void commit_withoutAnAppend_waitsForItsRelease() {
    commits.send(FOLLOWER, COMMIT, true);
    assertThat(sent).isEmpty();
    assertThat(commits.isEmpty()).isFalse();
    commits.release();
    assertThat(sent).containsExactly(COMMIT);
  }

  @Test
  void followerWithAWrite_hearsAtOnce_untilThatIsCommitted() {
    commits.await(FOLLOWER, 6);

    for (int index = 5; index <= 7; index++) {
      commits.send(FOLLOWER, new Message.Commit(1, index), true);
    }

    assertThat(sent).containsExactly(COMMIT, new Message.Commit(1, 6));
  }

  @Test
  void followerWithARead_hearsOfItsIndexAtOnce() {
    var read = new Message.ReadIndexReply(1, 1, 6);

    commits.send(FOLLOWER, COMMIT, true);
    commits.send(FOLLOWER, read, true);
    commits.send(FOLLOWER, new Message.Commit(1, 6), true);

    assertThat(sent).containsExactly(COMMIT, read, new Message.Commit(1, 6));
  }

  @Test
  void leader_thatIsQuietOrChanging_holdsNothing() {
    commits.send(FOLLOWER, COMMIT, false);
    commits.tick();
    commits.send(FOLLOWER, COMMIT, true);
    assertThat(sent).containsExactly(COMMIT, COMMIT);
  }

  @Override
  public void send(MemberId to, PeerMessage message) {
    sent.add(((PeerMessage.Consensus) message).message());
  }

  @Override
  public void report(MemberId to, Report report) {}

  @Override
  public boolean transfersSnapshotTo(MemberId peer) {
    return false;
  }
}
