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
import io.kvorum.node.proto.etcd.DeleteRangeRequest;
import io.kvorum.node.proto.tenancy.ListedRole;
import io.kvorum.node.proto.tenancy.ListedUser;
import io.kvorum.node.proto.tenancy.SetTenantRequest;
import io.kvorum.node.proto.tenancy.TenantLimits;
import io.kvorum.operator.model.BuiltInUser;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The calls that bring a store's accounts to what is wanted. What is right needs none.
final class AccountRules {
  private static final int MAX_FORMER = 3;

  private AccountRules() {}

  /// One call, by its request.
  record Change(Message request) {
    /// A request may hold a password.
    @Override
    public String toString() {
      return request.getDescriptorForType().getName();
    }
  }

  /// Marks the accounts that a cut-over has brought, once, before the operator makes any of its
  /// own.
  ///
  /// @param cutOver its ID; empty if there was none
  /// @param isManaged whether the cluster has `spec.auth` or a StoreUser
  static List<Change> markImported(StoredAccounts store, String cutOver, boolean isManaged) {
    List<String> roles =
        store.roles().keySet().stream()
            .filter(role -> role.startsWith(Grant.USER_ROLE) || role.startsWith(Grant.TENANT_ROLE))
            .toList();
    if (cutOver.isEmpty()
        || store.roles().containsKey(Grant.CUT_OVER_ROLE + cutOver)
        || (roles.isEmpty() && !isManaged)) {
      return List.of();
    }
    String root = Grant.USER_ROLE + BuiltInUser.ROOT.username();
    Stream<String> marks =
        Stream.concat(roles.stream(), Stream.of(root))
            .distinct()
            .filter(role -> store.enabled() || !role.equals(root))
            .map(role -> Grant.IMPORTED_ROLE + role);
    return Stream.concat(marks, Stream.of(Grant.CUT_OVER_ROLE + cutOver))
        .flatMap(mark -> role(store, mark, List.of()).stream())
        .toList();
  }

  /// Deletes the operator's users and tenants that nothing asks for any more. The role goes last,
  /// because it is the mark. Imported ones stay, and become the operator's once something asks for
  /// them.
  static List<Change> revoke(StoredAccounts store, Set<String> names, Set<String> tenantRoles) {
    var changes = new ArrayList<Change>();
    for (String name : store.marked(Grant.USER_ROLE)) {
      if (!names.contains(name)
          && !store.isImported(Grant.USER_ROLE + name)
          && !name.equals(BuiltInUser.ROOT.username())) {
        store.family(name).forEach(user -> changes.add(deleteUser(user.getName())));
        changes.add(deleteRole(Grant.USER_ROLE + name));
      }
    }
    store.marked(Grant.TENANT_ROLE).stream()
        .map(rest -> Grant.TENANT_ROLE + rest)
        .filter(role -> !tenantRoles.contains(role) && !store.isImported(role))
        .forEach(role -> changes.add(deleteRole(role)));
    Stream.concat(names.stream().map(name -> Grant.USER_ROLE + name), tenantRoles.stream())
        .filter(store::isImported)
        .sorted()
        .forEach(role -> changes.add(deleteRole(Grant.IMPORTED_ROLE + role)));
    return changes;
  }

  /// @param hasLimits false for upstream etcd, where a tenant is only a role
  static List<Change> tenant(
      StoredAccounts store, String name, TenantLimits wanted, boolean hasLimits) {
    List<Change> changes = role(store, name, List.of());
    if (hasLimits
        && !wanted.equals(
            store.roles().getOrDefault(name, ListedRole.getDefaultInstance()).getTenant())) {
      changes.add(
          new Change(SetTenantRequest.newBuilder().setRole(name).setTenant(wanted).build()));
    }
    return changes;
  }

  /// The role of a grant, and the roles of those of its users that exist.
  static List<Change> rights(StoredAccounts store, Grant grant) {
    List<Change> changes = role(store, Grant.USER_ROLE + grant.name(), grant.permissions());
    store.family(grant.name()).forEach(user -> changes.addAll(roles(user, grant)));
    return changes;
  }

  private static List<Change> role(StoredAccounts store, String name, List<Permission> wanted) {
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
      Optional<Permission> successor =
          wanted.stream()
              .filter(other ->
                  other.getKey().equals(stale.getKey())
                      && other.getRangeEnd().equals(stale.getRangeEnd()))
              .findFirst();
      // A grant replaces the permission on its range, but upstream etcd sometimes keeps both.
      if (successor.map(has::contains).orElse(true)) {
        changes.add(
            new Change(
                AuthRoleRevokePermissionRequest.newBuilder()
                    .setRole(name)
                    .setKey(stale.getKey())
                    .setRangeEnd(stale.getRangeEnd())
                    .build()));
        successor.ifPresent(each -> changes.add(grant(name, each)));
      }
    }
    return changes;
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
        .forEach(role ->
            changes.add(
                new Change(
                    AuthUserGrantRoleRequest.newBuilder()
                        .setUser(user.getName())
                        .setRole(role)
                        .build())));
    return changes;
  }

  /// @param password null for a user with a certificate
  static List<Change> addUser(Grant grant, String name, @Nullable String password) {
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
  static List<Change> retire(StoredAccounts store, Grant grant, String current, boolean all) {
    return store.family(grant.name()).stream()
        .map(ListedUser::getName)
        .filter(name -> !name.equals(current))
        .sorted(
            Comparator.comparingInt(String::length)
                .thenComparing(Comparator.naturalOrder())
                .reversed())
        .skip(all ? 0 : MAX_FORMER)
        .map(AccountRules::deleteUser)
        .toList();
  }

  static Change setPassword(String name, String password) {
    return new Change(
        AuthUserChangePasswordRequest.newBuilder().setName(name).setPassword(password).build());
  }

  static Change deleteUser(String name) {
    return new Change(AuthUserDeleteRequest.newBuilder().setName(name).build());
  }

  private static Change deleteRole(String name) {
    return new Change(AuthRoleDeleteRequest.newBuilder().setRole(name).build());
  }

  static Change setAuth(boolean enabled) {
    return enabled
        ? new Change(AuthEnableRequest.getDefaultInstance())
        : new Change(AuthDisableRequest.getDefaultInstance());
  }

  /// Deletes the keys that a grant may write.
  static List<Change> deleteKeys(Grant grant) {
    return grant.permissions().stream()
        .filter(each -> each.getPermType() != Permission.Type.READ)
        .map(each ->
            new Change(
                DeleteRangeRequest.newBuilder()
                    .setKey(each.getKey())
                    .setRangeEnd(each.getRangeEnd())
                    .build()))
        .toList();
  }
}
