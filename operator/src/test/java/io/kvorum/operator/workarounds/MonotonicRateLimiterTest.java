package io.kvorum.operator.workarounds;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class MonotonicRateLimiterTest {

  @ParameterizedTest
  @ValueSource(longs = {0, -5, Long.MAX_VALUE})
  void objectAtItsLimit_waitsForTheRestOfThePeriod_andDelaysNoOther(long origin) {
    var nanos = new AtomicLong(origin);
    var limiter = new MonotonicRateLimiter(Duration.ofSeconds(10), 2, nanos::get);
    var busy = limiter.initState();
    assertThat(limiter.isLimited(busy)).isEmpty();
    assertThat(limiter.isLimited(busy)).isEmpty();

    nanos.addAndGet(Duration.ofSeconds(3).toNanos());
    assertThat(limiter.isLimited(busy)).contains(Duration.ofSeconds(7));
    assertThat(limiter.isLimited(limiter.initState())).isEmpty();

    nanos.addAndGet(Duration.ofSeconds(7).toNanos());
    assertThat(limiter.isLimited(busy)).isEmpty();
  }
}
