package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.client.identity.Identity;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// A Pod of another cluster has got a member's address, and the status of the member's Pod is late.
final class StrangerSimulationTest {

  private final ClusterSimulation world = new ClusterSimulation(3, false);

  /// Upstream etcd with authentication tells no host, so there it takes a record to know better.
  @ParameterizedTest
  @CsvSource({
    "demo-1, other-1.other-peer.test.svc",
    "demo-3, other-1.other-peer.test.svc",
    "demo-2,"
  })
  void member_isNotReplaced(String pod, @Nullable String host) {
    runFor(Duration.ofMinutes(3));
    assertThat(world.converged()).isTrue();

    world.strangers.put(pod, new Identity(0xbad, 0xbad, host == null ? Set.of() : Set.of(host)));
    runFor(Duration.ofSeconds(50));
    world.strangers.clear();
    runFor(Duration.ofMinutes(3));

    assertThat(world.members()).isEqualTo(List.of("demo-1", "demo-2", "demo-3"));
    assertThat(world.converged()).isTrue();
  }

  private void runFor(Duration time) {
    Instant end = world.now.plus(time);
    while (world.now.isBefore(end)) {
      world.tick(Duration.ofSeconds(2));
      world.perform(Planner.next(world.desired, world.observe()).step());
    }
  }
}
