package io.kvorum.node.server.cluster.corruption;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.replica.Cluster;
import io.kvorum.node.core.replica.MemberRecord;
import io.kvorum.node.core.replica.MemberRecord.Attributes;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Whom a member has to compare with.
final class StateComparisonTest {

  private static final Attributes PUBLISHED = new Attributes("m", List.of(), "3.6.0", 1);

  @Test
  void member_isAlone_untilItsLearnerHasStarted() {
    assertThat(StateComparison.isAlone(withLearner(Attributes.UNPUBLISHED))).isTrue();
    assertThat(StateComparison.isAlone(withLearner(PUBLISHED))).isFalse();
  }

  private static Cluster withLearner(Attributes learner) {
    return Cluster.of(
        List.of(
            new MemberRecord(new MemberId(1), List.of(), false, PUBLISHED),
            new MemberRecord(new MemberId(2), List.of(), true, learner)));
  }
}
