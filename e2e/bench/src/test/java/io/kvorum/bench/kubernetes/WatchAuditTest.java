package io.kvorum.bench.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.proto.mvcc.Event;
import io.kvorum.node.proto.mvcc.KeyValue;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class WatchAuditTest {

  private final List<String> faults = new ArrayList<>();
  private final WatchAudit audit = new WatchAudit(10, faults::add);

  private static Event creation(long revision) {
    return Event.newBuilder()
        .setKv(KeyValue.newBuilder().setCreateRevision(revision).setModRevision(revision))
        .build();
  }

  @Test
  void lagRunsFromTheAnswerToTheEvent() {
    audit.received(creation(10), 100);
    audit.acknowledged(10, 900);
    assertThat(audit.worstLagNanos(1_000)).isZero();

    audit.acknowledged(12, 1_000);
    assertThat(audit.hasCaughtUp()).isFalse();
    assertThat(audit.worstLagNanos(1_030)).isEqualTo(30);

    audit.received(creation(12), 1_050);
    assertThat(audit.hasCaughtUp()).isTrue();
    assertThat(audit.worstLagNanos(9_000)).isEqualTo(50);
    assertThat(faults).isEmpty();
  }

  @Test
  void skippedEventIsFoundBeforeAndAfterItsAnswer() {
    audit.acknowledged(10, 0);
    audit.received(creation(12), 0);
    audit.acknowledged(11, 0);

    assertThat(faults).containsExactly(WatchAudit.MISSING, WatchAudit.MISSING);
  }

  @Test
  void repeatedAndOlderEventsAreFaults() {
    List.of(9, 11, 11, 10).forEach(revision -> audit.received(creation(revision), 0));

    assertThat(faults).hasSize(3).containsOnly(WatchAudit.DISORDERED);
  }

  @Test
  void changeNeedsThePreviousValue() {
    audit.received(Event.newBuilder().setKv(KeyValue.newBuilder().setModRevision(10)).build(), 0);

    assertThat(faults).containsExactly(WatchAudit.NO_PREVIOUS);
  }
}
