package io.kvorum.bench.load;

import java.time.Duration;

/// The size and pace of a load.
///
/// @param clients the number of logical clients, each with one request at a time
/// @param total the maximum number of requests; 0 for no limit
/// @param duration the maximum duration; zero for no limit
/// @param rate the total requests per second; 0 for no limit
public record LoadPlan(int clients, long total, Duration duration, double rate) {

  public LoadPlan {
    if (clients < 1) {
      throw new IllegalArgumentException(
          "--clients is %d; it must be 1 or more".formatted(clients));
    }
    if (total < 0 || rate < 0) {
      throw new IllegalArgumentException("--total and --rate must not be negative");
    }
    if (total == 0 && duration.isZero()) {
      throw new IllegalArgumentException("--total or --duration is required");
    }
  }

  /// Converts the value of an option.
  public static Duration seconds(double seconds) {
    return Duration.ofNanos((long) (seconds * 1e9));
  }

  boolean isOver(long requests, long nanos) {
    return (total > 0 && requests >= total) || (!duration.isZero() && nanos >= duration.toNanos());
  }

  /// A fixed number of requests at full speed.
  public static LoadPlan of(int clients, long total) {
    return new LoadPlan(clients, total, Duration.ZERO, 0);
  }
}
