package io.kvorum.node.core.kv.auth;

import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/// The roles by which an operator knows its users and tenants.
public final class OperatorRoles {
  public static final String USER = "kvorum:user:";
  public static final String TENANT = "kvorum:tenant:";
  public static final String IMPORTED = "kvorum:imported:";

  private OperatorRoles() {}

  public static Stream<String> names(Collection<AuthRole> roles, boolean withRoot) {
    String root = USER + Accounts.ROOT;
    return Stream.concat(roles.stream().map(AuthRole::name), Stream.of(root))
        .filter(role -> role.startsWith(USER) || role.startsWith(TENANT))
        .filter(role -> withRoot || !role.equals(root));
  }

  /// A standby writes these with its source's roles, so that its operator deletes no copied user.
  /// The source's own marks stay, because they may hold suspended permissions.
  static List<AuthRole> marks(Collection<AuthRole> roles, boolean withRoot) {
    var present = Set.copyOf(roles.stream().map(AuthRole::name).toList());
    return names(roles, withRoot)
        .filter(role -> !present.contains(IMPORTED + role))
        .map(role -> new AuthRole(IMPORTED + role, List.of()))
        .toList();
  }

  /// etcd's API lists no marks, so a standby has the same list as its source.
  public static boolean isListed(AuthRole role) {
    return !role.name().startsWith(IMPORTED) || !role.permissions().isEmpty();
  }
}
