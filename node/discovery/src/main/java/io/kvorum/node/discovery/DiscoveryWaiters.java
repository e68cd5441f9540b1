package io.kvorum.node.discovery;

import com.google.protobuf.ByteString;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.client.cluster.Client;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.keys.ChangeFeed;
import io.kvorum.node.client.keys.KeySpan;
import io.kvorum.node.client.keys.RemoteStore;
import io.kvorum.node.proto.mvcc.Event;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// Wakes long polls when their token changes. One watch on all tokens serves all of them.
final class DiscoveryWaiters {

  private static final KeySpan ALL =
      KeySpan.prefix(ByteString.copyFromUtf8(DiscoveryRegistry.PREFIX));
  private static final Duration QUIET = Duration.ofMinutes(1);
  private static final Duration PAUSE = Duration.ofSeconds(1);

  private final Map<String, Set<Waiter>> waiters = new HashMap<>();

  /// One long poll. Register it before reading, so that no change is missed before the wait.
  final class Waiter implements AutoCloseable {

    private final String token;
    private final Semaphore changes = new Semaphore(0);

    private Waiter(String token) {
      this.token = token;
    }

    /// Waits for a change since the last call. Returns false on timeout.
    boolean await(long nanos) throws InterruptedException {
      if (!changes.tryAcquire(Math.max(0, nanos), TimeUnit.NANOSECONDS)) {
        return false;
      }
      changes.drainPermits();
      return true;
    }

    @Override
    public void close() {
      forget(this);
    }
  }

  synchronized Waiter waiter(String token) {
    var waiter = new Waiter(token);
    waiters.computeIfAbsent(token, _ -> new HashSet<>()).add(waiter);
    return waiter;
  }

  private synchronized void forget(Waiter waiter) {
    Set<Waiter> others = waiters.get(waiter.token);
    if (others != null && others.remove(waiter) && others.isEmpty()) {
      waiters.remove(waiter.token);
    }
  }

  private synchronized void wake(String token) {
    waiters.getOrDefault(token, Set.of()).forEach(waiter -> waiter.changes.release());
  }

  /// After the watch restarts, every waiter reads again, because changes may have been missed.
  private synchronized void wakeAll() {
    waiters.keySet().forEach(this::wake);
  }

  /// Watches the tokens until the process exits.
  void follow(Client client, ConsoleOutput errors) throws ConsoleOutput.Closed {
    while (true) {
      try {
        var store = new RemoteStore(client, ALL);
        try (var feed = new ChangeFeed(store, store.revision() + 1)) {
          wakeAll();
          pass(feed);
        }
      } catch (ConsoleOutput.Closed e) {
        throw e;
      } catch (ClientFailure | IOException e) {
        errors.line("cannot watch the tokens: " + e.getMessage());
        errors.flush();
        LockSupport.parkNanos(PAUSE.toNanos());
      }
    }
  }

  /// Wakes waiters for each change until the feed ends.
  private void pass(ChangeFeed feed) throws ClientFailure, IOException {
    while (true) {
      switch (feed.next(QUIET)) {
        case ChangeFeed.Update.Changes changes -> changes.events().forEach(this::announce);
        case ChangeFeed.Update.Gap _ -> {
          return;
        }
        case ChangeFeed.Update.Progress _, ChangeFeed.Update.Idle _ -> {}
      }
    }
  }

  private void announce(Event event) {
    String rest =
        event.getKv().getKey().toStringUtf8().substring(DiscoveryRegistry.PREFIX.length());
    int slash = rest.indexOf('/');
    wake(slash < 0 ? rest : rest.substring(0, slash));
  }
}
