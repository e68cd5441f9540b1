package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.testkit.Seeds;
import java.time.Duration;
import java.time.Instant;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Drills, clones, old volumes and recoveries around one cluster that serves.
final class SharedBucketTest {
  private final ClusterSimulation world = new ClusterSimulation(1, false);

  @BeforeEach
  void formTheCluster() {
    for (int step = 0; step < 200 && !world.converged(); step++) {
      var _ = world.perform(Planner.next(world.desired, world.observe()).step());
      world.tick(Duration.ofSeconds(2));
    }
    assertThat(world.hasQuorum()).isTrue();
  }

  @Test
  void noForkIsTakenForTheFuture() {
    Seeds.forEach(100, random -> live(new FakeBucket(), random));
  }

  @Test
  void drillsAndDisasters_neverForkProduction_andItIsRestoredOnceItSupersedesTheDrills() {
    Seeds.forEach(
        50,
        random -> {
          var bucket = new FakeBucket();
          FakeBucket.Cluster production = new FakeBackups(bucket, world).cluster();
          String site = production.site;
          production.write();
          save(bucket, production);
          for (int round = 0; round < 3; round++) {
            FakeBucket.Cluster drill =
                random.nextBoolean()
                    ? bucket.restore()
                    : production.adopt(bucket.oldest(production));
            for (int step = 0; step < 6; step++) {
              FakeBucket.Cluster next = random.nextBoolean() ? drill : production;
              if (random.nextBoolean()) {
                next.write();
              }
              save(bucket, next);
              assertThat(production.forks).isEmpty();
            }
            if (random.nextInt(3) == 0) {
              production.replace(bucket.oldest(production));
            }
            save(bucket, production);
            production.supersedeForks();
            save(bucket, production);
            assertThat(bucket.candidates()).containsExactly(production.timeline);
            if (random.nextBoolean()) {
              production = bucket.restore();
              production.site = site;
              bucket.sites.getFirst().become(production);
              save(bucket, production);
            }
            assertThat(bucket.presumedGone(production)).as("what is to be superseded").isEmpty();
          }
        });
  }

  private void save(FakeBucket bucket, FakeBucket.Cluster cluster) {
    world.now = world.now.plusSeconds(60);
    assertThat(bucket.save(cluster, false, world.now, FakeBucket.NO_CRASH)).isTrue();
  }

  @ParameterizedTest
  @CsvSource({
    "DRILL_SUCCEEDS, deletes a backup of another",
    "SITE_IS_IGNORED, a drill is the newest",
    "STALE_VOLUMES_CONTINUE, is taken for the future"
  })
  void plantedBug_isFound(FakeBucket.Bug bug, String invariant) {
    assertThatThrownBy(
            () -> {
              for (int seed = 0; seed < 100; seed++) {
                var bucket = new FakeBucket();
                bucket.plant(bug);
                live(bucket, new SplittableRandom(seed));
              }
            })
        .hasMessageContaining(invariant);
  }

  private void live(FakeBucket bucket, RandomGenerator random) {
    world.now = Instant.EPOCH.plus(Duration.ofDays(1));
    var backups = new FakeBackups(bucket, world);
    for (int step = 0; step < 50; step++) {
      world.now = world.now.plusSeconds(random.nextInt(400));
      if (random.nextInt(30) == 0) {
        world.recoveries.clusterId = "c" + random.nextLong();
      }
      backups.step();
      backups.disturb(random);
    }
    bucket.checkEnd();
  }
}
