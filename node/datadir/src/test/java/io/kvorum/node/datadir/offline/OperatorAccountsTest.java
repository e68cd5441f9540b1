package io.kvorum.node.datadir.offline;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import at.favre.lib.crypto.bcrypt.BCrypt;
import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.auth.AuthRole;
import io.kvorum.node.core.kv.auth.User;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OperatorAccountsTest {
  private static final Accounts.Copy SAVED =
      new Accounts.Copy(
          true,
          7,
          List.of(
              user("root", "root"),
              user("root~1", "root"),
              user("app", "kvorum:user:app"),
              user("app~2", "kvorum:user:app"),
              user("imported", "kvorum:user:imported"),
              user("manual", "kvorum:user:app")),
          List.of(
              role("kvorum:user:root", "cluster"),
              role("kvorum:user:app", "uid"),
              role("kvorum:user:imported", "")));

  /// Upstream etcd forgets the owners, so nobody could revoke these users later.
  @Test
  void withoutAdminPort_usersOfStoreUsersAreLeftOut(@TempDir Path directory) throws IOException {
    var accounts =
        new OperatorAccounts(true, Files.writeString(directory.resolve("password"), "secret"));
    assertThat(accounts.applyTo(SAVED).users())
        .map(User::name)
        .containsExactlyInAnyOrder(
            "root", "kvorum-operator", "kvorum-backup", "root~1", "imported", "manual");
  }

  @Test
  void passwordFile_losesItsLineBreak_andMustNotBeEmpty(@TempDir Path directory)
      throws IOException {
    Path file = Files.writeString(directory.resolve("password"), "secret\r\n");
    var accounts = new OperatorAccounts(true, file);
    String hash = accounts.applyTo(SAVED).users().getLast().passwordHash();
    assertThat(BCrypt.verifyer().verify("secret".toCharArray(), hash).verified).isTrue();

    Files.writeString(file, "");
    assertThatThrownBy(() -> accounts.applyTo(SAVED)).hasMessageContaining("password is empty");
  }

  @Test
  void withoutAuthentication_theyAreLeftOutToo_andRootStays() {
    var saved = new Accounts.Copy(false, 7, SAVED.users(), SAVED.roles());
    Accounts.Copy restored = new OperatorAccounts(true, null).applyTo(saved);
    assertThat(restored.enabled()).isFalse();
    assertThat(restored.users()).map(User::name).contains("root").doesNotContain("app", "app~2");
  }

  @Test
  void withAdminPort_nothingChanges() {
    assertThat(OperatorAccounts.UNCHANGED.applyTo(SAVED)).isEqualTo(SAVED);
  }

  private static User user(String name, String role) {
    return new User(name, "hash", false, List.of(role), 0);
  }

  private static AuthRole role(String name, String owner) {
    return new AuthRole(name, List.of(), null, owner);
  }
}
