package io.kvorum.node.server.comparison;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.runtime.config.NodeConfig.Comparisons;
import java.time.Duration;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/// When members compare, by a clock that the test turns.
final class ComparisonScheduleTest {

  /// Hashing this takes at most a second.
  private static final long BYTES = 10_000_000;

  private static final Comparisons BY_ITSELF = new Comparisons(false, true, Duration.ZERO);
  private static final Comparisons HOURLY = new Comparisons(false, false, Duration.ofHours(1));
  private static final Comparisons NEVER = new Comparisons(false, false, Duration.ZERO);
  private static final HashVerdict AGREED = new HashVerdict.Agreed(new TreeSet<>());

  @Test
  void afterAStart_andAfterEachCompaction_onceThatIsCheap() {
    var schedule = new ComparisonSchedule(BY_ITSELF, at(0));
    assertThat(schedule.isDue(at(9), false, 0, BYTES)).isFalse();
    assertThat(schedule.isDue(at(1), false, 0, BYTES / 100)).isTrue();
    assertThat(schedule.isDue(at(10), false, 0, 1_000 * BYTES)).isTrue();
    schedule.ended(at(101), AGREED, 0);
    assertThat(schedule.isDue(at(1_000_000), false, 0, BYTES)).isFalse();

    assertThat(schedule.isDue(at(200), false, 7, BYTES)).isFalse();
    assertThat(schedule.isDue(at(201), false, 7, BYTES)).isTrue();
    schedule.ended(at(202), AGREED, 7);
    assertThat(schedule.isDue(at(1_000_000), false, 7, BYTES)).isFalse();
  }

  @Test
  void againWhenTooFewAnswered() {
    var schedule = new ComparisonSchedule(BY_ITSELF, at(0));
    schedule.ended(at(100), new HashVerdict.Unknown(), 0);
    assertThat(schedule.isDue(at(199), false, 0, BYTES)).isFalse();
    assertThat(schedule.isDue(at(200), false, 0, BYTES)).isTrue();
  }

  @Test
  void atTheTimeThatIsAskedFor_whateverItTakes() {
    var schedule = new ComparisonSchedule(HOURLY, at(0));
    assertThat(schedule.isDue(at(3_599), false, 7, BYTES)).isFalse();
    assertThat(schedule.isDue(at(3_600), false, 7, 1_000 * BYTES)).isTrue();
    schedule.ended(at(3_700), AGREED, 7);
    assertThat(schedule.isDue(at(7_299), false, 8, BYTES)).isFalse();
    assertThat(schedule.isDue(at(7_300), false, 8, BYTES)).isTrue();
  }

  @Test
  void soonWhenAccused() {
    var schedule = new ComparisonSchedule(NEVER, at(0));
    assertThat(schedule.isDue(at(1_000_000), false, 7, BYTES)).isFalse();
    assertThat(schedule.isDue(at(1), true, 0, BYTES)).isTrue();
  }

  private static long at(long seconds) {
    return Duration.ofSeconds(seconds).toNanos();
  }
}
