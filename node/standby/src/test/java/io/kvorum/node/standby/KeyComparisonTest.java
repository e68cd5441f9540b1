package io.kvorum.node.standby;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.RangeResponse;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/// A comparison of many pages, while the source is written and compacted.
final class KeyComparisonTest {
  private static final int KEYS = 2_000;

  private final Set<Long> revisionsRead = new TreeSet<>();
  private long compactRevision;

  /// Each revision costs the standby a count of all remaining keys.
  @Test
  void pages_shareFewRevisions_andOutliveACompaction() throws Exception {
    var comparison = new KeyComparison(this::oneKey, this::oneKey);
    var percents = new TreeSet<Integer>();
    for (long newest = 1; !comparison.isDone(); newest++) {
      compactRevision = newest < 700 ? 0 : 600;
      comparison.comparePage(newest);
      percents.add(comparison.percent());
    }
    assertThat(revisionsRead).containsExactly(1L, 513L, 701L, 1_213L, 1_725L);
    assertThat(percents).hasSize(21).endsWith(100);
  }

  /// Key N has N zeros, so each key directly follows the one before.
  private RangeResponse oneKey(RangeRequest request) throws StoreFailure {
    if (request.getRevision() < compactRevision) {
      throw new StoreFailure(StoreFailure.Side.SOURCE, StoreFailure.Kind.COMPACTED, "compacted");
    }
    revisionsRead.add(request.getRevision());
    int count = KEYS + 1 - request.getKey().size();
    var page = RangeResponse.newBuilder().setCount(count).setMore(count > 1);
    page.addKvsBuilder().setKey(request.getKey());
    return page.build();
  }
}
