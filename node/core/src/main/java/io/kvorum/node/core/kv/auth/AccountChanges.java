package io.kvorum.node.core.kv.auth;

import io.kvorum.node.core.kv.model.AuthCommand;
import io.kvorum.node.core.kv.model.AuthRejection;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Permission;
import io.kvorum.node.core.kv.model.Tenant;
import io.kvorum.node.core.kv.store.KvStore;
import java.util.ArrayList;
import java.util.List;

/// Applies a command to the users and roles. [Access] has already authorized it.
public final class AccountChanges {

  private final Accounts accounts;
  private final KvStore.Batch batch;

  /// The result of a command.
  public sealed interface Result {
    record Changed(Accounts accounts) implements Result {}

    /// Nothing had to change, or the command only issues a token.
    record Unchanged() implements Result {}

    record Rejected(AuthRejection reason) implements Result {}
  }

  private static final Result UNCHANGED = new Result.Unchanged();

  public AccountChanges(Accounts accounts, KvStore.Batch batch) {
    this.accounts = accounts;
    this.batch = batch;
  }

  public Result apply(AuthCommand command) {
    return switch (command) {
      case AuthCommand.Enable _ -> enable();
      case AuthCommand.Disable _ ->
          accounts.enabled() || !accounts.isDecided()
              ? new Result.Changed(edit().disabled())
              : UNCHANGED;
      case AuthCommand.SetTenant(String role, Tenant tenant) -> setTenant(role, tenant);
      case AuthCommand.SetOwner(String role, String owner) -> setOwner(role, owner);
      case AuthCommand.Authenticate authenticate -> authenticate(authenticate);
      case AuthCommand.UserAdd add -> add(add);
      case AuthCommand.UserDelete(String name) -> deleteUser(name);
      case AuthCommand.ChangePassword(String name, String hash) -> changePassword(name, hash);
      case AuthCommand.GrantRole(String user, String role) -> grantRole(user, role);
      case AuthCommand.RevokeRole(String user, String role) -> revokeRole(user, role);
      case AuthCommand.RoleAdd(String name) -> addRole(name);
      case AuthCommand.RoleDelete(String name) -> deleteRole(name);
      case AuthCommand.GrantPermission(String role, Permission granted) -> grant(role, granted);
      case AuthCommand.RevokePermission(String role, Bytes key, Bytes end) ->
          revoke(role, key, end);
    };
  }

  private Accounts.Edit edit() {
    return new Accounts.Edit(accounts, batch);
  }

  private static Result rejected(AuthRejection reason) {
    return new Result.Rejected(reason);
  }

  private Result enable() {
    if (accounts.enabled() && accounts.isDecided()) {
      return UNCHANGED;
    }
    User root = accounts.maybeUser(Accounts.ROOT);
    if (root == null) {
      return rejected(AuthRejection.ROOT_USER_MISSING);
    }
    return root.isRoot()
        ? new Result.Changed(edit().enabled())
        : rejected(AuthRejection.ROOT_ROLE_MISSING);
  }

  /// The password was checked at the command's auth revision, and may have changed since.
  private Result authenticate(AuthCommand.Authenticate command) {
    if (!accounts.enabled()) {
      return rejected(AuthRejection.NOT_ENABLED);
    }
    if (command.authRevision() != accounts.revision()) {
      return rejected(AuthRejection.OLD_REVISION);
    }
    return accounts.maybeUser(command.user()) == null
        ? rejected(AuthRejection.WRONG_PASSWORD)
        : UNCHANGED;
  }

  private Result add(AuthCommand.UserAdd add) {
    if (add.name().isEmpty()) {
      return rejected(AuthRejection.USER_EMPTY);
    }
    if (accounts.maybeUser(add.name()) != null) {
      return rejected(AuthRejection.USER_EXISTS);
    }
    var user = new User(add.name(), add.passwordHash(), add.passwordless(), List.of(), 0);
    return new Result.Changed(edit().putAndInvalidateTokens(user).done());
  }

  private Result deleteUser(String name) {
    if (accounts.enabled() && name.equals(Accounts.ROOT)) {
      return rejected(AuthRejection.INVALID_MANAGEMENT);
    }
    return accounts.maybeUser(name) == null
        ? rejected(AuthRejection.USER_NOT_FOUND)
        : new Result.Changed(edit().removeUser(name).done());
  }

