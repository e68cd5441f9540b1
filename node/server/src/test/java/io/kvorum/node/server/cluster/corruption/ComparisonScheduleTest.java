package io.kvorum.node.server.cluster.corruption;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.config.NodeConfig.Comparisons;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.read.HashScope;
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
  private static final HashAgreement AGREED = new HashAgreement.Agreed(new TreeSet<>());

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
    schedule.ended(at(100), new HashAgreement.Unknown(), 0);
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

  @Test
  void afterAnAgreement_theChangesAndASlice_whateverTheSizeOfTheState() {
    var schedule = new ComparisonSchedule(BY_ITSELF, at(0));
    assertThat(schedule.duePart(at(300), 7, 0)).as("before any agreement").isEmpty();
    agree(schedule);
    assertThat(schedule.duePart(at(300), 0, 0)).as("without a compaction").isEmpty();
    assertThat(schedule.isDue(at(300), false, 7, 100 * BYTES)).isFalse();
    assertThat(schedule.duePart(at(99), 7, BYTES)).isEmpty();
    assertThat(schedule.duePart(at(100), 7, BYTES)).hasValue(new HashScope(51, 0, 2 * BYTES));

    schedule.found(AGREED, hashed(60, 20), BYTES);
    schedule.partEnded(at(100), AGREED, 7);
    assertThat(schedule.duePart(at(400), 7, BYTES)).isEmpty();
    assertThat(schedule.duePart(at(400), 8, 4 * BYTES)).hasValue(new HashScope(61, 20, 6 * BYTES));
  }

  /// Each revision has one byte. Clients add 99 kB a second, and compact every five minutes.
  @Test
  void slices_coverAGigabyteInThreeHours_whileTheStateGrows() {
    var schedule = new ComparisonSchedule(BY_ITSELF, at(0));
    long revision = 100 * BYTES;
    schedule.found(AGREED, hashed(revision, 0), revision);
    schedule.ended(at(0), AGREED, 0);
    long seconds = 0;
    long nextSlice;
    do {
      seconds += 300;
      revision += 300 * 99_000;
      HashScope scope = schedule.duePart(at(seconds), seconds, revision).orElseThrow();
      long sliceEnd = scope.sliceFrom() + scope.sliceBytes();
      nextSlice = sliceEnd < scope.recentFrom() ? sliceEnd : 0;
      schedule.found(AGREED, hashed(revision, nextSlice), revision);
      schedule.partEnded(at(seconds), AGREED, seconds);
    } while (nextSlice > 0);
    assertThat(Duration.ofSeconds(seconds)).isLessThan(Duration.ofHours(3));
  }

  @Test
  void partThatTooFewAnswered_isRepeated() {
    var schedule = agree(new ComparisonSchedule(BY_ITSELF, at(0)));
    schedule.found(new HashAgreement.Unknown(), hashed(60, 20), 0);
    schedule.partEnded(at(100), new HashAgreement.Unknown(), 7);
    assertThat(schedule.duePart(at(200), 7, 0)).hasValue(new HashScope(51, 0, BYTES));
  }

  @Test
  void partThatDiffers_makesOneFullComparisonDue_andEndsTheParts() {
    var schedule = agree(new ComparisonSchedule(BY_ITSELF, at(0)));
    schedule.found(new HashAgreement.Torn(), hashed(60, 20), 0);
    schedule.partEnded(at(100), new HashAgreement.Torn(), 7);
    assertThat(schedule.isDue(at(100), false, 7, 1_000 * BYTES)).isTrue();

    schedule.ended(at(200), new HashAgreement.Torn(), 7);
    assertThat(schedule.isDue(at(500), false, 8, 1_000 * BYTES)).isFalse();
    assertThat(schedule.duePart(at(500), 8, 0)).isEmpty();
  }

  @Test
  void parts_putOffNoFullComparisonThatIsAskedFor() {
    var both = new Comparisons(false, true, Duration.ofHours(1));
    var schedule = agree(new ComparisonSchedule(both, at(0)));
    schedule.partEnded(at(999), AGREED, 7);
    assertThat(schedule.isDue(at(1_000), true, 7, 1_000 * BYTES)).isTrue();
    assertThat(schedule.isDue(at(3_600), false, 7, 1_000 * BYTES)).isTrue();
  }

  @Test
  void noParts_withoutTheGate() {
    assertThat(agree(new ComparisonSchedule(HOURLY, at(0))).duePart(at(300), 7, 0)).isEmpty();
  }

  private static ComparisonSchedule agree(ComparisonSchedule schedule) {
    schedule.found(AGREED, hashed(50, 0), 0);
    schedule.ended(at(0), AGREED, 0);
    return schedule;
  }

  private static Outcome.Hashed hashed(long revision, long nextSlice) {
    return new Outcome.Hashed(revision, revision, 0, 1, nextSlice);
  }

  private static long at(long seconds) {
    return Duration.ofSeconds(seconds).toNanos();
  }
}
