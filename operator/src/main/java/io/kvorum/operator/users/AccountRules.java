package io.kvorum.operator.users;

import com.google.protobuf.Message;
import io.kvorum.node.net.users.ManagedUsers;
import io.kvorum.node.proto.auth.Permission;
import io.kvorum.node.proto.etcd.AuthDisableRequest;
import io.kvorum.node.proto.etcd.AuthEnableRequest;
import io.kvorum.node.proto.etcd.AuthRoleAddRequest;
import io.kvorum.node.proto.etcd.AuthRoleDeleteRequest;
import io.kvorum.node.proto.etcd.AuthRoleGrantPermissionRequest;
import io.kvorum.node.proto.etcd.AuthRoleRevokePermissionRequest;
import io.kvorum.node.proto.etcd.AuthUserAddRequest;
import io.kvorum.node.proto.etcd.AuthUserChangePasswordRequest;
import io.kvorum.node.proto.etcd.AuthUserDeleteRequest;
import io.kvorum.node.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.node.proto.etcd.AuthUserRevokeRoleRequest;
import io.kvorum.node.proto.tenancy.ListedRole;
import io.kvorum.node.proto.tenancy.ListedUser;
import io.kvorum.node.proto.tenancy.SetOwnerRequest;
import io.kvorum.node.proto.tenancy.SetTenantRequest;
import io.kvorum.node.proto.tenancy.TenantLimits;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Computes the calls that bring a store's accounts to the wanted state; none if they have it.
public final class AccountRules {
  static final int MAX_FORMER = 3;

  private AccountRules() {}

  /// One call to the store. The type of its request selects the method.
  public record Change(Message request) {
    /// Names only the type, because a request may hold a password.
    @Override
    public String toString() {
      return request.getDescriptorForType().getName();
    }
  }

  static Optional<AccountStep> update(List<Change> changes, String reason) {
    return changes.isEmpty()
        ? Optional.empty()
        : Optional.of(new AccountStep.Update(changes, reason));
  }

  /// The next step that transfers a user to the grant's owner; empty if it is theirs. Old
  /// credentials and old permissions end first, so that neither is combined with new ones.
  ///
  /// @param wanted the rotations that stay
  static Optional<AccountStep> takeOver(
      StoredAccounts store, Grant grant, List<ObservedCredentials.Usable> wanted) {
    if (store.owner(grant.name()).equals(grant.owner())) {
      return Optional.empty();
    }
    var deletions = new ArrayList<Change>();
    List<Change> changes = narrow(store, grant);
    for (ListedUser user : store.family(grant.name())) {
      wanted.stream()
          .filter(each -> each.username().equals(user.getName()) && !isOfOtherKind(user, each))
          .findFirst()
          .ifPresentOrElse(
              each -> changes.addAll(password(each)),
              () -> deletions.add(deleteUser(user.getName())));
    }
    changes.add(setOwner(Grant.USER_ROLE + grant.name(), grant.owner()));
    return update(deletions.isEmpty() ? changes : deletions, grant.name() + " gets its owner");
  }

  /// The next step that gives a user its permissions and credentials. An old password never gets
  /// new permissions, and a Secret never gets credentials that do not work.
  static Optional<AccountStep> provide(
      StoredAccounts store, Grant grant, ObservedCredentials.Usable wanted) {
    String name = wanted.username();
    ListedUser listed = store.users().get(name);
    if (listed != null && isOfOtherKind(listed, wanted)) {
      return update(List.of(deleteUser(name)), name + " gets another kind of credentials");
    }
    var changes = new ArrayList<>(listed == null ? List.<Change>of() : password(wanted));
    changes.addAll(permissions(store, grant));
    if (listed == null) {
      changes.addAll(addUser(grant, name, wanted.password()));
    }
    return update(changes, name + " differs from its declaration")
        .or(() ->
            wanted.saved() ? Optional.empty() : Optional.of(new AccountStep.WriteSecret(name)));
  }

  /// Whether a user must be added again to get or lose its password. Built-in users must stay.
  private static boolean isOfOtherKind(ListedUser user, ObservedCredentials.Usable wanted) {
    return !ManagedUsers.isReserved(user.getName())
        && user.getNoPassword() != (wanted.password() == null);
  }

  /// The call that sets the password; none if it works already, because setting it ends watches.
  private static List<Change> password(ObservedCredentials.Usable wanted) {
    return wanted.password() == null || wanted.accepted()
        ? List.of()
        : List.of(setPassword(wanted.username(), wanted.password()));
  }

  /// Deletes users with their rotations and certificates. The role with the owner goes last.
  static List<Change> revoke(StoredAccounts store, Stream<String> names) {
    var changes = new ArrayList<Change>();
    for (String name : names.toList()) {
      store.family(name).forEach(user -> changes.add(deleteUser(user.getName())));
      store.certificateRoles(name).forEach(role -> changes.add(deleteRole(role)));
      if (store.roles().containsKey(Grant.USER_ROLE + name)) {
        changes.add(deleteRole(Grant.USER_ROLE + name));
      }
    }
    return changes;
  }

  static List<Change> limits(StoredAccounts store, String role, TenantLimits wanted) {
    return wanted.equals(store.role(role).getTenant())
        ? List.of()
        : List.of(
            new Change(SetTenantRequest.newBuilder().setRole(role).setTenant(wanted).build()));
  }

  /// The calls that give a grant's role its permissions, and its existing users their roles.
  static List<Change> permissions(StoredAccounts store, Grant grant) {
    List<Change> changes = role(store, Grant.USER_ROLE + grant.name(), grant.permissions());
    store.family(grant.name()).forEach(user -> changes.addAll(roles(user, grant)));
    return changes;
  }

