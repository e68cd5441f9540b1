package io.kvorum.node.server.auth;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Who waits for whom while strangers sign in.
@Timeout(600)
final class PasswordsTest {

  private final CountDownLatch busy = new CountDownLatch(1);
  private final BlockingQueue<String> done = new LinkedBlockingQueue<>();

  /// Strangers, until no more of them may wait.
  private void crowd(Passwords passwords, AtomicBoolean there) {
    while (passwords.offerComparison(there::get, () -> compare("a stranger"))) {}
  }

  private void compare(String who) {
    try {
      busy.await();
      done.add(who);
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
    }
  }

  private String next() throws InterruptedException {
    return String.valueOf(done.poll(2, TimeUnit.MINUTES));
  }

  @Test
  void strangersWhoHaveGone_keepNobodyWaiting() throws Exception {
    var there = new AtomicBoolean(true);
    try (var passwords = new Passwords(4)) {
      crowd(passwords, there);
      there.set(false);
      assertThat(passwords.offerComparison(() -> true, () -> compare("root"))).isTrue();
      busy.countDown();
      // Those whose turn it was are served to the end.
      String next = next();
      while (next.equals("a stranger")) {
        next = next();
      }
      assertThat(next).isEqualTo("root");
      assertThat(done.size()).isLessThan(Runtime.getRuntime().availableProcessors());
    }
  }

  @Test
  void whoIsKnown_doesNotWaitBehindStrangers() throws Exception {
    try (var passwords = new Passwords(4)) {
      crowd(passwords, new AtomicBoolean(true));
      assertThat(passwords.offerHashing(() -> true, () -> done.add("root"))).isTrue();
      assertThat(next()).isEqualTo("root");
    }
  }
}
