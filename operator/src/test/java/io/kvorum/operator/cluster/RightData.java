package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreClusterStatus;
import java.util.BitSet;

/// What a cluster may serve after a restore. It knows only what clients were told, and nothing of
/// timelines.
///
/// Invariant: a restore brings the newest acknowledged data that any backup knows of, or the point
/// that was named, or it stops. A store that began empty instead says so.
final class RightData {
  private BitSet acknowledged = new BitSet();

  /// The writes to copies that nobody has declared a drill. A copy looks like a move.
  private final BitSet ofCopies = new BitSet();

  /// Clients have seen these writes, and a backup or a volume has them.
  void acknowledge(FakeBucket.Data data) {
    acknowledged = data.writes();
  }

  void acknowledgeAtCopy(FakeBucket.Data data) {
    ofCopies.or(data.writes());
  }

  void requireNewest(FakeBucket.Data served) {
    var lost = (BitSet) acknowledged.clone();
    lost.andNot(served.writes());
    assertThat(lost.stream()).as("acknowledged writes that are lost in silence").isEmpty();
    var foreign = (BitSet) served.writes().clone();
    foreign.andNot(acknowledged);
    foreign.andNot(ofCopies);
    assertThat(foreign.stream()).as("writes of a drill that come in silence").isEmpty();
  }

  static void requirePoint(FakeBucket.Data served, FakeBucket.Data point) {
    assertThat(served.writes())
        .as("the writes at the point that was named")
        .isEqualTo(point.writes());
  }

  static void requireSaysEmpty(StoreClusterStatus status) {
    assertThat(status.conditions())
        .as("the conditions of a store that began empty")
        .anyMatch(condition -> condition.getReason().equals(Reason.STARTED_EMPTY.text()));
  }
}
