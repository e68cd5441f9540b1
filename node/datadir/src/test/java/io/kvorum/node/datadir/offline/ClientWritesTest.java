package io.kvorum.node.datadir.offline;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.auth.AuthRole;
import io.kvorum.node.core.kv.auth.User;
import io.kvorum.node.net.users.ManagedUsers;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class ClientWritesTest {

  @Test
  void users_areAClients_unlessAnOperatorHasMadeThem() {
    assertThat(amongUsers("app", "app~2")).isEmpty();
    assertThat(amongUsers("root", "kvorum-operator")).isEmpty();
    assertThat(amongUsers("app", "kamaji")).contains("the user kamaji");
    assertThat(amongUsers("root")).contains("the user root");
  }

  /// Only `app` has the operator's role. In upstream etcd, that has no owner.
  private static Optional<String> amongUsers(String... names) {
    return ClientWrites.unmanagedUser(
        new Accounts.Copy(
            true,
            1,
            Stream.of(names).map(name -> new User(name, "", true, List.of(), 0)).toList(),
            List.of(new AuthRole(ManagedUsers.ROLE + "app", List.of(), null, ""))));
  }
}
