package io.kvorum.node.discovery;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/// A token bucket per client address: a number of requests per minute, with bursts up to that
/// number.
final class TokenRateLimit {

  /// The least recently seen clients are evicted first.
  private static final int MAX_KNOWN = 10_000;

  private static final double NANOS_PER_MINUTE = TimeUnit.MINUTES.toNanos(1);

  private final int perMinute;
  private final Map<String, Allowance> known =
      new LinkedHashMap<>(16, 0.75f, true) {
        private static final long serialVersionUID = 1;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Allowance> eldest) {
          return size() > MAX_KNOWN;
        }
      };

  /// A client's remaining allowance at a point in time.
  private record Allowance(double left, long nanos) {}

  TokenRateLimit(int perMinute) {
    this.perMinute = perMinute;
  }

  /// Takes one request from the client's allowance, if there is one left.
  synchronized boolean allows(String who, long nowNanos) {
    Allowance before = known.getOrDefault(who, new Allowance(perMinute, nowNanos));
    double left =
        Math.min(
            perMinute, before.left() + (nowNanos - before.nanos()) / NANOS_PER_MINUTE * perMinute);
    boolean allowed = left >= 1;
    known.put(who, new Allowance(allowed ? left - 1 : left, nowNanos));
    return allowed;
  }
}
