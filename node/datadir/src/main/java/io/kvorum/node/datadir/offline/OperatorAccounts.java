package io.kvorum.node.datadir.offline;

import at.favre.lib.crypto.bcrypt.BCrypt;
import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.auth.AuthRole;
import io.kvorum.node.core.kv.auth.OperatorRoles;
import io.kvorum.node.core.kv.auth.User;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Lets the operator into restored members that have no admin port, and leaves out the users of
/// StoreUsers. Such members support none, and upstream etcd would forget their owners.
///
/// @param passwordFile the operator's. With it, authentication is enabled, and each built-in user
///   has that password until the operator sets the declared one. etcd's health check needs root.
public record OperatorAccounts(@Nullable Path passwordFile) {
  public static final OperatorAccounts UNCHANGED = new OperatorAccounts(null);

  private static final List<String> BUILT_IN =
      List.of(Accounts.ROOT, "kvorum-operator", "kvorum-backup");

  /// etcd's default.
  private static final int BCRYPT_COST = 10;

  Accounts.Copy applyTo(Accounts.Copy saved) {
    if (passwordFile == null) {
      return saved;
    }
    String hash = hash(passwordFile);
    var users = new ArrayList<>(saved.users());
    Set<String> owned =
        saved.roles().stream()
            .filter(role -> !role.owner().isEmpty())
            .map(AuthRole::name)
            .collect(Collectors.toSet());
    users.removeIf(user -> BUILT_IN.contains(user.name()) || owned.contains(ownRole(user)));
    BUILT_IN.forEach(name -> users.add(new User(name, hash, false, List.of(Accounts.ROOT), 0)));
    return new Accounts.Copy(true, saved.revision() + 1, users, saved.roles());
  }

  /// A user shares it with its rotations. Built-in users have none.
  private static String ownRole(User user) {
    String name = user.name().replaceFirst("~[0-9]+$", "");
    return OperatorRoles.USER + (BUILT_IN.contains(name) ? user.name() : name);
  }

  private static String hash(Path passwordFile) {
    try {
      char[] password = Files.readString(passwordFile).toCharArray();
      return BCrypt.withDefaults().hashToString(BCRYPT_COST, password);
    } catch (IOException | IllegalArgumentException e) {
      throw OfflineFailure.invalid("cannot use the password in " + passwordFile + ": " + e);
    }
  }
}
