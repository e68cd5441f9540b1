package io.kvorum.node.datadir.offline;

import at.favre.lib.crypto.bcrypt.BCrypt;
import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.auth.AuthRole;
import io.kvorum.node.core.kv.auth.User;
import io.kvorum.node.net.text.PasswordText;
import io.kvorum.node.net.users.ManagedUsers;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// What a restore changes in the accounts for members that have no admin port.
///
/// @param dropsManaged whether the users that [ManagedUsers] calls revocable are left out
/// @param passwordFile the operator's. With it, authentication is enabled, and each built-in user
///   has that password until the operator sets the declared one. etcd's health check needs root.
public record OperatorAccounts(boolean dropsManaged, @Nullable Path passwordFile) {
  public static final OperatorAccounts UNCHANGED = new OperatorAccounts(false, null);

  private static final List<String> BUILT_IN =
      List.of(Accounts.ROOT, "kvorum-operator", "kvorum-backup");

  /// etcd's default.
  private static final int BCRYPT_COST = 10;

  Accounts.Copy applyTo(Accounts.Copy saved) {
    Set<String> owned =
        saved.roles().stream()
            .filter(role -> !role.owner().isEmpty())
            .map(AuthRole::name)
            .collect(Collectors.toSet());
    var users = new ArrayList<>(saved.users());
    users.removeIf(user -> dropsManaged && ManagedUsers.isRevocable(user.name(), owned::contains));
    if (passwordFile != null) {
      String hash = hash(passwordFile);
      users.removeIf(user -> BUILT_IN.contains(user.name()));
      BUILT_IN.forEach(name -> users.add(new User(name, hash, false, List.of(Accounts.ROOT), 0)));
    }
    return users.equals(saved.users())
        ? saved
        : new Accounts.Copy(
            saved.enabled() || passwordFile != null, saved.revision() + 1, users, saved.roles());
  }

  private static String hash(Path passwordFile) {
    try {
      char[] password = PasswordText.read(passwordFile).toCharArray();
      return BCrypt.withDefaults().hashToString(BCRYPT_COST, password);
    } catch (IOException | IllegalArgumentException e) {
      throw OfflineFailure.invalid("cannot use the password in " + passwordFile + ": " + e);
    }
  }
}
