package io.kvorum.operator.users;

import io.kvorum.node.proto.auth.Permission;
import io.kvorum.node.proto.tenancy.TenantLimits;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// What a user is to have in the store.
///
/// @param name without the number of a rotation
/// @param tenant the name of a tenant's role; null for the cluster's own
public record Grant(
    String name, boolean root, List<Permission> permissions, @Nullable String tenant) {
  /// The operator's roles begin with these. A user's role also marks the user as the operator's,
  /// and unlike a status it is in every backup.
  static final String USER_ROLE = "kvorum:user:";

  static final String TENANT_ROLE = "kvorum:tenant:";

  /// Before the name of such a role, it makes a role that says: the source's operator made it.
  static final String IMPORTED_ROLE = "kvorum:imported:";

  /// It has the prefix, because upstream etcd has no other place for that.
  static String tenantRole(String namespace, TenantLimits tenant) {
    return TENANT_ROLE + namespace + ":" + tenant.getPrefix().toStringUtf8();
  }

  Set<String> roles() {
    return root
        ? Set.of(USER_ROLE + name, "root")
        : tenant == null ? Set.of(USER_ROLE + name) : Set.of(USER_ROLE + name, tenant);
  }
}
