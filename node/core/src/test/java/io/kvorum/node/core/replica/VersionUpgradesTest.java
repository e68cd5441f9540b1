package io.kvorum.node.core.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.raft.MemberId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// When the feature level rises from 1, among members of later versions.
final class VersionUpgradesTest {

  private static final int NOT_STARTED = 0;

  @Test
  void level_risesToWhatAllMembersOffer() {
    assertThat(next(3, 3, 2, 3)).contains(new Command.FeatureLevel(2));
  }

  @Test
  void level_waitsForTheLastMember() {
    assertThat(next(2, 2, 2, 1)).isEmpty();
    assertThat(next(2, 2, 2, NOT_STARTED)).isEmpty();
  }

  /// The log still has what it offered before it was taken back.
  @Test
  void leaderThatWasTakenBack_raisesNothing() {
    assertThat(next(1, 2, 2, 2)).isEmpty();
  }

  private static Optional<Command> next(int ofLeader, int... published) {
    var members = new ArrayList<MemberRecord>();
    for (int level : published) {
      MemberRecord.Attributes attributes =
          level == NOT_STARTED
              ? MemberRecord.Attributes.UNPUBLISHED
              : new MemberRecord.Attributes("m", List.of(), "3.6.0", level);
      members.add(new MemberRecord(new MemberId(members.size() + 1), List.of(), false, attributes));
    }
    return VersionUpgrades.next(Cluster.of(members).withVersion("3.6"), 1, ofLeader);
  }
}
