package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// The application of the production file in [UpgradeStoryIT]. It writes through the Service with
/// its own user's Secret, and checks that every member has what was acknowledged.
final class CheckoutApplication implements AutoCloseable {
  private static final String USER = "checkout";

  private final Kubernetes kubernetes;
  private final ProductionRelease cluster;
  private final SteadyWriter writer;

  /// The keys that a restore to an earlier revision may have taken back.
  private final Set<String> givenUp = new HashSet<>();

  CheckoutApplication(Kubernetes kubernetes, ProductionRelease cluster) throws IOException {
    this.cluster = cluster;
    this.kubernetes = kubernetes;
    this.writer =
        new SteadyWriter(secret(), kubernetes.service(ProductionRelease.NAME), "/" + USER);
  }

  private Map<String, String> secret() {
    return UserClient.awaitSecret(kubernetes, USER);
  }

  /// The number of acknowledged writes.
  int writes() {
    return writer.acknowledged.size();
  }

  /// Whether the store has the acknowledged write of this number, counted from 0.
  boolean hasWrite(int number) {
    return writer.stored().contains(writer.acknowledged.get(number));
  }

  /// Stops expecting the writes from this number up to the newest.
  void giveUpWritesSince(int number) {
    writer.acknowledged.stream().skip(number).forEach(givenUp::add);
  }

  /// Writes succeed, have never paused for longer since the last call, and none is lost.
  void assertServed(Duration longestPause) {
    Duration pause = writer.awaitProgress();
    System.out.printf("  %d writes, which paused for at most %d ms%n", writes(), pause.toMillis());
    assertThat(pause).as("the longest pause of writes").isLessThan(longestPause);
    assertNothingLost();
  }

  /// Reads from each member. The Secret is read again, because a disaster replaces it.
  void assertNothingLost() {
    List<String> expected =
        writer.acknowledged.stream().filter(key -> !givenUp.contains(key)).toList();
    assertThat(expected).isNotEmpty();
    Map<String, String> secret = secret();
    for (String endpoint : cluster.endpoints()) {
      try (var reader = new UserClient(secret, endpoint)) {
        var stored = new HashSet<>(writer.stored(reader));
        assertThat(expected.stream().filter(key -> !stored.contains(key)).limit(10))
            .as("acknowledged writes that %s lacks; it has %.200s", endpoint, stored)
            .isEmpty();
      } catch (IOException e) {
        throw new UncheckedIOException("cannot read from " + endpoint, e);
      }
    }
  }

  void stopWriting() {
    writer.close();
  }

  @Override
  public void close() {
    stopWriting();
  }
}
