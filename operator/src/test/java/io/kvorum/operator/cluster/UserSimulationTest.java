package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.testkit.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Users, tenants and restores under edits, stale caches and crashes. [FakeUsers] has the
/// invariants.
final class UserSimulationTest {
  @Test
  void accounts_endAsDeclared_andRevokedStaysRevoked() {
    Seeds.forEach(150, random -> run(random, null, false));
  }

  @Test
  void unlistedImportedTenant_keepsItsPrefix_untilItIsDeleted() {
    Seeds.forEach(100, random -> run(random, null, true));
  }

  @ParameterizedTest
  @CsvSource({
    "INVALID_TENANT_IS_DROPPED, the declared user a/",
    "KEYS_GO_WITH_USER, touches keys",
    "FINALIZER_NEEDS_CLUSTER, stay terminating",
    "RESTORED_STORE_IS_OPEN, works again",
    "UNDECLARED_USERS_ARE_NOT_NAMED, works again",
    "CACHE_IS_TRUSTED, the declared user",
    "IMPORT_KEEPS_OWNERS, an unmanaged user is changed",
    "JOB_KEEPS_ROTATIONS, nobody can revoke"
  })
  void plantedBug_isFound(FakeUsers.Bug bug, String message) {
    assertThatThrownBy(() ->
            IntStream.range(0, 100).forEach(seed -> run(new SplittableRandom(seed), bug, false)))
        .hasMessageContaining(message);
  }

  private static void run(
      RandomGenerator random, FakeUsers.@Nullable Bug bug, boolean hasUnlisted) {
    var sim = new ClusterSimulation(1, false);
    var users = new FakeUsers(sim);
    if (bug != null) {
      users.plant(bug);
    }
    if (random.nextInt(4) == 0) {
      users.importFromSource();
      users.addForeignUsers();
    }
    if (hasUnlisted) {
      users.addUnlistedTenant();
    }
    var backups = new ArrayList<>(List.of(users.save()));
    users.afterCall =
        () -> {
          if (random.nextInt(10) == 0) {
            backups.add(users.save());
          }
        };
    for (int events = 0; events < 60; events++) {
      switch (random.nextInt(16)) {
        case 0 -> backups.add(users.save());
        case 1 -> users.restore(backups.get(random.nextInt(backups.size())));
        case 2 -> users.restoreIntoOpenPod(backups.get(random.nextInt(backups.size())));
        case 3 -> users.restoreWithoutAdminPort(backups.get(random.nextInt(backups.size())));
        default -> users.disturb(random);
      }
      if (hasUnlisted && random.nextInt(6) == 0) {
        users.disturbUnlistedTenant(random);
      }
      for (int steps = random.nextInt(5); steps > 0; steps--) {
        sim.now = sim.now.plusSeconds(1);
        users.step(sim.now, true);
      }
    }
    if (hasUnlisted) {
      users.resolveOverlap(random);
    }
    users.checkEnd();
  }
}
