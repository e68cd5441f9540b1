package io.kvorum.node.core.kv.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.core.kv.model.Permission;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Permissions that only a snapshot of etcd can bring.
final class GrantsTest {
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
