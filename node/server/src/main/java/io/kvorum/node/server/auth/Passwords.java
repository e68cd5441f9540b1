package io.kvorum.node.server.auth;

import at.favre.lib.crypto.bcrypt.BCrypt;
import at.favre.lib.crypto.bcrypt.LongPasswordStrategies;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.LongSummaryStatistics;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// Hashes and verifies passwords. Both take a tenth of a second by design, so they run on their own
/// threads behind a bounded queue. Authenticated callers do not wait behind logins, and connections
/// take turns.
final class Passwords implements AutoCloseable {
  /// The maximum password length that bcrypt uses.
  static final int MAX_BYTES = 72;

  /// Half the cores, so that logins cannot saturate the machine.
  private static final int COMPARING = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);

  /// Password changes are rare, and a signature takes far less time than a comparison.
  private static final int HASHING = 1;

  /// About a minute's work.
  private static final int MAX_WAITING = 500;

  private final int cost;
  private final BCrypt.Hasher hasher;

  /// Accepts hashes from any etcd version, and truncates long passwords as etcd does.
  private final BCrypt.Verifyer verifier =
      BCrypt.verifyer(
          BCrypt.Version.VERSION_2A, LongPasswordStrategies.truncate(BCrypt.Version.VERSION_2A));

  private final ThreadPoolExecutor comparing = threads("passwords-", COMPARING);
  private final ThreadPoolExecutor hashing = threads("new-passwords-", HASHING);

  /// A dummy hash for unknown users, so that the response time does not reveal which users exist.
  private final String dummyHash;

  private long offered;

  Passwords(int cost) {
    this.cost = cost;
    this.hasher =
        BCrypt.with(
            BCrypt.Version.VERSION_2A,
            new SecureRandom(),
            LongPasswordStrategies.strict(BCrypt.Version.VERSION_2A));
    dummyHash =
        "$2a$%02d$".formatted(cost) + "N9qo8uLOickgx2ZMRZoMyeIjZAgcfl7p92ldGxad68LJZdL17lhWy";
  }

  private static ThreadPoolExecutor threads(String name, int count) {
    var threads =
        new ThreadPoolExecutor(
            count,
            count,
            1,
            TimeUnit.MINUTES,
            new PriorityBlockingQueue<>(),
            Thread.ofPlatform().name(name, 0).daemon().factory());
    threads.allowCoreThreadTimeOut(true);
    return threads;
  }

  /// A queued task, whose caller may cancel before it runs.
  ///
  /// @param round each connection gets one turn per round
  private record Work(
      @Nullable SocketAddress origin,
      long round,
      long number,
      BooleanSupplier wanted,
      Runnable task)
      implements Runnable, Comparable<Work> {

    @Override
    public int compareTo(Work other) {
      return round == other.round
          ? Long.compare(number, other.number)
          : Long.compare(round, other.round);
    }

    @Override
    public void run() {
      if (wanted.getAsBoolean()) {
        task.run();
      }
    }
  }

  /// Queues a task that calls `matches`. It is skipped if it is no longer wanted.
  ///
  /// @return false if the queue is full
  boolean offerComparison(@Nullable SocketAddress origin, BooleanSupplier wanted, Runnable task) {
    return offer(comparing, origin, wanted, task);
  }

  /// Like `offerComparison`, for a task that calls `hash` or signs a token.
  boolean offerHashing(BooleanSupplier wanted, Runnable task) {
    return offer(hashing, null, wanted, task);
  }

  /// For fairness, a connection must leave as many queue slots free as it occupies.
  private synchronized boolean offer(
      ThreadPoolExecutor threads,
      @Nullable SocketAddress origin,
      BooleanSupplier wanted,
      Runnable task) {
    Queue<Runnable> waiting = threads.getQueue();
    waiting.removeIf(other -> !((Work) other).wanted().getAsBoolean());
    LongSummaryStatistics own =
        waiting.stream()
            .map(Work.class::cast)
            .filter(other -> Objects.equals(other.origin(), origin))
            .mapToLong(Work::round)
            .summaryStatistics();
    long current = waiting.peek() instanceof Work next ? next.round() : 0;
    if (waiting.size() + own.getCount() >= MAX_WAITING) {
      return false;
    }
    try {
      threads.execute(
          new Work(origin, Math.max(current, own.getMax()) + 1, offered++, wanted, task));
      return true;
    } catch (RejectedExecutionException closed) {
      return false;
    }
  }

  static boolean isTooLong(String password) {
    return password.getBytes(StandardCharsets.UTF_8).length > MAX_BYTES;
  }

  String hash(String password) {
    byte[] hash = hasher.hash(cost, password.getBytes(StandardCharsets.UTF_8));
    return new String(hash, StandardCharsets.US_ASCII);
  }

  /// Keeps the hash of a password that is set again, so that the user's watches go on.
  String rehash(String password, String currentHash) {
    boolean sameCost = currentHash.startsWith("$2a$%02d$".formatted(cost));
    return sameCost && matches(password, currentHash) ? currentHash : hash(password);
  }

  boolean matches(String password, String hash) {
    try {
      return verifier.verify(
              password.getBytes(StandardCharsets.UTF_8), hash.getBytes(StandardCharsets.US_ASCII))
          .verified;
    } catch (IllegalArgumentException _) {
      // The hash is malformed. A client or a backup can supply any text as one.
      return false;
    }
  }

  void matchDummyHash(String password) {
    matches(password, dummyHash);
  }

  @Override
  public void close() {
    comparing.shutdownNow();
    hashing.shutdownNow();
  }
}
