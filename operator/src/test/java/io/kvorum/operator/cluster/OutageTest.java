package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.model.StoreMemberRecord.Outage;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class OutageTest {

  @ParameterizedTest
  @ValueSource(ints = {140, 280, 300, 3_600})
  void timeWithoutQuorum_neitherRestartsAnOutage_norCountsInFull(int seconds) {
    int losses = 5;
    Instant now = Instant.EPOCH;
    Outage outage = Outage.extend(null, now, false);
    for (int loss = 0; loss < losses; loss++) {
      for (int passed = 0; passed < seconds; passed += 20) {
        outage = outage.pause(now);
        now = now.plusSeconds(20);
      }
      outage = Outage.extend(outage, now, false);
    }

    assertThat(Duration.between(outage.since(), now))
        .isBetween(Duration.ofMinutes(losses), Duration.ofMinutes(2L * losses));
  }
}
