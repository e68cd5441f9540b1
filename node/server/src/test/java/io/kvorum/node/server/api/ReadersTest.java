package io.kvorum.node.server.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.runtime.limits.ClientMemory;
import io.kvorum.node.runtime.limits.Reservation;
import io.kvorum.node.runtime.limits.Share;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class ReadersTest {
  private final ClientMemory memory = new ClientMemory(1 << 20);

  @Test
  void endlessReadsOfOneTenant_leaveAThreadToAnother() throws InterruptedException {
    var end = new CompletableFuture<Boolean>();
    var served = new CountDownLatch(1);
    try (var readers = new Readers("reader-", 2, memory)) {
      while (readers.offer(of("loud"), 100_000, end::join)) {}

      assertThat(readers.offer(of("quiet"), 100_000, served::countDown)).isTrue();
      assertThat(served.await(2, TimeUnit.MINUTES)).isTrue();
    } finally {
      end.complete(true);
    }
  }

  private Reservation of(String user) {
    return memory.current().reservation(Share.ofUser(user, "", new Object()));
  }
}
