package io.kvorum.node.server.cluster.corruption;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.raft.MemberId;
import org.junit.jupiter.api.Test;

/// Which comparisons may share one hash of the state.
final class SharedHashTest {

  private static final long REVISION = 90;
  private static final long COMPACTED = 40;
  private static final MemberId FIRST = new MemberId(1);
  private static final MemberId SECOND = new MemberId(2);
  private static final MemberId THIRD = new MemberId(3);

  private final SharedHash hash = new SharedHash(new HashPoint(100, REVISION), COMPACTED, FIRST);

  @Test
  void eachMember_getsItOnce_soAConfirmationReadsAgain() {
    assertThat(hash.tryClaim(FIRST, REVISION, COMPACTED, 0)).isFalse();
    assertThat(hash.tryClaim(SECOND, REVISION, COMPACTED, 0)).isTrue();
    assertThat(hash.tryClaim(SECOND, REVISION, COMPACTED, 0)).isFalse();
    assertThat(hash.tryClaim(THIRD, 0, COMPACTED, 0)).isTrue();
  }

  @Test
  void otherRevisions_needAnotherHash() {
    assertThat(hash.tryClaim(SECOND, REVISION + 1, COMPACTED, 0)).isFalse();
    assertThat(hash.tryClaim(SECOND, 0, COMPACTED + 1, 0)).isFalse();
  }

  @Test
  void finishedHash_lastsTenTimesAsLongAsItTook() {
    hash.computed(100, 105);
    assertThat(hash.tryClaim(SECOND, 0, COMPACTED, 154)).isTrue();
    assertThat(hash.tryClaim(THIRD, 0, COMPACTED, 155)).isFalse();
  }

  @Test
  void failedHash_isNotShared() {
    hash.result.completeExceptionally(new IllegalStateException("too many requests"));
    assertThat(hash.tryClaim(SECOND, 0, COMPACTED, 0)).isFalse();
  }
}
