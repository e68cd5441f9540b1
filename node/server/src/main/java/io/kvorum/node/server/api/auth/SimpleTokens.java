package io.kvorum.node.server.api.auth;

import com.google.common.hash.Hashing;
import io.kvorum.node.core.kv.apply.Applied;
import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Identity;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.server.pipeline.StateObserver;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/// Opaque tokens: sixteen letters, a hyphen, and the index of the log entry that created them. A
/// member learns a token by applying that entry. It forgets the token when it is unused for its
/// time to live, or on restart.
///
/// The log holds only digests, so reading it does not reveal tokens.
final class SimpleTokens implements TokenProvider, StateObserver {
  private static final int LETTERS = 16;
  private static final String ALPHABET = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
  private static final int MAX_INDEX_DIGITS = 19;

  /// etcd has a dot here. So each store rejects the other's tokens at once after a live migration,
  /// and the client logs in again. Otherwise its calls would wait for an index of another log.
  private static final char SEPARATOR = '-';

  private final long ttlNanos;
  private final LongSupplier nanoTime;
  private final SecureRandom random = new SecureRandom();
  private final Map<Bytes, Given> given = new ConcurrentHashMap<>();

  /// An issued token.
  private static final class Given {
    private final String user;
    private final long authRevision;
    private final long index;
    private volatile long expiresNanos;

    Given(String user, long authRevision, long index, long expiresNanos) {
      this.user = user;
      this.authRevision = authRevision;
      this.index = index;
      this.expiresNanos = expiresNanos;
    }
  }

  /// The tokens of all entries up to this index are stored. Clients get their response slightly
  /// earlier.
  private volatile long processedIndex;

  SimpleTokens(Duration ttl, LongSupplier nanoTime, long appliedIndex) {
    this.ttlNanos = ttl.toNanos();
    this.nanoTime = nanoTime;
    this.processedIndex = appliedIndex;
  }

  long processedIndex() {
    return processedIndex;
  }

  @Override
  public Draft draft() {
    var letters = new StringBuilder(LETTERS);
    for (int i = 0; i < LETTERS; i++) {
      letters.append(ALPHABET.charAt(random.nextInt(ALPHABET.length())));
    }
    Bytes digest = digest(letters.toString());
    return new Draft() {
      @Override
      public Bytes digest() {
        return digest;
      }

      @Override
      public String finish(Outcome.Authenticated authenticated) {
        return letters.toString() + SEPARATOR + authenticated.index();
      }
    };
  }

  private static Bytes digest(String letters) {
    return Bytes.wrap(Hashing.sha256().hashString(letters, StandardCharsets.US_ASCII).asBytes());
  }

  @Override
  public Resolution resolve(String token, Accounts accounts) {
    int digits = token.length() - LETTERS - 1;
    if (digits < 1 || digits > MAX_INDEX_DIGITS || token.charAt(LETTERS) != SEPARATOR) {
      return BAD;
    }
    long index;
    try {
      index = Long.parseLong(token, LETTERS + 1, token.length(), 10);
    } catch (NumberFormatException notANumber) {
      return BAD;
    }
    // Read before the map: a token up to this index is either in the map or invalid.
    long heard = processedIndex;
    Given known = given.get(digest(token.substring(0, LETTERS)));
    if (known == null) {
      return index > heard ? new Resolution.Later(index) : BAD;
    }
    long now = nanoTime.getAsLong();
    if (known.index != index
        || now - known.expiresNanos >= 0
        || !accounts.isTokenValid(known.user, known.authRevision)) {
      return BAD;
    }
    known.expiresNanos = now + ttlNanos;
    return new Resolution.Valid(
        new Identity(known.user, accounts.revision(), true),
        known.authRevision > accounts.revision() ? index : 0);
  }

  @Override
  public void applied(Applied applied) {
    if (applied.view().accounts().enabled()) {
      rememberAll(applied.outcomes());
    }
    processedIndex = applied.view().appliedIndex();
  }

  private void rememberAll(List<Outcome> outcomes) {
    for (Outcome outcome : outcomes) {
      if (outcome instanceof Outcome.Authenticated login) {
        remember(login);
      }
    }
  }

  @Override
  public void remember(Outcome.Authenticated login) {
    long expires = nanoTime.getAsLong() + ttlNanos;
    given.put(
        login.tokenDigest(), new Given(login.user(), login.authRevision(), login.index(), expires));
  }

  /// Snapshots have no tokens, so users whose login this member missed must log in again.
  @Override
  public void restored(ReadView view) {
    processedIndex = view.appliedIndex();
  }

  /// Drops expired tokens.
  void sweep() {
    long now = nanoTime.getAsLong();
    given.values().removeIf(token -> now - token.expiresNanos >= 0);
  }
}
