package io.kvorum.node.core.kv.store;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class RecentRevisionsTest {

  /// Every second entry is a write. The larger start lets the low halves wrap around.
  @ParameterizedTest
  @ValueSource(longs = {1, (5L << 32) - 9_000})
  void revisionAtAnIndex_isExactOrUnknown(long start) {
    var revisions = new RecentRevisions();
    for (long i = 0; i <= 20_000; i++) {
      revisions.add(start + i, start + i / 2);
    }
    AppliedState older = AppliedState.INITIAL.applied(start + 19_000, 1).atRevision(start + 9_500);
    assertThat(revisions.at(start + 15_001, older)).hasValue(start + 7_500);
    assertThat(revisions.at(start + 19_001, older)).as("after the state").isEmpty();
    assertThat(revisions.at(start + 100, older)).as("overwritten").isEmpty();

    var afterARestart = new RecentRevisions();
    assertThat(afterARestart.at(start + 19_000, older)).hasValue(start + 9_500);
    assertThat(afterARestart.at(start + 18_999, older)).isEmpty();
    assertThat(afterARestart.at(0, older)).isEmpty();
  }
}
