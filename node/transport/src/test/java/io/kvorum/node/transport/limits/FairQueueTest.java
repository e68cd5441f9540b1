package io.kvorum.node.transport.limits;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FairQueueTest {
  private final FairQueue<String> queue = new FairQueue<>(_ -> 1);

  @Test
  void tenantWithManyUsersAndConnections_getsOneShare() {
    for (int i = 0; i < 200; i++) {
      queue.add(Flow.ofUser("user" + i, "/loud/", new Object()), "loud");
    }
    Flow quiet = Flow.ofUser("user", "/quiet/", new Object());
    List.of("a", "b", "c").forEach(item -> queue.add(quiet, item));

    assertThat(Stream.generate(queue::remove).limit(6))
        .containsExactly("loud", "a", "loud", "b", "loud", "c");
  }

  @Test
  void connectionsOfOneOwner_takeTurns() {
    Flow first = Flow.ofUser("user", "", new Object());
    Flow second = Flow.ofUser("user", "", new Object());
    List.of("a", "b", "c").forEach(item -> queue.add(first, item));
    List.of("x", "y", "z").forEach(item -> queue.add(second, item));
    queue.cancel(second, "y");

    assertThat(Stream.generate(queue::remove).limit(5)).containsExactly("a", "x", "b", "z", "c");
    assertThat(queue.peek()).isNull();
  }

  @Test
  void newConnection_doesNotClearWhatItsOwnerSpent() {
    Flow old = Flow.ofUser("loud", "", new Object());
    queue.spent(old, 1_000);
    queue.add(Flow.ofUser("loud", "", new Object()), "loud");
    queue.add(old, "old");
    queue.add(Flow.ofUser("quiet", "", new Object()), "quiet");

    assertThat(queue.remove()).isEqualTo("quiet");
  }
}
