package io.kvorum.suite.soak;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import java.util.function.DoubleUnaryOperator;
import java.util.stream.DoubleStream;
import org.junit.jupiter.api.Test;

/// The rule for a flat series, on runs of two hours with two samples a minute.
final class SeriesTest {
  private static final int MINUTES = 120;

  @Test
  void cacheThatFillsInTheFirstThird_isFlat() {
    assertThat(judge(Gauge.MEMORY, minute -> 150 + 10 * Math.min(minute, 40))).isEmpty();
  }

  @Test
  void sawtooth_isFlat_whateverItsPeriodUpToAThird() {
    for (int period = 1; period <= MINUTES / 3; period++) {
      assertThat(judge(Gauge.MEMORY, sawtooth(period))).as("period " + period).isEmpty();
    }
  }

  @Test
  void burstAtTheEnd_isFlat() {
    assertThat(judge(Gauge.THREADS, minute -> minute > 100 ? 90 : 30)).isEmpty();
  }

  @Test
  void restartsThatEnd_areFlat() {
    assertThat(judge(Gauge.MEMORY, minute -> minute < 80 && minute % 4 < 1 ? 100 : 300)).isEmpty();
  }

  @Test
  void halfAMegabyteAMinute_isALeak_evenUnderASawtooth() {
    assertThat(judge(Gauge.MEMORY, minute -> 200 + minute / 2))
        .contains(
            "anonymous memory, MiB of it: rose from 222-238 to 242-258; a rise of 11 is allowed");
    for (int period = 1; period <= 10; period++) {
      DoubleUnaryOperator teeth = sawtooth(period);
      assertThat(judge(Gauge.MEMORY, minute -> teeth.applyAsDouble(minute) + minute / 2))
          .as("period " + period)
          .isPresent();
    }
  }

  @Test
  void oneMoreEveryEightMinutes_isALeak() {
    for (Gauge gauge : new Gauge[] {Gauge.THREADS, Gauge.OPEN_FILES, Gauge.OBJECTS}) {
      assertThat(judge(gauge, minute -> 300 + Math.floor(minute / 8))).as(gauge.title).isPresent();
    }
  }

  @Test
  void backupsThatAreNeverPruned_areALeak() {
    assertThat(judge(Gauge.DISK, minute -> 30 * minute)).isPresent();
  }

  @Test
  void seriesThatEndsEarly_isNotFlat() {
    assertThat(series(Gauge.THREADS, _ -> 30, 82).whyNotFlat(MINUTES))
        .contains("threads of it: too few samples");
  }

  private static DoubleUnaryOperator sawtooth(int periodMinutes) {
    return minute -> 200 + 64 * (minute % periodMinutes) / periodMinutes;
  }

  private static Optional<String> judge(Gauge gauge, DoubleUnaryOperator valueAtMinute) {
    return series(gauge, valueAtMinute, MINUTES).whyNotFlat(MINUTES);
  }

  private static Series series(Gauge gauge, DoubleUnaryOperator valueAtMinute, int minutes) {
    return new Series(
        gauge,
        "it",
        DoubleStream.iterate(0, minute -> minute < minutes, minute -> minute + 0.5)
            .mapToObj(minute -> new Series.Sample(minute, valueAtMinute.applyAsDouble(minute)))
            .toList());
  }
}
