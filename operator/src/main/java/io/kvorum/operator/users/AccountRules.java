package io.kvorum.operator.users;

import com.google.protobuf.Message;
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
import io.kvorum.node.proto.tenancy.SetTenantRequest;
import io.kvorum.node.proto.tenancy.TenantLimits;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The calls that bring a store's accounts to what is wanted. What is right needs none.
public final class AccountRules {
  static final int MAX_FORMER = 3;

  private AccountRules() {}

  /// One call, by its request.
  public record Change(Message request) {
    /// A request may hold a password.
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

  /// The next step that gives a user its permissions and credentials. An old password never gets
  /// new permissions, and a Secret never gets credentials that do not work.
  static Optional<AccountStep> provide(
      ObservedAccounts seen, Grant grant, ObservedCredentials.Usable wanted) {
    StoredAccounts store = seen.store();
    String name = wanted.username();
    ListedUser listed = store.users().get(name);
    var changes = new ArrayList<Change>();
    if (listed != null && !UserRules.isReserved(name)) {
      // Upstream etcd does not tell whether a user that is being adopted can have a password.
      boolean mayBeOfOtherKind =
          seen.settings().runsEtcd()
              ? !store.roles().containsKey(Grant.USER_ROLE + grant.name())
              : listed.getNoPassword() != (wanted.password() == null);
      if (mayBeOfOtherKind) {
        return update(List.of(deleteUser(name)), name + " gets another kind of credentials");
      }
    }
    // Setting a password ends the user's tokens and watches, so one that works is left alone.
    if (listed != null && wanted.password() != null && !wanted.accepted()) {
      changes.add(setPassword(name, wanted.password()));
    }
    // An adopted user becomes the operator's only once its foreign password has ended.
    changes.addAll(takeOver(store, Grant.USER_ROLE + grant.name()));
    changes.addAll(permissions(store, grant));
    if (listed == null) {
      changes.addAll(addUser(grant, name, wanted.password()));
    }
    return update(changes, name + " differs from its declaration")
        .or(() ->
            wanted.saved() ? Optional.empty() : Optional.of(new AccountStep.WriteSecret(name)));
  }

  /// An imported role becomes the operator's once something declares it.
  static List<Change> takeOver(StoredAccounts store, String role) {
    return store.isImported(role) ? List.of(deleteRole(Grant.IMPORTED_ROLE + role)) : List.of();
  }

  /// Deletes users with their rotations. A role goes last, because it is the mark.
  static List<Change> revoke(StoredAccounts store, Stream<String> names) {
    var changes = new ArrayList<Change>();
    for (String name : names.toList()) {
      store.family(name).forEach(user -> changes.add(deleteUser(user.getName())));
      if (store.roles().containsKey(Grant.USER_ROLE + name)) {
        changes.add(deleteRole(Grant.USER_ROLE + name));
      }
    }
    return changes;
  }

  /// On upstream etcd a tenant is only a role.
  static List<Change> limits(ObservedAccounts seen, String role, TenantLimits wanted) {
    return seen.settings().runsEtcd() || wanted.equals(seen.store().role(role).getTenant())
        ? List.of()
        : List.of(
            new Change(SetTenantRequest.newBuilder().setRole(role).setTenant(wanted).build()));
  }

  /// The role of a grant, and the roles of those of its users that exist.
  static List<Change> permissions(StoredAccounts store, Grant grant) {
    List<Change> changes = role(store, Grant.USER_ROLE + grant.name(), grant.permissions());
    store.family(grant.name()).forEach(user -> changes.addAll(roles(user, grant)));
    return changes;
  }

  static List<Change> role(StoredAccounts store, String name, List<Permission> wanted) {
    var changes = new ArrayList<Change>();
    ListedRole role = store.roles().get(name);
    if (role == null) {
      changes.add(new Change(AuthRoleAddRequest.newBuilder().setName(name).build()));
    }
    List<Permission> has = role == null ? List.of() : role.getPermissionsList();
    // New permissions go first, so that widening a prefix interrupts nobody.
    wanted.stream()
        .filter(each -> !has.contains(each))
        .forEach(each -> changes.add(grant(name, each)));
    for (Permission stale : has.stream().filter(each -> !wanted.contains(each)).toList()) {
      Optional<Permission> successor = successor(stale, wanted);
      // A grant replaces the permission on its range, but upstream etcd sometimes keeps both.
      if (successor.map(has::contains).orElse(true)) {
        changes.add(revokePermission(name, stale));
        successor.ifPresent(each -> changes.add(grant(name, each)));
      }
    }
    return changes;
  }

  /// Takes from a user what its grant does not allow. None of these calls needs room.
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

  /// A tenant's role is granted before the one with the permissions, so that the quota always
  /// holds.
  private static List<Change> roles(ListedUser user, Grant grant) {
    var changes = new ArrayList<Change>();
    user.getRolesList().stream()
        .filter(role -> !grant.roles().contains(role))
        .forEach(role ->
            changes.add(
                new Change(
                    AuthUserRevokeRoleRequest.newBuilder()
                        .setName(user.getName())
                        .setRole(role)
                        .build())));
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

  static Change deleteUser(String name) {
    return new Change(AuthUserDeleteRequest.newBuilder().setName(name).build());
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
