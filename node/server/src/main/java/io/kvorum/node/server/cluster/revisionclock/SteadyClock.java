package io.kvorum.node.server.cluster.revisionclock;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// The wall clock, but never earlier than its time at the start plus the time that has passed.
///
/// A clock that is set back would date writes before they happened. One that jumps ahead and is
/// corrected only returns to where it was, and this follows it.
final class SteadyClock {
  private final LongSupplier unixMillis;
  private final LongSupplier nanos;
  private final long startMillis;
  private final long startNanos;

  SteadyClock(LongSupplier unixMillis, LongSupplier nanos) {
    this.unixMillis = unixMillis;
    this.nanos = nanos;
    startMillis = unixMillis.getAsLong();
    startNanos = nanos.getAsLong();
  }

  long unixMillis() {
    long passed = TimeUnit.NANOSECONDS.toMillis(nanos.getAsLong() - startNanos);
    return Math.max(unixMillis.getAsLong(), startMillis + passed);
  }
}
