package io.kvorum.suite.day;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.suite.members.Product;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Applications see no more harm on Kvorum than on etcd, and without a fault no protection acts.
@Timeout(value = 60, unit = TimeUnit.MINUTES)
@Tag("store")
final class OrdinaryDayIT {

  /// A busy machine must not be a fault, so calls, sessions and leaders have more time.
  private static final Day.Form SHORT =
      new Day.Form(
          EnumSet.of(
              Phase.QUIET,
              Phase.BACKUP,
              Phase.COMPACTION,
              Phase.SLOW_FOLLOWER,
              Phase.CROWDED_VOLUME,
              Phase.ROLLING_RESTART),
          /* calm= */ Duration.ofSeconds(1),
          /* fault= */ Duration.ofSeconds(30),
          /* callTimeout= */ Duration.ofSeconds(60),
          /* sessionTtl= */ Duration.ofSeconds(30),
          /* holders= */ 0,
          /* busyMachine= */ true,
          List.of("--bcrypt-cost=4", "--election-timeout=2500"));

  private static final Day.Form WHOLE =
      new Day.Form(
          EnumSet.allOf(Phase.class),
          /* calm= */ Duration.ofSeconds(10),
          /* fault= */ Duration.ofSeconds(45),
          /* callTimeout= */ Duration.ofSeconds(5),
          /* sessionTtl= */ Duration.ofSeconds(10),
          /* holders= */ 120,
          /* busyMachine= */ false,
          List.of());

  @Test
  void shortDay_isNoWorseThanOnEtcd(@TempDir Path directory) throws Exception {
    try (var threads = Executors.newSingleThreadExecutor()) {
      var etcd = threads.submit(() -> Day.run(Product.ETCD, SHORT, directory));
      var kvorum = Day.run(Product.KVORUM, SHORT, directory);
      judge(new DayComparison(etcd.get(), kvorum));
    }
  }

  /// The products take turns, because the logins at one would take the other's CPU.
  @Test
  @Tag("nightly")
  void wholeDay_isNoWorseThanOnEtcd(@TempDir Path directory) throws Exception {
    var kvorum = Day.run(Product.KVORUM, WHOLE, directory);
    judge(new DayComparison(Day.run(Product.ETCD, WHOLE, directory), kvorum));
  }

  @Test
  void auditedDay_hasALineForEveryRevision_andNoSecret(@TempDir Path directory) throws Exception {
    assertThat(Day.run(Product.KVORUM, SHORT.with(AuditCheck.FLAG), directory))
        .containsOnlyKeys(SHORT.phases());
  }

  private static void judge(DayComparison days) {
    System.out.println(days.table());
    assertThat(days.violations()).as(days::table).isEmpty();
  }
}
