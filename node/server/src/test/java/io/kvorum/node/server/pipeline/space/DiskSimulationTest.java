package io.kvorum.node.server.pipeline.space;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.disk.DiskBudget;
import io.kvorum.node.core.disk.DiskBudget.Disk;
import io.kvorum.node.core.health.Health;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.Membership;
import io.kvorum.testkit.Seeds;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/// One to five voters, each with a [DiskBudget] and a [SpaceAlarm]. Reports usually come once a
/// second, and a write reaches the disks up to a second after its admission.
final class DiskSimulationTest {
  private static final long MEBIBYTE = 1 << 20;
  private static final long TOTAL = 8_192 * MEBIBYTE;
  private static final long TICK_NANOS = 100_000_000;
  private static final int SEEDS = 200;

  @Test
  void minority_limitsNoClient_whateverItsDisksDo() {
    Seeds.forEach(
        SEEDS,
        random -> {
          var world = new World(random, random.nextInt(3, 6), 100 * MEBIBYTE);
          for (int tick = 0; tick < 600; tick++) {
            if (random.nextInt(40) == 0) {
              Voter victim = world.voters.get(random.nextInt((world.voters.size() - 1) / 2));
              victim.freeBytes = random.nextLong(1L << random.nextInt(20, 31));
              victim.runs = random.nextInt(3) > 0;
            }
            world.tick();
            for (Voter voter : world.running()) {
              assertThat(voter.action).isEqualTo(SpaceAlarm.Action.END);
              assertThat(voter.budget.cluster().freeBytes()).isGreaterThan(TOTAL / 2);
              assertThat(voter.budget.deletableBytes("any")).isEqualTo(Long.MAX_VALUE);
              assertThat(voter.freeBytes)
                  .matches(free ->
                      voter.budget.isOutOfRoom() ? free < 32 * MEBIBYTE : free >= 16 * MEBIBYTE);
            }
          }
        });
  }

  @Test
  void shortVoter_limitsNoClient_whileAnotherRestarts() {
    Seeds.forEach(
        SEEDS,
        random -> {
          var world = new World(random, 3, MEBIBYTE);
          world.voters.getFirst().freeBytes = random.nextLong(135, 500) * MEBIBYTE;
          world.voters.getLast().runs = false;
          world.settle();
          assertThat(world.running()).allMatch(voter -> voter.budget.bytesPerTick() > 0);
        });
  }

  @Test
  void greedyWriters_getNoSpace_whileAQuorumCanStillDelete() {
    Seeds.forEach(
        SEEDS,
        random -> {
          var world = new World(random, random.nextInt(1, 6), random.nextLong(50 * MEBIBYTE));
          world.shrinkDisksAndStopAMinority();
          for (int tick = 0; tick < 1_500; tick++) {
            for (Voter voter : world.running()) {
              long allowed = voter.budget.bytesPerTick();
              world.write(allowed > 0 ? 2 * Math.clamp(allowed, MEBIBYTE / 4, 4 * MEBIBYTE) : 0);
            }
            world.tick();
          }
          assertThat(world.running()).allMatch(voter -> voter.action == SpaceAlarm.Action.RAISE);
          assertThat(world.running()).anyMatch(voter -> voter.budget.usable().spareBytes() < 0);
          assertThat(world.quorumFreeBytes()).isGreaterThan(4 * world.keyBytes);

          world.running().stream()
              .limit(world.members.quorum())
              .forEach(voter -> voter.freeBytes = TOTAL);
          world.settle();
          assertThat(world.running()).allMatch(voter -> voter.action == SpaceAlarm.Action.END);
        });
  }

  /// With `--heartbeat-interval=3000`, a voter reports every twelve seconds.
  @Test
  void rareReports_stillPaceTheWriters() {
    Seeds.forEach(
        SEEDS / 10,
        random -> {
          var world = new World(random, 3, MEBIBYTE, 3_000);
          // The writers' member has room, so it knows of the shortage only from reports.
          world.voters.stream().skip(1).forEach(voter -> voter.freeBytes = 2_000 * MEBIBYTE);
          world.settle();
          DiskBudget budget = world.voters.getFirst().budget;
          for (int tick = 0; tick < 6_000; tick++) {
            assertThat(budget.hearsQuorum()).isTrue();
            world.write(2 * 3 * Math.max(0, budget.bytesPerTick()));
            world.tick();
          }
          long marginBytes = budget.own().marginBytes();
          assertThat(world.quorumFreeBytes()).isBetween(marginBytes / 2, 2 * marginBytes);
        });
  }