  private Result changePassword(String name, String hash) {
    User user = accounts.maybeUser(name);
    if (user == null) {
      return rejected(AuthRejection.USER_NOT_FOUND);
    }
    User changed = user.withPasswordHash(user.passwordless() ? "" : hash);
    return new Result.Changed(edit().putAndInvalidateTokens(changed).done());
  }

  private Result grantRole(String name, String role) {
    User user = accounts.maybeUser(name);
    if (user == null) {
      return rejected(AuthRejection.USER_NOT_FOUND);
    }
    if (!role.equals(Accounts.ROOT) && accounts.maybeRole(role) == null) {
      return rejected(AuthRejection.ROLE_NOT_FOUND);
    }
    if (user.roles().contains(role)) {
      return UNCHANGED;
    }
    var roles = new ArrayList<String>(user.roles());
    roles.add(role);
    roles.sort((a, b) -> Bytes.utf8(a).compareTo(Bytes.utf8(b)));
    return new Result.Changed(edit().put(user.withRoles(roles)).done());
  }

  private Result revokeRole(String name, String role) {
    if (accounts.enabled() && name.equals(Accounts.ROOT) && role.equals(Accounts.ROOT)) {
      return rejected(AuthRejection.INVALID_MANAGEMENT);
    }
    User user = accounts.maybeUser(name);
    if (user == null) {
      return rejected(AuthRejection.USER_NOT_FOUND);
    }
    if (!user.roles().contains(role)) {
      return rejected(AuthRejection.ROLE_NOT_GRANTED);
    }
    List<String> left = user.roles().stream().filter(other -> !other.equals(role)).toList();
    return new Result.Changed(edit().put(user.withRoles(left)).done());
  }

  private Result addRole(String name) {
    if (name.isEmpty()) {
      return rejected(AuthRejection.ROLE_EMPTY);
    }
    return accounts.maybeRole(name) != null
        ? rejected(AuthRejection.ROLE_EXISTS)
        : new Result.Changed(edit().put(new AuthRole(name, List.of())).done());
  }

  private Result deleteRole(String name) {
    if (accounts.enabled() && name.equals(Accounts.ROOT)) {
      return rejected(AuthRejection.INVALID_MANAGEMENT);
    }
    return accounts.maybeRole(name) == null
        ? rejected(AuthRejection.ROLE_NOT_FOUND)
        : new Result.Changed(edit().removeRole(name).done());
  }

  private Result grant(String name, Permission permission) {
    if (!permission.isValid()) {
      return rejected(AuthRejection.INVALID_MANAGEMENT);
    }
    AuthRole role = accounts.maybeRole(name);
    return role == null
        ? rejected(AuthRejection.ROLE_NOT_FOUND)
        : new Result.Changed(edit().put(role.with(permission)).done());
  }

  private Result revoke(String name, Bytes key, Bytes rangeEnd) {
    AuthRole role = accounts.maybeRole(name);
    if (role == null) {
      return rejected(AuthRejection.ROLE_NOT_FOUND);
    }
    AuthRole changed = role.without(key, rangeEnd);
    return changed.permissions().size() == role.permissions().size()
        ? rejected(AuthRejection.PERMISSION_NOT_GRANTED)
        : new Result.Changed(edit().put(changed).done());
  }

  private Result setTenant(String name, Tenant tenant) {
    AuthRole role = accounts.maybeRole(name);
    if (role == null) {
      return rejected(AuthRejection.ROLE_NOT_FOUND);
    }
    boolean overlaps =
        accounts.tenants().stream()
            .anyMatch(other -> !other.equals(role.tenant()) && other.overlaps(tenant));
    return overlaps || tenant.prefix().isEmpty() || tenant.quotaBytes() < 0
        ? rejected(AuthRejection.INVALID_MANAGEMENT)
        : new Result.Changed(
            edit().put(new AuthRole(name, role.permissions(), tenant, role.owner())).done());
  }

  private Result setOwner(String name, String owner) {
    if (name.isEmpty()) {
      return rejected(AuthRejection.ROLE_EMPTY);
    }
    AuthRole role = accounts.role(name).orElse(new AuthRole(name, List.of()));
    return new Result.Changed(edit().put(role.withOwner(owner)).done());
  }
}
