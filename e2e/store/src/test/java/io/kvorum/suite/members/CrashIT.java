package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.suite.history.Workload;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Cpus;
import io.kvorum.testkit.Effort;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Repeatedly kills all members at once under load. Every acknowledged write survives, no rejected
/// write appears, and each unanswered write is applied completely or not at all.
@Timeout(value = 60, unit = java.util.concurrent.TimeUnit.MINUTES)
@Tag("store")
@Cpus(8)
final class CrashIT {

  private static final int ROUNDS = Effort.choose(1, 4);
  private static final int CLIENTS = 8;
  private static final int WRITES_PER_ROUND = 150;
  private static final Duration ROUND_BOUND = Duration.ofMinutes(3);

  @TempDir private Path directory;

  static Stream<Product> products() {
    return Product.chosen();
  }

  @ParameterizedTest
  @MethodSource("products")
  void killNineOfAllMembers_losesNothingAcknowledged(Product product) throws Exception {
    try (var cluster = new MemberCluster(product, directory, 3).start()) {
      List<String> endpoints = cluster.members().stream().map(MemberProcess::endpoint).toList();
      Workload load =
          Workload.start(
              CLIENTS, "crash/", Duration.ofMillis(Effort.choose(30, 0)), () -> endpoints);
      for (int round = 0; round < ROUNDS; round++) {
        long wanted = load.acknowledged() + WRITES_PER_ROUND;
        Await.until(
            "round " + round + ": " + wanted + " writes acknowledged",
            ROUND_BOUND,
            () -> load.acknowledged() >= wanted);
        cluster.members().forEach(member -> member.program().kill());
        cluster.start();
      }
      load.stop();
      assertThat(load.violations(endpoints)).as(load.summary()).isEmpty();
    }
  }
}
