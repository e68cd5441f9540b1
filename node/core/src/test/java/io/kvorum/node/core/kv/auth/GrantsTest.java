package io.kvorum.node.core.kv.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.core.kv.model.Permission;
import io.kvorum.testkit.Seeds;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class GrantsTest {
  private static final int KEYS = 200;

  /// Roles of either size: merged into the user's own set, and shared.
  @Test
  void rolesOfAUser_allowWhatTheirPermissionsCoverTogether() {
    Seeds.forEach(
        200,
        random -> {
          var readable = new boolean[KEYS + 1];
          var roles = new ArrayList<Grants>();
          for (int role = random.nextInt(5); role > 0; role--) {
            var permissions = new ArrayList<Permission>();
            for (int left = random.nextInt(60); left > 0; left--) {
              int from = random.nextInt(KEYS);
              int to =
                  random.nextInt(200) == 0
                      ? KEYS + 1
                      : Math.min(KEYS, from + 1 + random.nextInt(3));
              boolean reads = random.nextInt(8) > 0;
              permissions.add(
                  new Permission(
                      reads ? Permission.Type.READ : Permission.Type.WRITE, key(from), key(to)));
              if (reads) {
                Arrays.fill(readable, from, to, true);
              }
            }
            roles.add(new Grants(permissions));
          }
          Grants user = Grants.union(roles);
          for (int from = 0; from < KEYS; from++) {
            for (int to :
                List.of(from + 1, Math.min(KEYS, from + 2 + random.nextInt(9)), KEYS + 1)) {
              assertThat(user.mayRead(KeyRange.of(key(from), key(to))))
                  .as("from %d to %d", from, to)
                  .isEqualTo(IntStream.range(from, to).allMatch(each -> readable[each]));
            }
          }
        });
  }

  /// A number above [#KEYS] is the open end.
  private static Bytes key(int number) {
    return Bytes.utf8(number > KEYS ? "\0" : "%03d".formatted(number));
  }

  /// Only a snapshot of etcd can bring one.
  @Test
  void permissionWithoutAStartKey_allowsNothing() {
    KeyRange key = KeyRange.single(Bytes.utf8("a"));
    for (String end : List.of("\0", "b")) {
      var permission = new Permission(Permission.Type.READ_WRITE, Bytes.EMPTY, Bytes.utf8(end));
      var grants = new Grants(List.of(permission));

      assertThat(grants.mayRead(key)).isFalse();
      assertThat(grants.mayWrite(key)).isFalse();
    }
  }
}