  static List<Change> role(StoredAccounts store, String name, List<Permission> wanted) {
    var changes = new ArrayList<Change>();
    ListedRole role = store.roles().get(name);
    if (role == null) {
      changes.add(addRole(name));
    }
    List<Permission> has = role == null ? List.of() : role.getPermissionsList();
    // New permissions go first, so that widening a prefix interrupts nobody.
    wanted.stream()
        .filter(each -> !has.contains(each))
        .forEach(each -> changes.add(grant(name, each)));
    for (Permission stale : has.stream().filter(each -> !wanted.contains(each)).toList()) {
      Optional<Permission> successor = successor(stale, wanted);
      // A grant replaces the permission on its range, but data from upstream etcd can have both.
      if (successor.map(has::contains).orElse(true)) {
        changes.add(revokePermission(name, stale));
        successor.ifPresent(each -> changes.add(grant(name, each)));
      }
    }
    return changes;
  }

  /// The calls that revoke what a grant does not allow. They succeed even in a full store.
  static List<Change> narrow(StoredAccounts store, Grant grant) {
    List<Change> changes = narrow(store, Grant.USER_ROLE + grant.name(), grant.permissions());
    store.family(grant.name()).stream()
        .flatMap(user -> roles(user, grant).stream())
        // A tenant's role gives no access, and the quota depends on it.
        .filter(each ->
            each.request() instanceof AuthUserRevokeRoleRequest revoke
                && !revoke.getRole().startsWith(Grant.TENANT_ROLE))
        .forEach(changes::add);
    return changes;
  }

  static List<Change> narrow(StoredAccounts store, String role, List<Permission> wanted) {
    var changes = new ArrayList<Change>();
    for (Permission held : store.role(role).getPermissionsList()) {
      if (wanted.stream().noneMatch(each -> UserRules.covers(each, held))) {
        changes.add(
            successor(held, wanted)
                .filter(lower -> UserRules.covers(held, lower))
                .map(lower -> grant(role, lower))
                .orElseGet(() -> revokePermission(role, held)));
      }
    }
    return changes;
  }

  private static Optional<Permission> successor(Permission held, List<Permission> wanted) {
    return wanted.stream()
        .filter(other ->
            other.getKey().equals(held.getKey()) && other.getRangeEnd().equals(held.getRangeEnd()))
        .findFirst();
  }

  private static Change revokePermission(String role, Permission held) {
    return new Change(
        AuthRoleRevokePermissionRequest.newBuilder()
            .setRole(role)
            .setKey(held.getKey())
            .setRangeEnd(held.getRangeEnd())
            .build());
  }

  private static Change grant(String role, Permission permission) {
    return new Change(
        AuthRoleGrantPermissionRequest.newBuilder().setName(role).setPerm(permission).build());
  }

  /// The calls that give a user exactly the grant's roles. A tenant's role is granted before the
  /// one with the permissions, so that the quota always holds.
  private static List<Change> roles(ListedUser user, Grant grant) {
    var changes = new ArrayList<Change>();
    user.getRolesList().stream()
        .filter(role -> !grant.roles().contains(role))
        .forEach(role -> changes.add(revokeRole(user, role)));
    grant.roles().stream()
        .sorted()
        .filter(role -> !user.getRolesList().contains(role))
        .forEach(role -> changes.add(grantRole(user, role)));
    return changes;
  }

  static Change grantRole(ListedUser user, String role) {
    return new Change(
        AuthUserGrantRoleRequest.newBuilder().setUser(user.getName()).setRole(role).build());
  }

  static Change revokeRole(ListedUser user, String role) {
    return new Change(
        AuthUserRevokeRoleRequest.newBuilder().setName(user.getName()).setRole(role).build());
  }

  /// @param password null for a user with a certificate
  private static List<Change> addUser(Grant grant, String name, @Nullable String password) {
    var request =
        AuthUserAddRequest.newBuilder()
            .setName(name)
            .setPassword(Objects.requireNonNullElse(password, ""));
    request.getOptionsBuilder().setNoPassword(password == null);
    List<Change> changes = roles(ListedUser.newBuilder().setName(name).build(), grant);
    changes.addFirst(new Change(request.build()));
    return changes;
  }

  /// Deletes the users of earlier rotations: all, or those beyond the newest few.
  static List<Change> retire(StoredAccounts store, Grant grant, List<String> kept, boolean all) {
    return store.family(grant.name()).stream()
        .map(ListedUser::getName)
        .filter(name -> !kept.contains(name))
        .sorted(
            Comparator.comparingInt(String::length)
                .thenComparing(Comparator.naturalOrder())
                .reversed())
        .skip(all ? 0 : MAX_FORMER)
        .map(AccountRules::deleteUser)
        .toList();
  }

  private static Change setPassword(String name, String password) {
    return new Change(
        AuthUserChangePasswordRequest.newBuilder().setName(name).setPassword(password).build());
  }

  /// The call that sets a role's owner. It creates the role if that is missing.
  static Change setOwner(String role, String owner) {
    return new Change(SetOwnerRequest.newBuilder().setRole(role).setOwner(owner).build());
  }

  static Change deleteUser(String name) {
    return new Change(AuthUserDeleteRequest.newBuilder().setName(name).build());
  }

  static Change addRole(String name) {
    return new Change(AuthRoleAddRequest.newBuilder().setName(name).build());
  }

  static Change deleteRole(String name) {
    return new Change(AuthRoleDeleteRequest.newBuilder().setRole(name).build());
  }

  static Change setAuth(boolean enabled) {
    return enabled
        ? new Change(AuthEnableRequest.getDefaultInstance())
        : new Change(AuthDisableRequest.getDefaultInstance());
  }
}
