package io.kvorum.node.server.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Context;
import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.transport.limits.ClientMemory;
import io.kvorum.node.transport.limits.Flow;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.node.transport.rpc.ApiError;
import io.kvorum.node.transport.rpc.CallScope;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class ReadersTest {
  private final ClientMemory memory = new ClientMemory(Machine.ofProcess(), 4 << 20);
  private final BlockingQueue<ApiError> failures = new LinkedBlockingQueue<>();

  @Test
  void failedRead_endsItsCall_andTheNextIsServed() throws InterruptedException {
    var served = new CountDownLatch(1);
    try (var readers = new Readers("reader-", 1)) {
      offer(readers, "own", () -> Invariant.check(false, "planted"));
      offer(
          readers,
          "own",
          () -> {
            throw new IllegalStateException("planted");
          });
      offer(readers, "own", served::countDown);

      assertThat(served.await(2, TimeUnit.MINUTES)).isTrue();
      assertThat(failures).containsExactly(ApiError.READ_FAILED, ApiError.READ_FAILED);
    }
  }

  @Test
  void endlessReadsOfOneTenant_leaveAThreadToAnother() throws InterruptedException {
    var end = new CompletableFuture<Boolean>();
    var served = new CountDownLatch(1);
    try (var readers = new Readers("reader-", 2)) {
      while (readers.offer(of("loud"), 100_000, end::join, failures::add)) {}

      assertThat(readers.offer(of("quiet"), 100_000, served::countDown, failures::add)).isTrue();
      assertThat(served.await(2, TimeUnit.MINUTES)).isTrue();
    } finally {
      end.complete(true);
    }
  }

  @Test
  void cancelledRead_doesNotWaitBehindOpenOnes() throws InterruptedException {
    var turns = new Semaphore(0);
    var freed = new CountDownLatch(1);
    try (var readers = new Readers("reader-", 1)) {
      offer(readers, "own", turns::acquireUninterruptibly);
      offer(readers, "own", turns::acquireUninterruptibly);
      try (var call = Context.current().withCancellation()) {
        var scope = CallScope.of(call, memory.own(), null);
        scope.setFlow(Flow.of("own"));
        assertThat(readers.offer(scope, 0, freed::countDown, failures::add)).isTrue();
      }
      turns.release();
      assertThat(freed.await(2, TimeUnit.MINUTES)).isTrue();
    } finally {
      turns.release(2);
    }
  }

  @Test
  void longRead_costsItsClientLaterTurns_butFewAfterAPause() {
    assertThat(readsOfAnotherAfter(1000, 1)).isBetween(5L, 10L);
    assertThat(readsOfAnotherAfter(1000, 1000)).isEqualTo(100);
  }

  private long readsOfAnotherAfter(long micros, long cpuMicros) {
    var clock = new AtomicLong();
    var cpu = new AtomicLong();
    var others = new AtomicLong();
    var queued = new CompletableFuture<Boolean>();
    var served = new CompletableFuture<Long>();
    try (var readers = new Readers("reader-", 1, clock::get, cpu::get)) {
      offer(
          readers,
          "own",
          () -> {
            queued.join();
            clock.addAndGet(1000 * micros);
            cpu.addAndGet(1000 * cpuMicros);
          });
      offer(readers, "own", () -> served.complete(others.get()));
      for (int i = 0; i < 100; i++) {
        offer(
            readers,
            "another",
            () -> {
              clock.addAndGet(1000);
              cpu.addAndGet(1000);
              others.incrementAndGet();
            });
      }
      queued.complete(true);
      return served.join();
    }
  }

  private void offer(Readers readers, String client, Runnable read) {
    assertThat(readers.offer(callIn(Flow.of(client)), 0, read, failures::add)).isTrue();
  }

  private CallScope of(String user) {
    return callIn(Flow.ofUser(user, "", new Object()));
  }

  private CallScope callIn(Flow flow) {
    var call = CallScope.withoutCancellation(memory.own());
    call.setFlow(flow);
    return call;
  }
}
