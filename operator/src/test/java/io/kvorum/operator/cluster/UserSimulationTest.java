package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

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

/// Users, tenants, restores and outages under edits, stale caches and crashes. [FakeUsers] has the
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

  @Test
  void tenant_getsNoKeysOfAnother_andKeepsItsOwn() {
    Seeds.forEach(100, random -> runTenants(random, null));
  }

  @Test
  void plantedBug_isFoundByTenants() {
    assertThatThrownBy(() ->
            IntStream.range(0, 100)
                .forEach(seed ->
                    runTenants(new SplittableRandom(seed), FakeUsers.Bug.KEYS_ARE_NOT_LOOKED_UP)))
        .hasMessageContaining("of another tenant");
  }

  /// Tenants write, and get other prefixes, under crashes and restores.
  private static void runTenants(RandomGenerator random, FakeUsers.@Nullable Bug bug) {
    var sim = new ClusterSimulation(1, false);
    var users = new FakeUsers(sim);
    if (bug != null) {
      users.plant(bug);
    }
    var backups = new ArrayList<>(List.of(users.save()));
    users.afterCall =
        () -> {
          if (random.nextInt(10) == 0) {
            users.write(random);
            backups.add(users.save());
          }
        };
    for (int events = 0; events < 80; events++) {
      switch (random.nextInt(10)) {
        case 0 -> users.restore(backups.get(random.nextInt(backups.size())));
        case 1 -> users.editTenants(random);
        case 2, 3 -> users.write(random);
        default -> users.disturb(random);
      }
      step(sim, users, random.nextInt(5));
    }
    users.calmDown();
    users.editTenants(random);
    step(sim, users, 60);
    assertThat(users.servesClients()).as("clients are served").isTrue();
    if (users.faultOfTenants() == null) {
      users.write(random);
      users.restore(users.save());
      step(sim, users, 60);
      assertThat(users.faultOfTenants()).as("the fault after a restore").isNull();
    }
  }

  @Test
  void outage_revivesNoAccess_andNeedsNoOperatorIfNothingChanged() {
    Seeds.forEach(150, random -> runOutages(random, null));
  }

  @ParameterizedTest
  @CsvSource({
    "NEW_POD_IS_OPEN, revoked during an outage",
    "EXISTING_POD_STAYS_OPEN, revoked during an outage",
    "USERS_ARE_NOT_AWAITED, revoked during an outage",
    "NO_RESTART_CLOSES, revoked during an outage",
    "ID_IS_USED_AGAIN, revoked during an outage",
    "EVERY_OUTAGE_CLOSES, without the operator"
  })
  void plantedBug_isFoundByOutages(FakeUsers.Bug bug, String message) {
    assertThatThrownBy(() ->
            IntStream.range(0, 100).forEach(seed -> runOutages(new SplittableRandom(seed), bug)))
        .hasMessageContaining(message);
  }

  /// Members stop in every way, at any step of the operator, and users are edited meanwhile.
  private static void runOutages(RandomGenerator random, FakeUsers.@Nullable Bug bug) {
    var sim = new ClusterSimulation(1, false);
    var users = new FakeUsers(sim);
    if (bug != null) {
      users.plant(bug);
    }
    users.expectClosed();
    for (int outages = 0; outages < 8; outages++) {
      disturb(sim, users, random);
      if (random.nextBoolean()) {
        users.stopMembers();
      } else {
        users.deletePods();
        if (random.nextInt(5) == 0) {
          users.disableAuth();
        }
        disturb(sim, users, random);
        if (random.nextInt(4) == 0) {
          users.createPodOfEdit();
        } else {
          users.createPods();
        }
      }
      disturb(sim, users, random);
      users.startMembers();
      if (random.nextInt(4) == 0) {
        users.stuckUser = "a/one";
        // The wait begins again if the operator crashes.
        step(sim, users, 80);
        assertThat(users.servesClients()).as("clients are served beside a stuck user").isTrue();
        users.stuckUser = "";
      }
      if (random.nextInt(4) == 0) {
        restartUnchanged(sim, users, random);
      }
    }
    users.checkEnd();
  }

  @Test
  void userThatComesAndGoes_whileTheRecordStandsStill_isRevokedToo() {
    runUserThatComesAndGoes(null);

    assertThatThrownBy(() -> runUserThatComesAndGoes(FakeUsers.Bug.NEW_USER_IS_NOT_HELD_BACK))
        .hasMessageContaining("revoked during an outage");
  }

  private static void runUserThatComesAndGoes(FakeUsers.@Nullable Bug bug) {
    var sim = new ClusterSimulation(1, false);
    var users = new FakeUsers(sim);
    if (bug != null) {
      users.plant(bug);
    }
    users.putSecret("default", "app", "password", "given");
    step(sim, users, 20);
    users.isClusterLoopStuck = true;
    users.edit("default/app", new SplittableRandom(1));
    step(sim, users, 20);
    users.crash();
    users.isClusterLoopStuck = false;
    users.stopMembers();
    users.delete("default/app");
    step(sim, users, 5);
    users.startMembers();
    users.checkEnd();
  }

  @Test
  void servingStore_isClosedByNoEdit_andLosesNoUserToAnOutageOfSomeMembers() {
    Seeds.forEach(50, random -> runServing(random, null));
  }

  @ParameterizedTest
  @CsvSource({
    "SERVING_MEMBER_IS_IGNORED, the declared user a/one is deleted",
    "SERVING_MEMBER_IS_IGNORED, all members serve",
    "EVERY_RESTART_CLOSES, all members serve"
  })
  void plantedBug_isFoundInAServingStore(FakeUsers.Bug bug, String message) {
    assertThat(
            IntStream.range(0, 100)
                .anyMatch(seed ->
                    String.valueOf(
                            catchThrowable(() -> runServing(new SplittableRandom(seed), bug)))
                        .contains(message)))
        .isTrue();
  }

  /// Members restart while the store cannot be compared with what is declared.
  private static void runServing(RandomGenerator random, FakeUsers.@Nullable Bug bug) {
    var sim = new ClusterSimulation(1, false);
    var users = new FakeUsers(sim);
    if (bug != null) {
      users.plant(bug);
    }
    for (int rounds = 0; rounds < 8; rounds++) {
      disturb(sim, users, random);
      users.calmDown();
      step(sim, users, 60);
      if (random.nextInt(3) == 0) {
        users.loseRootPassword();
        step(sim, users, 5);
      }
      switch (random.nextInt(3)) {
        case 0 -> users.restartOnlyMember();
        case 1 -> {
          users.crash();
          users.restartOneMember();
        }
        default -> {
          users.stuckUser = "a/one";
          users.loseQuorum();
          users.createPods();
          users.startMembers();
          step(sim, users, 40);
          users.stuckUser = "";
        }
      }
      assertThat(users.servesClients()).as("all members serve").isTrue();
      users.putSecret("default", "root", "password", "round" + rounds);
    }
    users.checkEnd();
  }

  private static void restartUnchanged(
      ClusterSimulation sim, FakeUsers users, RandomGenerator random) {
    users.calmDown();
    step(sim, users, 60);
    users.stopMembers();
    if (random.nextBoolean()) {
      users.crash();
    }
    step(sim, users, random.nextInt(3));
    users.startMembers();
    assertThat(users.servesClients()).as("clients are served without the operator").isTrue();
  }

  private static void disturb(ClusterSimulation sim, FakeUsers users, RandomGenerator random) {
    for (int events = random.nextInt(6); events > 0; events--) {
      if (random.nextInt(12) == 0) {
        users.crash();
      } else {
        users.disturb(random);
      }
      step(sim, users, random.nextInt(5));
    }
  }

  private static void step(ClusterSimulation sim, FakeUsers users, int steps) {
    for (int step = 0; step < steps; step++) {
      sim.now = sim.now.plusSeconds(1);
      users.step(sim.now, true);
    }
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
      step(sim, users, random.nextInt(5));
    }
    if (hasUnlisted) {
      users.resolveOverlap(random);
    }
    users.checkEnd();
  }
}
