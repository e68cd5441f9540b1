package io.kvorum.console;

import io.kvorum.node.client.cluster.Client;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;

/// Who has logged in, and who has tried too often.
final class ConsoleSessions {
  static final int MAX_FAILURES = 5;
  static final Duration LOCKOUT = Duration.ofMinutes(1);

  /// An ingress is the address of all its users.
  private static final int MAX_FAILURES_OF_ADDRESS = 20;

  private static final int MAX_ENTRIES = 10_000;
  private static final int MAX_CALLS = 4;
  private static final SecureRandom RANDOM = new SecureRandom();

  /// One browser.
  static final class Session {
    final String id = secret();
    final Semaphore calls = new Semaphore(MAX_CALLS, true);

    /// The store's user that it has logged in as, by cluster.
    final Map<String, Client> logins = new ConcurrentHashMap<>();

    private Instant used = Instant.MIN;
  }

  private record Failures(int count, Instant until) {}

  private final InstantSource clock;
  private final Duration idle;
  private final Map<String, Session> sessions = new HashMap<>();
  private final Map<String, Failures> failures = new HashMap<>();

  ConsoleSessions(InstantSource clock, Duration idle) {
    this.clock = clock;
    this.idle = idle;
  }

  static String secret() {
    var bytes = new byte[24];
    RANDOM.nextBytes(bytes);
    return Base64.getUrlEncoder().encodeToString(bytes);
  }

  synchronized void begin(Session session) {
    sessions.values().removeIf(this::hasEnded);
    if (sessions.size() >= MAX_ENTRIES) {
      throw new Rejection(Rejection.Kind.BUSY, "too many sessions");
    }
    session.used = clock.instant();
    sessions.put(session.id, session);
  }

  /// @param active whether a person has done something; a page that only refreshes is idle
  synchronized Optional<Session> find(String id, boolean active) {
    Optional<Session> found =
        Optional.ofNullable(sessions.get(id)).filter(session -> !hasEnded(session));
    if (active) {
      found.ifPresent(session -> session.used = clock.instant());
    }
    return found;
  }

  synchronized void end(Session session) {
    sessions.remove(session.id);
  }

  private boolean hasEnded(Session session) {
    return clock.instant().isAfter(session.used.plus(idle));
  }

  /// Counts an attempt as failed before it is made, so that parallel ones count too.
  synchronized void attempt(String user, String address) {
    Instant now = clock.instant();
    failures.values().removeIf(each -> now.isAfter(each.until()));
    if (count("user " + user) >= MAX_FAILURES
        || count(address) >= MAX_FAILURES_OF_ADDRESS
        || failures.size() >= MAX_ENTRIES) {
      throw new Rejection(Rejection.Kind.TOO_MANY_ATTEMPTS, "");
    }
    for (String key : List.of("user " + user, address)) {
      failures.put(key, new Failures(count(key) + 1, now.plus(LOCKOUT)));
    }
  }

  /// Takes back an attempt that was no wrong password.
  synchronized void forgive(String user, String address) {
    for (String key : List.of("user " + user, address)) {
      failures.computeIfPresent(key, (_, old) -> new Failures(old.count() - 1, old.until()));
    }
  }

  private int count(String key) {
    Failures found = failures.get(key);
    return found == null ? 0 : found.count();
  }
}
