package io.kvorum.node.core.kv.auth;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.kvorum.node.core.fakes.MemoryStore;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Identity;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.core.kv.model.Permission;
import io.kvorum.node.core.kv.store.KvStore;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Checking a permission builds nothing again, and a large role is not copied for each user.
final class AccessCostTest {
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  /// Each user has the shared roles and one of its own.
  @ParameterizedTest
  @CsvSource({"60, 1, 2000", "600, 1, 20000", "60, 2000, 1", "60, 100, 100"})
  void usersWhoShareRoles(int users, int roles, int permissions) {
    Accounts accounts = accounts(users, roles, permissions);

    assertThat(allocatedByOneCheckEach(accounts)).isLessThan(8 * accounts.bytes());
    assertThat(allocatedByOneCheckEach(accounts)).isLessThan(1_000L * users);
  }

  /// A search of all roles for each of the 68,000 pieces would take many seconds.
  @Test
  void rangeThatManyLargeRolesCoverInTurn_isCheckedInOnePass() {
    int count = 4_000;
    int pieces = 17 * count;
    var roles = new ArrayList<Grants>();
    for (int role = 0; role < count; role++) {
      roles.add(
          new Grants(
              IntStream.iterate(role, i -> i < pieces, i -> i + count)
                  .mapToObj(i -> new Permission(Permission.Type.READ, key(i), key(i + 1)))
                  .toList()));
    }
    Grants user = Grants.union(roles);

    long before = THREADS.getCurrentThreadCpuTime();
    assertThat(user.mayRead(KeyRange.of(key(0), key(pieces)))).isTrue();
    assertThat(user.mayRead(KeyRange.of(key(0), key(pieces + 1)))).isFalse();
    assertThat(Duration.ofNanos(THREADS.getCurrentThreadCpuTime() - before))
        .isLessThan(Duration.ofSeconds(3));
  }

  private static Bytes key(int number) {
    return Bytes.utf8("%06d".formatted(number));
  }

  private static long allocatedByOneCheckEach(Accounts accounts) {
    KeyRange key = KeyRange.single(Bytes.utf8("shared0/0"));
    int allowed = 0;
    long before = THREADS.getCurrentThreadAllocatedBytes();
    for (User user : accounts.users()) {
      allowed += Access.of(accounts, new Identity(user.name(), 1)).read(key) == null ? 1 : 0;
    }
    long allocated = THREADS.getCurrentThreadAllocatedBytes() - before;
    assertThat(allowed).isEqualTo(accounts.users().size());
    return allocated;
  }

  private static Accounts accounts(int users, int sharedRoles, int permissions) {
    List<String> shared = IntStream.range(0, sharedRoles).mapToObj(i -> "shared" + i).toList();
    var roles = new ArrayList<>(shared.stream().map(name -> role(name, permissions)).toList());
    var all = new ArrayList<User>();
    for (int i = 0; i < users; i++) {
      roles.add(role("own" + i, 1));
      var held = new ArrayList<>(List.of("own" + i));
      held.addAll(shared);
      all.add(new User("user" + i, "", true, held, 1));
    }
    var store = new MemoryStore();
    KvStore.Batch batch = store.newBatch();
    Accounts.copy(batch, new Accounts.Copy(true, 1, all, roles), false);
    store.write(batch);
    return Accounts.read(store.latest());
  }

  private static AuthRole role(String name, int permissions) {
    return new AuthRole(
        name,
        IntStream.range(0, permissions)
            .mapToObj(
                i -> new Permission(Permission.Type.READ, Bytes.utf8(name + "/" + i), Bytes.EMPTY))
            .toList());
  }
}
