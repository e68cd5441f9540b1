package io.kvorum.node.core.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.raft.MemberId;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/// Which changes of the membership are too dangerous at the moment.
final class ReconfigurationRulesTest {

  private static final MemberId SELF = new MemberId(1);

  /// Members that have just found each other.
  private static final ReconfigurationRules.Contacts FRESH =
      new ReconfigurationRules.Contacts() {
        @Override
        public boolean held(MemberId member) {
          return false;
        }

        @Override
        public boolean down(MemberId member) {
          return false;
        }
      };

  @Test
  void learner_isTakenAtOnce_andVoterWaits() {
    var attributes = new MemberRecord.Attributes("m", List.of(), "3.6.11", 1);
    List<MemberRecord> members =
        LongStream.rangeClosed(1, 3)
            .mapToObj(id ->
                new MemberRecord(new MemberId(id), List.of("http://m" + id), false, attributes))
            .toList();
    var rules = new ReconfigurationRules(Cluster.of(members), SELF, FRESH);
    assertThat(rules.rejection(added(true))).isEmpty();
    assertThat(rules.rejection(added(false))).contains(MembershipRejection.UNHEALTHY);
  }

  private static MembershipRequest.Add added(boolean learner) {
    return new MembershipRequest.Add(new MemberId(4), List.of("http://m4"), learner);
  }
}
