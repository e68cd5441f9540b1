package io.kvorum.operator.users;

import io.kvorum.node.net.users.ManagedUsers;
import io.kvorum.node.proto.auth.Permission;
import io.kvorum.node.proto.tenancy.TenantLimits;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The owner, permissions and roles that a user should have in the store.
///
/// @param name without the number of a rotation
/// @param owner the UID of its StoreUser, or [#CLUSTER]
/// @param tenant the name of a tenant's role; null for the cluster's own
public record Grant(
    String name,
    String owner,
    boolean root,
    List<Permission> permissions,
    @Nullable String tenant) {
  /// The name prefixes of the operator's roles. A user's role records who owns the user and its
  /// rotations.
  static final String USER_ROLE = ManagedUsers.ROLE;

  static final String TENANT_ROLE = "kvorum:tenant:";

  /// The owner of the built-in users and of the tenants.
  static final String CLUSTER = "StoreCluster";

  static Grant builtIn(String name) {
    return new Grant(name, CLUSTER, true, List.of(), null);
  }

  /// The name of a tenant's role. It includes the key prefix, because a backup has no other place
  /// for that.
  static String tenantRole(String namespace, TenantLimits tenant) {
    return TENANT_ROLE + namespace + ":" + tenant.getPrefix().toStringUtf8();
  }

  Set<String> roles() {
    return root
        ? Set.of(USER_ROLE + name, "root")
        : tenant == null ? Set.of(USER_ROLE + name) : Set.of(USER_ROLE + name, tenant);
  }
}
