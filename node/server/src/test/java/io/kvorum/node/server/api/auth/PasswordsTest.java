package io.kvorum.node.server.api.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.transport.limits.Share;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Who waits for whom while unknown users log in.
@Timeout(600)
final class PasswordsTest {

  private final Semaphore turns = new Semaphore(0);
  private final BlockingQueue<String> done = new LinkedBlockingQueue<>();

  /// Unknown users, until no more of them may wait.
  private void crowd(Passwords passwords, AtomicBoolean there) {
    while (passwords.offerComparison(new Share("address", 1, "", ""), there::get, this::compare)) {}
  }

  private void compare() {
    try {
      turns.acquire();
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
    }
  }

  private String next() throws InterruptedException {
    return String.valueOf(done.poll(2, TimeUnit.MINUTES));
  }

  /// Those who have gone came by the connection that root uses; those who stay, by another.
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void unknownUsers_keepNobodyWaiting(boolean stay) throws Exception {
    var there = new AtomicBoolean(true);
    try (var passwords = new Passwords(4)) {
      crowd(passwords, there);
      there.set(stay);

      var origin = new Share("address", stay ? 2 : 1, "", "");
      assertThat(passwords.offerComparison(origin, () -> true, () -> done.add("root"))).isTrue();
      // Those whose turn it was are served to the end, and so are the first two in line.
      turns.release(Runtime.getRuntime().availableProcessors() + 2);

      assertThat(next()).isEqualTo("root");
    }
  }

  @Test
  void whoIsKnown_doesNotWaitBehindUnknownUsers() throws Exception {
    try (var passwords = new Passwords(4)) {
      crowd(passwords, new AtomicBoolean(true));
      assertThat(passwords.offerHashing(Share.of("root"), () -> true, () -> done.add("root")))
          .isTrue();
      assertThat(next()).isEqualTo("root");
    }
  }

  @Test
  void addressWithManyConnections_keepsNoOtherWaiting() throws Exception {
    try (var passwords = new Passwords(4)) {
      while (passwords.offerComparison(
          new Share("loud", new Object(), "", ""), () -> true, this::compare)) {}

      assertThat(passwords.offerComparison(Share.of("quiet"), () -> true, () -> done.add("quiet")))
          .isTrue();
      turns.release(Runtime.getRuntime().availableProcessors() + 2);
      assertThat(next()).isEqualTo("quiet");
    }
  }
}
