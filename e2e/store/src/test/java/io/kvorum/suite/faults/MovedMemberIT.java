package io.kvorum.suite.faults;

import static io.kvorum.suite.faults.MovingCluster.BOUND;
import static io.kvorum.suite.faults.MovingCluster.newAddress;

import io.kvorum.suite.faults.MovingCluster.Stranger;
import io.kvorum.suite.members.MemberProcess;
import io.kvorum.testkit.Effort;
import io.kvorum.testkit.Pacing;
import io.kvorum.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Members return with the same names and other addresses, as recreated Pods do. DNS follows late,
/// and somebody else may answer at an old address. The cluster must heal without a restart.
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("store")
final class MovedMemberIT {

  private static final int LONGEST_DNS_DELAY_MILLIS = Effort.choose(1_500, 6_000);

  @TempDir private Path directory;

  @Test
  void membersThatSwapAddresses_areFoundWhenDnsFollows() throws Exception {
    try (var cluster = new MovingCluster(directory, 3, false)) {
      cluster.start();
      MemberProcess one = cluster.members().get(0);
      MemberProcess other = cluster.members().get(1);
      cluster.move(
          Map.of(one, cluster.addressOf(other), other, cluster.addressOf(one)), Stranger.NOBODY);
      for (MemberProcess member : cluster.members()) {
        member.program().awaitLine("the sender expects member", BOUND);
      }
      cluster.publish();
      cluster.awaitHealed();
    }
  }

  @Test
  void memberWhoseAddressGoesToAnotherCluster_isFoundWhenDnsFollows() throws Exception {
    try (var cluster = new MovingCluster(directory, 3, false)) {
      cluster.start();
      cluster.move(
          Map.of(cluster.members().getFirst(), newAddress()), Stranger.MEMBER_OF_ANOTHER_CLUSTER);
      for (MemberProcess member : cluster.members().subList(1, 3)) {
        member.program().awaitLine("cluster ID mismatch", BOUND);
      }
      cluster.publish();
      cluster.awaitHealed();
    }
  }

  @Test
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  void anyPermutationOfAddresses_heals() {
    Seeds.forEachSeed(
        1,
        (seed, random) -> {
          int size = Effort.wanted() == Effort.SOAK && random.nextInt(3) == 0 ? 5 : 3;
          Path own = Files.createDirectory(directory.resolve("seed" + seed));
          try (var cluster = new MovingCluster(own, size, true)) {
            cluster.start();
            var pool = new ArrayList<>(List.of(newAddress(), newAddress()));
            cluster.members().forEach(member -> pool.add(cluster.addressOf(member)));
            for (int round = 0; round < Effort.choose(3, 10); round++) {
              permute(cluster, pool, random);
            }
          }
        });
  }

  /// Moves some members to any of the addresses that the others do not keep. Then each member
  /// learns of that at its own time, and some of them keep stale addresses beside the right ones.
  private static void permute(MovingCluster cluster, List<String> pool, RandomGenerator random)
      throws IOException {
    List<MemberProcess> members = shuffled(cluster.members(), random);
    int moving = 1 + random.nextInt(members.size());
    List<String> free = shuffled(pool, random);
    members.subList(moving, members.size()).stream().map(cluster::addressOf).forEach(free::remove);
    var moves = new LinkedHashMap<MemberProcess, String>();
    members.subList(0, moving).forEach(member -> moves.put(member, free.removeLast()));
    Stranger successor = anyStranger(random);
    cluster.occupy(cluster.deadEnd(), anyStranger(random));
    cluster.move(moves, successor);
    for (MemberProcess member : moves.keySet()) {
      member.program().awaitLine("serving peer traffic", BOUND);
    }
    for (MemberProcess member : shuffled(members, random)) {
      Pacing.pause(Duration.ofMillis(random.nextInt(LONGEST_DNS_DELAY_MILLIS)));
      cluster.publishTo(member, shuffled(pool, random).subList(0, random.nextInt(3)));
    }
    long published = System.nanoTime();
    cluster.awaitHealed();
    System.out.printf(
        "%d of %d moved, and %s took their place: healed %d ms after DNS%n",
        moving, members.size(), successor, (System.nanoTime() - published) / 1_000_000);
  }

  private static Stranger anyStranger(RandomGenerator random) {
    return shuffled(List.of(Stranger.values()), random).getFirst();
  }

  private static <T> List<T> shuffled(List<T> items, RandomGenerator random) {
    var copy = new ArrayList<>(items);
    Collections.shuffle(copy, random);
    return copy;
  }
}
