package io.kvorum.node.server.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.server.api.OpenStreams;
import io.kvorum.node.transport.limits.ClientMemory;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.node.transport.rpc.CallScope;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/// How a planned move ends streams.
final class DepartureTest {
  @Test
  void fewStreams_areNotSpread() {
    assertThat(endsOf(20)).isEmpty();
  }

  @Test
  void manyStreams_endEvenlyInTheSecondOfTwoSeconds() {
    List<Duration> ends = endsOf(1_000);

    assertThat(ends).hasSize(1_000);
    for (int i = 0; i < ends.size(); i++) {
      assertThat(ends.get(i)).isBetween(Duration.ofMillis(999L + i), Duration.ofMillis(1_020L + i));
    }
  }

  private static List<Duration> endsOf(int count) {
    var memory = new ClientMemory(Machine.ofProcess(), 1 << 20);
    var streams = new OpenStreams();
    var ends = new ArrayList<Duration>();
    var nanos = new AtomicLong();
    for (int i = 0; i < count; i++) {
      var _ =
          streams.registerResumable(
              CallScope.withoutCancellation(memory.own()),
              _ -> ends.add(Duration.ofNanos(nanos.get())));
    }
    Departure.spread(streams, nanos::get, nanos::addAndGet);
    return ends;
  }
}
