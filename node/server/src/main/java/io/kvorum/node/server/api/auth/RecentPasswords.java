package io.kvorum.node.server.api.auth;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.LongSupplier;

/// Spares bcrypt for a password that has just matched. The replicas of an application share one,
/// and may all start at once.
///
/// A wrong password always pays for bcrypt. Only salted digests are kept.
final class RecentPasswords {
  static final Duration PERIOD = Duration.ofMinutes(5);

  /// For one user in one period. Each login costs every member a token, so cheap ones must be
  /// limited. All users have twice as many, and each must leave as many as it takes.
  static final int MAX_SPARED = 10_000;

  private final BiPredicate<String, String> bcrypt;
  private final LongSupplier nanoTime;
  private final long salt = new SecureRandom().nextLong();
  private final Set<HashCode> matched = new HashSet<>();
  private long periodStartNanos;

  /// The hash of each login that was spared.
  private final Multiset<String> spared = HashMultiset.create();

  /// @param bcrypt takes a password and a hash
  RecentPasswords(BiPredicate<String, String> bcrypt, LongSupplier nanoTime) {
    this.bcrypt = bcrypt;
    this.nanoTime = nanoTime;
    periodStartNanos = nanoTime.getAsLong();
  }

  boolean matches(String password, String hash) {
    HashCode digest =
        Hashing.sha256()
            .newHasher()
            .putLong(salt)
            .putInt(hash.length())
            .putUnencodedChars(hash)
            .putUnencodedChars(password)
            .hash();
    if (maybeSpare(digest, hash)) {
      return true;
    }
    if (!bcrypt.test(password, hash)) {
      return false;
    }
    synchronized (this) {
      matched.add(digest);
    }
    return true;
  }

  private synchronized boolean maybeSpare(HashCode digest, String hash) {
    long now = nanoTime.getAsLong();
    if (now - periodStartNanos >= PERIOD.toNanos()) {
      periodStartNanos = now;
      spared.clear();
      matched.clear();
    }
    return matched.contains(digest)
        && spared.count(hash) + spared.size() < 2 * MAX_SPARED
        && spared.add(hash);
  }
}
