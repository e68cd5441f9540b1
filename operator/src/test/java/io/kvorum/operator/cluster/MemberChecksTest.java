package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.javaoperatorsdk.operator.processing.event.ResourceID;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class MemberChecksTest {
  private static final Duration BOUND = Duration.ofMinutes(1);
  private static final ResourceID CLUSTER = new ResourceID("demo", "default");
  private static final Pace.Pause PAUSE = new Pace.Pause(Duration.ofHours(1), Duration.ofNanos(1));

  private final MemberChecks checks = new MemberChecks();
  private final CompletableFuture<ResourceID> triggered = new CompletableFuture<>();

  @BeforeEach
  void start() {
    checks.setEventHandler(event -> triggered.complete(event.getRelatedCustomResourceID()));
    checks.start();
  }

  @AfterEach
  void stop() {
    checks.stop();
  }

  @Test
  void firstChange_triggersAPass() {
    var count = new AtomicInteger();

    checks.begin(CLUSTER, PAUSE, () -> count.incrementAndGet() >= 3);

    assertThat(triggered).succeedsWithin(BOUND).isEqualTo(CLUSTER);
    assertThat(count).hasValue(3);
  }

  @Test
  void checkThatThrows_triggersAPass() {
    checks.begin(
        CLUSTER,
        PAUSE,
        () -> {
          throw new IllegalStateException("the Lease was not renewed");
        });

    assertThat(triggered).succeedsWithin(BOUND).isEqualTo(CLUSTER);
  }

  @Test
  void checkThatHangs_holdsUpNoOtherCluster() {
    checks.begin(new ResourceID("hung", "default"), PAUSE, () -> triggered.join() == null);

    checks.begin(CLUSTER, PAUSE, () -> true);

    assertThat(triggered).succeedsWithin(BOUND).isEqualTo(CLUSTER);
  }
}
