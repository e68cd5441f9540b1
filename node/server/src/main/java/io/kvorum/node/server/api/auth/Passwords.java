package io.kvorum.node.server.api.auth;

import at.favre.lib.crypto.bcrypt.BCrypt;
import at.favre.lib.crypto.bcrypt.LongPasswordStrategies;
import io.kvorum.node.server.api.Readers;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;

/// Hashes and verifies passwords. Both take a tenth of a second by design, so they run on their own
/// threads. Authenticated callers do not wait behind logins, and addresses take turns.
final class Passwords implements AutoCloseable {
  /// The maximum password length that bcrypt uses.
  static final int MAX_BYTES = 72;

  /// Password changes are rare, and a signature takes far less time than a comparison.
  private static final int HASHING = 1;

  private final int cost;
  private final BCrypt.Hasher hasher;

  /// Accepts hashes from any etcd version, and truncates long passwords as etcd does.
  private final BCrypt.Verifyer verifier =
      BCrypt.verifyer(
          BCrypt.Version.VERSION_2A, LongPasswordStrategies.truncate(BCrypt.Version.VERSION_2A));

  /// The threads for [#matches]: half the cores, so that logins cannot saturate the machine.
  final Readers comparing;

  /// The threads for [#hash], and for signing tokens.
  final Readers hashing = new Readers("new-passwords-", HASHING);

  /// A dummy hash for unknown users, so that the response time does not reveal which users exist.
  private final String dummyHash;

  Passwords(int cost, int cpus) {
    comparing = new Readers("passwords-", Math.max(1, cpus / 2));
    this.cost = cost;
    this.hasher =
        BCrypt.with(
            BCrypt.Version.VERSION_2A,
            new SecureRandom(),
            LongPasswordStrategies.strict(BCrypt.Version.VERSION_2A));
    dummyHash =
        "$2a$%02d$".formatted(cost) + "N9qo8uLOickgx2ZMRZoMyeIjZAgcfl7p92ldGxad68LJZdL17lhWy";
  }

  static boolean isTooLong(String password) {
    return password.getBytes(StandardCharsets.UTF_8).length > MAX_BYTES;
  }

  String hash(String password) {
    byte[] hash = hasher.hash(cost, password.getBytes(StandardCharsets.UTF_8));
    return new String(hash, StandardCharsets.US_ASCII);
  }

  /// Keeps the hash of a password that is set again, so that the user's watches go on.
  ///
  /// An empty password gets a hash that no password matches. It is what a script sends whose
  /// variable is not set, and anybody could log in with it.
  String rehash(String password, String currentHash) {
    if (isEmpty(password)) {
      return "";
    }
    boolean sameCost = currentHash.startsWith("$2a$%02d$".formatted(cost));
    return sameCost && matches(password, currentHash) ? currentHash : hash(password);
  }

  /// To bcrypt, a password of NUL characters is the empty one too.
  private static boolean isEmpty(String password) {
    return password.chars().limit(MAX_BYTES).allMatch(each -> each == 0);
  }

  /// An empty password matches nothing, not even the hash that etcd or 0.1.0 has stored for one.
  boolean matches(String password, String hash) {
    try {
      return verifier.verify(
                  password.getBytes(StandardCharsets.UTF_8),
                  hash.getBytes(StandardCharsets.US_ASCII))
              .verified
          && !isEmpty(password);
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
    comparing.close();
    hashing.close();
  }
}
