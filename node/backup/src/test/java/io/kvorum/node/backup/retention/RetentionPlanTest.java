package io.kvorum.node.backup.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.backup.catalog.BackupChain;
import io.kvorum.node.backup.catalog.BackupName;
import io.kvorum.node.backup.catalog.BackupName.Kind;
import io.kvorum.testkit.Seeds;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/// What retention deletes, for regular schedules and for any archive.
final class RetentionPlanTest {

  /// A Monday.
  private static final Instant START = Instant.parse("2027-02-01T00:00:00Z");

  private static final String OWN = BackupName.tag("schedule");
  private static final String NOBODY = BackupName.tag("");

  @Test
  void regularSchedule_keepsExactlyWhatIsAsked() {
    List<Instant> days = LongStream.range(0, 70).mapToObj(RetentionPlanTest::day).toList();
    assertThat(kept(days, new RetentionPolicy(3, Duration.ZERO, 0, 0, 0, 0)))
        .containsExactly(67L, 68L, 69L);
    assertThat(kept(days, new RetentionPolicy(0, Duration.ofDays(2), 0, 0, 0, 0)))
        .containsExactly(67L, 68L, 69L);
    assertThat(kept(days, new RetentionPolicy(0, Duration.ZERO, 1, 2, 3, 3)))
        .containsExactly(27L, 55L, 58L, 62L, 68L, 69L);
    assertThat(kept(days, RetentionPolicy.KEEP_ALL)).hasSize(70);
  }

  /// The clock jumps once, or is wrong for single runs again and again.
  @Test
  void clockJumps_deleteNothingThatIsYoung() {
    Seeds.forEach(
        100,
        random -> {
          int maxDays = random.nextInt(1, 12);
          int runs = random.nextInt(2, 40);
          long jump = random.nextLong(-4_000, 4_000);
          int from = random.nextInt(runs);
          boolean stays = random.nextBoolean();
          List<Instant> times =
              LongStream.range(0, runs)
                  .mapToObj(run -> day(run + ((stays ? run >= from : run % 5 == 3) ? jump : 0)))
                  .toList();
          var policy = new RetentionPolicy(0, Duration.ofDays(maxDays), 0, 0, 0, 0);
          assertThat(kept(times, policy))
              .containsAll(
                  LongStream.range(Math.max(0, runs - 1 - maxDays), runs)
                      .filter(run -> stays || run % 5 != 3)
                      .boxed()
                      .toList());
        });
  }

  @Test
  void anyArchive_losesNothingThatMustStay() {
    Seeds.forEach(200, RetentionPlanTest::checkAnyArchive);
  }

  private static void checkAnyArchive(RandomGenerator random) {
    List<BackupName> all = anyArchive(random);
    Set<BackupName> damaged = some(all, random);
    Set<BackupName> locked = some(all, random);
    Predicate<BackupName> sound = name -> !damaged.contains(name);
    var policy =
        new RetentionPolicy(
            random.nextInt(1, 4),
            Duration.ofDays(random.nextInt(3)),
            random.nextInt(2),
            random.nextInt(2),
            random.nextInt(3),
            random.nextInt(3));
    List<BackupName> deletions = new RetentionPlan(all, sound, OWN, policy).deletions(locked);
    assertThat(deletions).allMatch(name -> name.ownerTag().equals(OWN) && !locked.contains(name));

    List<BackupName> fulls = all.reversed().stream().filter(sound.and(BackupName::isFull)).toList();
    var safe = new HashSet<BackupName>();
    fulls.stream()
        .filter(name -> name.ownerTag().equals(OWN))
        .limit(policy.last())
        .forEach(safe::add);
    fulls.stream().limit(1).forEach(safe::add);
    fulls.stream().filter(name -> name.kind() == Kind.VERIFIED).limit(1).forEach(safe::add);
    for (BackupName full : safe) {
      assertThat(deletions)
          .noneMatch(name ->
              name.equals(full)
                  || (!name.isFull() && name.chain() == full.chain() && name.isAfter(full)));
    }

    // A run may be killed after any deletion.
    Set<BackupName> staying = restorable(all, sound);
    deletions.forEach(staying::remove);
    var left = new ArrayList<>(all);
    for (BackupName deleted : deletions) {
      left.remove(deleted);
      assertThat(restorable(left, sound).containsAll(staying)).as("after %s", deleted).isTrue();
    }
  }

  private static List<BackupName> anyArchive(RandomGenerator random) {
    var all = new ArrayList<BackupName>();
    long chain = 1;
    long revision = 1;
    long archived = 1;
    Instant time = START;
    for (long sequence = 1; sequence <= 40; sequence++) {
      time = time.plus(Duration.ofHours(random.nextInt(-10, 60)));
      revision += random.nextInt(3);
      boolean starts = sequence == 1 || random.nextInt(20) == 0;
      Kind kind =
          List.of(Kind.FULL, Kind.VERIFIED, Kind.DELTA)
              .get(Math.min(2, random.nextInt(starts ? 2 : 6)));
      chain = starts ? sequence : chain;
      long after = kind == Kind.DELTA ? archived : revision;
      archived = kind == Kind.DELTA || starts || random.nextBoolean() ? revision : archived;
      String owner = random.nextInt(10) == 0 ? NOBODY : OWN;
      all.add(new BackupName(sequence, kind, after, revision, time, chain, 1, owner, NOBODY));
    }
    return all;
  }

  private static Set<BackupName> some(List<BackupName> all, RandomGenerator random) {
    return all.stream().filter(_ -> random.nextInt(15) == 0).collect(Collectors.toSet());
  }

  private static Set<BackupName> restorable(List<BackupName> all, Predicate<BackupName> sound) {
    return BackupChain.split(all).stream()
        .flatMap(chain -> chain.restorable(sound).stream())
        .collect(Collectors.toCollection(HashSet::new));
  }

  /// Makes a full backup at each time, with retention after each. Returns the runs that are left.
  private static List<Long> kept(List<Instant> times, RetentionPolicy policy) {
    var left = new ArrayList<BackupName>();
    for (int run = 0; run < times.size(); run++) {
      left.add(new BackupName(run, Kind.FULL, run, run, times.get(run), 1, 1, OWN, NOBODY));
      left.removeAll(new RetentionPlan(left, _ -> true, OWN, policy).deletions(Set.of()));
    }
    return left.stream().map(BackupName::sequence).toList();
  }

  private static Instant day(long number) {
    return START.plus(Duration.ofDays(number));
  }
}
