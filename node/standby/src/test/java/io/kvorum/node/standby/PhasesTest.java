package io.kvorum.node.standby;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.proto.standby.StandbyRecord;
import io.kvorum.node.proto.standby.StandbyState;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The revision at which a promoted standby opens.
final class PhasesTest {
  /// Lua's cjson prints 14 digits.
  private static final long EXACT_IN_LUA = 100_000_000_000_000L;

  private static final long RESTORE_BUMP = 1_000_000_000;
  private static final Instant CONTACT = Instant.parse("2027-03-01T00:00:00Z");

  private static long promote(long revision, Instant lastContact, Instant now) {
    StandbyState.Builder lost = StandbyState.newBuilder().setRevision(revision);
    lost.getRecordBuilder()
        .setPhase(StandbyRecord.Phase.SOURCE_LOST)
        .setCompleteUnixMillis(lastContact.toEpochMilli());
    StandbyRecord open = StandbyRecord.newBuilder().setPhase(StandbyRecord.Phase.OPEN).build();
    return Phases.bumpTo(lost.build(), open, now.toEpochMilli());
  }

  private static long busySource(Duration silence) {
    return 10_000 * silence.toSeconds();
  }

  @Test
  void dailyPromotionsForTwentyYears_stayExactInLua() {
    long revision = 1;
    for (int day = 0; day < 20 * 365; day++) {
      Instant contact = CONTACT.plus(Duration.ofDays(day));
      revision = promote(revision, contact, contact.plus(Duration.ofHours(1)));
      assertThat(revision).as("after promotion %d", day + 1).isLessThan(EXACT_IN_LUA);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 30, 365})
  void promotion_exceedsWhatTheSourceDidSinceTheLastContact(int days) {
    Duration silence = Duration.ofDays(days);
    assertThat(promote(7, CONTACT, CONTACT.plus(silence)))
        .isGreaterThan(7 + 9 * RESTORE_BUMP + busySource(silence));
  }

  @Test
  void unknownContact_countsAsTheLongestSilence() {
    assertThat(promote(7, Instant.EPOCH, Instant.EPOCH))
        .isEqualTo(promote(7, CONTACT, CONTACT.plus(Duration.ofDays(365))));
  }

  @ParameterizedTest
  @ValueSource(longs = {Long.MIN_VALUE, -1, 0, 1_803_859_199_000L, 1L << 50, Long.MAX_VALUE})
  void wrongClock_neitherReusesNorWastesRevisions(long unixMillis) {
    Instant wrong = Instant.ofEpochMilli(unixMillis);
    assertThat(List.of(promote(7, CONTACT, wrong), promote(7, wrong, CONTACT)))
        .allSatisfy(revision ->
            assertThat(revision).isBetween(busySource(Duration.ofDays(11)), EXACT_IN_LUA / 300));
  }
}
