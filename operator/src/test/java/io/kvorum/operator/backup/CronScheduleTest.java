package io.kvorum.operator.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.kvorum.testkit.Seeds;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The times of cron expressions, above all around the hours that zones skip and repeat.
final class CronScheduleTest {

  private static final List<String> ZONES =
      List.of(
          "Europe/Berlin",
          "America/New_York",
          "America/Santiago",
          "Australia/Lord_Howe",
          "Africa/Cairo");

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          30 2 * * *      | 2026-03-28T12:00:00Z | 2026-03-29T01:00:00Z | 2026-03-30T00:30:00Z
          30 2 * * *      | 2026-10-24T12:00:00Z | 2026-10-25T00:30:00Z | 2026-10-26T01:30:00Z
          30 * * * *      | 2026-10-25T00:00:00Z | 2026-10-25T00:30:00Z | 2026-10-25T01:30:00Z
          0 1 29 2 *      | 2026-01-01T00:00:00Z | 2028-02-29T00:00:00Z | 2032-02-29T00:00:00Z
          0 1 13 * FRI    | 2026-01-08T00:00:00Z | 2026-01-09T00:00:00Z | 2026-01-13T00:00:00Z
          0 1 * jan 7     | 2026-01-01T00:00:00Z | 2026-01-04T00:00:00Z | 2026-01-11T00:00:00Z
          0 1 31 * *      | 2026-01-01T00:00:00Z | 2026-01-31T00:00:00Z | 2026-03-30T23:00:00Z
          """)
  void inBerlin(String expression, Instant from, Instant first, Instant second) {
    var cron = new CronSchedule(expression, ZoneId.of("Europe/Berlin"), 0);

    assertThat(cron.next(from)).isEqualTo(first);
    assertThat(cron.next(first)).isEqualTo(second);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "0 0 30 2 *",
        "60 * * * *",
        "*/0 * * * *",
        "* * * *",
        "0 0 * * FOO",
        "1- * * * *",
        ", * * * *"
      })
  void unusableExpression_isRejected(String expression) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> new CronSchedule(expression, ZoneOffset.UTC, 0));
  }

  @ParameterizedTest
  @CsvSource({"* * * * *, 15", "'0,2 * * * *', 30", "0 0 * * *, 300", "'0,30,32 0 * * *', 30"})
  void starts_areSpreadWellWithinThePeriod(String expression, long seconds) {
    Instant slot = Instant.parse("2026-01-01T00:00:00Z");
    List<Long> delays =
        LongStream.of(Long.MIN_VALUE + 1, -1, 0, 5, seconds + 1)
            .mapToObj(spread -> new CronSchedule(expression, ZoneOffset.UTC, spread))
            .map(cron -> Duration.between(slot, cron.next(slot.minusSeconds(1))).toSeconds())
            .toList();

    assertThat(delays).contains(0L, 1L, 5L, seconds - 1).allMatch(delay -> delay < seconds);
  }

  /// The model looks at the wall clock once a minute, as cron does.
  @Test
  void aroundAChangeOfTheOffset_timesAreThoseOfAWallClock() {
    Seeds.forEach(
        40,
        random -> {
          ZoneId zone = ZoneId.of(ZONES.get(random.nextInt(ZONES.size())));
          Instant day =
              Instant.parse("2026-01-01T00:00:00Z").plus(Duration.ofDays(random.nextInt(700)));
          Instant start =
              zone.getRules().nextTransition(day).getInstant().minus(Duration.ofHours(5));
          int step = List.of(15, 20, 30, 60).get(random.nextInt(4));
          int hour = List.of(-1, 23, 0, 1, 2, 3).get(random.nextInt(6));
          long delay = random.nextInt(200);
          var cron =
              new CronSchedule(
                  (step == 60 ? "0" : "*/" + step) + " " + (hour < 0 ? "*" : hour) + " * * *",
                  zone,
                  delay);
          Predicate<LocalDateTime> matches =
              time -> time.getMinute() % step == 0 && (hour < 0 || time.getHour() == hour);

          Instant previous = start.plusSeconds(delay);
          LocalDateTime latest = LocalDateTime.ofInstant(start, zone);
          for (int minute = 1; minute < 30 * 60; minute++) {
            Instant now = start.plus(Duration.ofMinutes(minute));
            LocalDateTime wall = LocalDateTime.ofInstant(now, zone);
            boolean fires = hour < 0 && matches.test(wall);
            while (latest.isBefore(wall)) {
              latest = latest.plusMinutes(1);
              fires |= matches.test(latest);
            }
            if (fires) {
              assertThat(cron.next(previous))
                  .as("%s after %s", zone, previous)
                  .isEqualTo(now.plusSeconds(delay));
              previous = now.plusSeconds(delay);
            }
          }
        });
  }
}