  @Test
  void concurrentDeletions_atAllMembers_leaveAQuorumRoom() {
    Seeds.forEach(
        SEEDS,
        random -> {
          var world = new World(random, random.nextInt(1, 6), TOTAL);
          world.shrinkDisksAndStopAMinority();
          long before = world.quorumFreeBytes();
          for (int tick = 0; tick < 300; tick++) {
            for (Voter voter : world.running()) {
              long keyBytes = random.nextLong(1L << random.nextInt(20, 30));
              world.write(voter.budget.maybeDelete(random.nextInt(3), keyBytes) ? 4 * keyBytes : 0);
            }
            world.tick();
            assertThat(world.quorumFreeBytes()).isPositive();
          }
          assertThat(world.quorumFreeBytes()).as("deletions pass").isLessThan(before * 3 / 4);
        });
  }

  @Test
  void tenantThatUsesUpItsRoomForDeletions_leavesSomeToOthers() {
    Seeds.forEach(
        SEEDS,
        random -> {
          var world = new World(random, random.nextInt(1, 6), TOTAL);
          world.shrinkDisksAndStopAMinority();
          DiskBudget budget = world.running().getFirst().budget;
          for (int tick = 0; tick < 150; tick++) {
            assertThat(budget.maybeDelete("greedy", budget.deletableBytes("greedy"))).isTrue();
            assertThat(budget.maybeDelete("other", 1_000)).isTrue();
            world.tick();
          }
        });
  }

  private static final class Voter {
    final MemberId id;
    final DiskBudget budget;
    final SpaceAlarm alarm = new SpaceAlarm(Long.MAX_VALUE, 0);
    SpaceAlarm.Action action = SpaceAlarm.Action.KEEP;
    long freeBytes = TOTAL;
    boolean runs = true;

    Voter(MemberId id, long periodMillis) {
      this.id = id;
      budget = new DiskBudget(id, periodMillis);
    }
  }

  private static final class World {
    final RandomGenerator random;
    final Membership members;
    final List<Voter> voters;
    final long keyBytes;
    private final long[] landingBytes = new long[10];
    private final int reportTicks;
    private int tick;

    World(RandomGenerator random, int size, long keyBytes) {
      this(random, size, keyBytes, 100);
    }

    World(RandomGenerator random, int size, long keyBytes, long heartbeatMillis) {
      long periodMillis = Health.periodMillis(heartbeatMillis);
      reportTicks = (int) (periodMillis / 100);
      this.random = random;
      this.keyBytes = keyBytes;
      members =
          new Membership(
              LongStream.rangeClosed(1, size).mapToObj(MemberId::new).toList(), List.of());
      voters = members.voters().stream().map(id -> new Voter(id, periodMillis)).toList();
      settle();
    }

    void shrinkDisksAndStopAMinority() {
      voters.forEach(voter -> voter.freeBytes = random.nextLong(600, 3_000) * MEBIBYTE);
      settle();
      voters.stream().skip(members.quorum()).forEach(voter -> voter.runs = random.nextBoolean());
      settle();
    }

    List<Voter> running() {
      return voters.stream().filter(voter -> voter.runs).toList();
    }

    long quorumFreeBytes() {
      return running().stream()
          .map(voter -> voter.freeBytes)
          .sorted()
          .toList()
          .reversed()
          .get(members.quorum() - 1);
    }

    void write(long bytes) {
      landingBytes[random.nextInt(landingBytes.length)] += bytes;
    }

    void settle() {
      IntStream.range(0, random.nextInt(7 * reportTicks, 12 * reportTicks)).forEach(_ -> tick());
    }

    void tick() {
      long now = ++tick * TICK_NANOS;
      for (Voter voter : running()) {
        voter.freeBytes = Math.max(0, voter.freeBytes - landingBytes[tick % 10]);
        voter.budget.measured(new Disk(voter.freeBytes, TOTAL), keyBytes, members, now);
        voter.action = voter.alarm.step(now, 0, voter.budget);
        if (tick % reportTicks == voter.id.value()) {
          voters.forEach(peer -> peer.budget.reported(voter.id, voter.budget.own(), now));
        }
      }
      landingBytes[tick % 10] = 0;
    }
  }
}
