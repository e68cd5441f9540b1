package io.kvorum.node.server.api.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.server.api.Readers;
import io.kvorum.node.transport.limits.ClientMemory;
import io.kvorum.node.transport.limits.Flow;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.node.transport.rpc.CallScope;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Who waits for whom while unknown users log in.
@Timeout(600)
final class PasswordsTest {

  private final Semaphore turns = new Semaphore(0);
  private final BlockingQueue<String> done = new LinkedBlockingQueue<>();

  private final ClientMemory memory = new ClientMemory(Machine.ofProcess(), 1 << 30);

  private void offer(Readers threads, Flow flow, Runnable work) {
    var call = CallScope.withoutCancellation(memory.own());
    call.setFlow(flow);
    assertThat(threads.offer(call, 0, work, _ -> {})).isTrue();
  }

  private void crowd(Passwords passwords, int connections) {
    for (int i = 0; i < 2_000; i++) {
      offer(passwords.comparing, new Flow("loud", i % connections, "", ""), this::compare);
    }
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

  @ParameterizedTest
  @CsvSource({"1, loud", "100, quiet"})
  void unknownUsers_keepNoOtherConnectionOrAddressWaiting(int connections, String address)
      throws Exception {
    try (var passwords = new Passwords(4, 2)) {
      crowd(passwords, connections);
      offer(passwords.comparing, new Flow(address, this, "", ""), () -> done.add("root"));
      // Those whose turn it was are served to the end, and so are the first two in line.
      turns.release(Runtime.getRuntime().availableProcessors() + 2);
      assertThat(next()).isEqualTo("root");
    }
  }

  @Test
  void emptyPassword_getsAHashThatAdmitsNobody() {
    try (var passwords = new Passwords(4, 2)) {
      assertThat(passwords.matches("", passwords.rehash("", ""))).isFalse();
      assertThat(passwords.matches("", passwords.rehash("", passwords.hash("")))).isFalse();
      assertThat(passwords.matches("", passwords.rehash("\0\0", ""))).isFalse();
    }
  }

  /// 0.1.0 and etcd store such a hash.
  @Test
  void hashOfAnEmptyPassword_admitsNobody() {
    try (var passwords = new Passwords(4, 2)) {
      String stored = passwords.hash("");
      assertThat(List.of("", "\0", "\0".repeat(72) + "x"))
          .noneMatch(password -> passwords.matches(password, stored));
    }
  }

  @Test
  void whoIsKnown_doesNotWaitBehindUnknownUsers() throws Exception {
    try (var passwords = new Passwords(4, 2)) {
      crowd(passwords, 1);
      offer(passwords.hashing, Flow.of("root"), () -> done.add("root"));
      assertThat(next()).isEqualTo("root");
    }
  }
}
