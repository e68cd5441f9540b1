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
import java.util.HashSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Drops the restored users that the operator may have revoked since the backup. It creates those
/// again that are declared.
///
/// @param dropsManaged for members that may not wait for the operator
/// @param declared the users that it manages now, even if the backup is from before their adoption
/// @param passwordFile the operator's. With it, authentication is enabled, and root has that
///   password until the operator sets the declared one.
public record OperatorAccounts(
    boolean dropsManaged, List<String> declared, @Nullable Path passwordFile) {
  public static final OperatorAccounts UNCHANGED = new OperatorAccounts(false, List.of(), null);

  private static final String OPERATOR = "kvorum-operator";
  private static final String ROOT_ROLE = OperatorRoles.USER + Accounts.ROOT;

  /// etcd's default.
  private static final int BCRYPT_COST = 10;

  Accounts.Copy applyTo(Accounts.Copy saved) {
    var names = new HashSet<>(saved.roles().stream().map(AuthRole::name).toList());
    boolean enabled = saved.enabled() || passwordFile != null;
    var dropped = new HashSet<String>();
    var roles = new ArrayList<>(saved.roles());
    for (String name :
        saved.users().stream()
            .map(OperatorAccounts::withoutRotation)
            .filter(declared::contains)
            .toList()) {
      // Authentication needs root, so it goes only if it gets a password.
      if (!name.equals(Accounts.ROOT) || passwordFile != null) {
        dropped.add(OperatorRoles.USER + name);
        dropped.add(OperatorRoles.IMPORTED + OperatorRoles.USER + name);
      }
    }
    OperatorRoles.names(saved.roles(), passwordFile != null)
        .filter(role -> dropsManaged || role.equals(ROOT_ROLE))
        .filter(role -> !names.contains(OperatorRoles.IMPORTED + role))
        .forEach(dropped::add);
    dropped.remove(OperatorRoles.USER + OPERATOR);
    if (dropped.isEmpty() && passwordFile == null) {
      return saved;
    }
    roles.removeIf(role -> dropped.contains(role.name()));
    var users = new ArrayList<>(saved.users());
    users.removeIf(user -> dropped.contains(OperatorRoles.USER + withoutRotation(user)));
    if (passwordFile != null) {
      users.removeIf(user -> user.name().equals(OPERATOR));
      users.add(administrator(OPERATOR, passwordFile));
      // etcd's health check reads as root, so a member without that user never becomes ready.
      if (users.stream().noneMatch(user -> isRoot(user) && user.roles().contains(Accounts.ROOT))) {
        users.removeIf(OperatorAccounts::isRoot);
        users.add(administrator(Accounts.ROOT, passwordFile));
      }
    }
    return new Accounts.Copy(enabled, saved.revision() + 1, users, roles);
  }

  /// Built-in users have no rotations.
  private static String withoutRotation(User user) {
    String name = user.name().replaceFirst("~[0-9]+$", "");
    return name.matches("root|kvorum-[^/]*") ? user.name() : name;
  }

  private static boolean isRoot(User user) {
    return user.name().equals(Accounts.ROOT);
  }

  private static User administrator(String name, Path passwordFile) {
    try {
      char[] password = Files.readString(passwordFile).toCharArray();
      String hash = BCrypt.withDefaults().hashToString(BCRYPT_COST, password);
      return new User(name, hash, false, List.of(Accounts.ROOT), 0);
    } catch (IOException | IllegalArgumentException e) {
      throw OfflineFailure.invalid("cannot use the password in " + passwordFile + ": " + e);
    }
  }
}
