package io.kvorum.node.core.kv.auth;

import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Permission;
import io.kvorum.node.core.kv.model.Tenant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A named set of permissions, sorted by key and then by the order of granting.
///
/// @param tenant null unless its users are a tenant
/// @param owner who manages the role and its users; empty if nobody does. The store only records
///   it. Backups keep it, and imports clear it
public record AuthRole(
    String name, List<Permission> permissions, @Nullable Tenant tenant, String owner) {

  public AuthRole {
    permissions = List.copyOf(permissions);
  }

  public AuthRole(String name, List<Permission> permissions) {
    this(name, permissions, null, "");
  }

  public AuthRole withOwner(String newOwner) {
    return new AuthRole(name, permissions, tenant, newOwner);
  }

  /// Adds the permission, or replaces the one on the same range.
  AuthRole with(Permission granted) {
    var changed = new ArrayList<Permission>(permissions);
    for (int i = 0; i < changed.size(); i++) {
      if (changed.get(i).isOn(granted.key(), granted.rangeEnd())) {
        changed.set(i, granted);
        return new AuthRole(name, changed, tenant, owner);
      }
    }
    int at = 0;
    while (at < changed.size() && changed.get(at).key().compareTo(granted.key()) <= 0) {
      at++;
    }
    changed.add(at, granted);
    return new AuthRole(name, changed, tenant, owner);
  }

  /// Removes the permission on exactly this range.
  AuthRole without(Bytes key, Bytes rangeEnd) {
    return new AuthRole(
        name,
        permissions.stream().filter(permission -> !permission.isOn(key, rangeEnd)).toList(),
        tenant,
        owner);
  }
}
