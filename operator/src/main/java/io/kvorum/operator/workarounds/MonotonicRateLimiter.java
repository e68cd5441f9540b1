package io.kvorum.operator.workarounds;

import io.javaoperatorsdk.operator.processing.event.rate.RateLimiter;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;

/// Allows each object so many passes in a period.
///
/// The SDK's `LinearRateLimiter` reads the wall clock, so a clock that is set back stops an
/// object's passes until it has caught up. Version 5.7.0 of the SDK fixes that (its issue 3701).
public final class MonotonicRateLimiter implements RateLimiter<MonotonicRateLimiter.Period> {
  private final long periodNanos;
  private final int passesPerPeriod;
  private final LongSupplier nanoTime;

  /// The present period of one object. The SDK uses it under a lock.
  public static final class Period implements RateLimitState {
    private long beganNanos;
    private int passes;

    private Period(long beganNanos) {
      this.beganNanos = beganNanos;
    }
  }

  public MonotonicRateLimiter(Duration period, int passesPerPeriod, LongSupplier nanoTime) {
    this.periodNanos = period.toNanos();
    this.passesPerPeriod = passesPerPeriod;
    this.nanoTime = nanoTime;
  }

  @Override
  public Period initState() {
    return new Period(nanoTime.getAsLong());
  }

  @Override
  public Optional<Duration> isLimited(RateLimitState state) {
    var period = (Period) state;
    long now = nanoTime.getAsLong();
    if (now - period.beganNanos >= periodNanos) {
      period.beganNanos = now;
      period.passes = 0;
    }
    if (period.passes == passesPerPeriod) {
      return Optional.of(Duration.ofNanos(period.beganNanos + periodNanos - now));
    }
    period.passes++;
    return Optional.empty();
  }
}
