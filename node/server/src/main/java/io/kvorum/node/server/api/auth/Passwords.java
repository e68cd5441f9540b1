package io.kvorum.node.server.api.auth;

import at.favre.lib.crypto.bcrypt.BCrypt;
import at.favre.lib.crypto.bcrypt.LongPasswordStrategies;
import io.kvorum.node.transport.limits.FairQueue;
import io.kvorum.node.transport.limits.Share;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/// Hashes and verifies passwords. Both take a tenth of a second by design, so they run on their own
/// threads behind a bounded queue. Authenticated callers do not wait behind logins, and addresses
/// take turns.
final class Passwords implements AutoCloseable {
  /// The maximum password length that bcrypt uses.
  static final int MAX_BYTES = 72;

  /// Half the cores, so that logins cannot saturate the machine.
  private static final int COMPARING = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);

  /// Password changes are rare, and a signature takes far less time than a comparison.
  private static final int HASHING = 1;

  /// For one address: about a minute's work. All together may have twice as many.
  private static final int MAX_WAITING = 500;

  private final int cost;
  private final BCrypt.Hasher hasher;

  /// Accepts hashes from any etcd version, and truncates long passwords as etcd does.
  private final BCrypt.Verifyer verifier =
      BCrypt.verifyer(
          BCrypt.Version.VERSION_2A, LongPasswordStrategies.truncate(BCrypt.Version.VERSION_2A));

  private final Pool comparing = new Pool("passwords-", COMPARING);
  private final Pool hashing = new Pool("new-passwords-", HASHING);

  /// A dummy hash for unknown users, so that the response time does not reveal which users exist.
  private final String dummyHash;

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

  /// A queued task, whose caller may cancel before it runs.
  private record Work(long number, Share share, BooleanSupplier wanted, Runnable task) {}

  private static final class Pool {
    final ThreadPoolExecutor threads;
    private final FairQueue<Work> queue = new FairQueue<>(_ -> 1);
    private final Set<Work> waiting = new HashSet<>();
    private long offered;

    Pool(String name, int count) {
      // Cancelled work leaves its wake-up behind. Those that fit are enough for all that waits.
      threads =
          new ThreadPoolExecutor(
              count,
              count,
              1,
              TimeUnit.MINUTES,
              new LinkedBlockingQueue<>(2 * MAX_WAITING),
              Thread.ofPlatform().name(name, 0).daemon().factory(),
              new ThreadPoolExecutor.DiscardPolicy());
      threads.allowCoreThreadTimeOut(true);
    }

    /// An address must leave as many places free as it takes, and so must a connection among those
    /// of its address.
    synchronized boolean offer(Share share, BooleanSupplier wanted, Runnable task) {
      for (Work gone : waiting.stream().filter(each -> !each.wanted().getAsBoolean()).toList()) {
        waiting.remove(gone);
        queue.cancel(gone.share(), gone);
      }
      int ofOwner = queue.sizeOfOwner(share);
      if (threads.isShutdown()
          || ofOwner + queue.size(share) >= MAX_WAITING
          || ofOwner + queue.size() >= 2 * MAX_WAITING) {
        return false;
      }
      var work = new Work(offered++, share, wanted, task);
      waiting.add(work);
      queue.add(share, work);
      threads.execute(this::runNext);
      return true;
    }

    private void runNext() {
      Work work;
      synchronized (this) {
        if (waiting.isEmpty()) {
          return;
        }
        work = queue.remove();
        waiting.remove(work);
      }
      if (work.wanted().getAsBoolean()) {
        work.task().run();
      }
    }
  }

  /// Queues a task that calls `matches`. It is skipped if it is no longer wanted.
  ///
  /// @return false if the queue is full
  boolean offerComparison(Share share, BooleanSupplier wanted, Runnable task) {
    return comparing.offer(share, wanted, task);
  }

  /// Like `offerComparison`, for a task that calls `hash` or signs a token.
  boolean offerHashing(Share share, BooleanSupplier wanted, Runnable task) {
    return hashing.offer(share, wanted, task);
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
    comparing.threads.shutdownNow();
    hashing.threads.shutdownNow();
  }
}
