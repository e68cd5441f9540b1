package io.kvorum.node.core.kv.auth;

/// How the names of an operator's roles begin.
public final class OperatorRoles {
  public static final String TENANT = "kvorum:tenant:";

  private OperatorRoles() {}

  /// The namespace in `kvorum:tenant:NAMESPACE:PREFIX`, or else the whole name of the role.
  static String tenantName(String role) {
    int end = role.indexOf(':', TENANT.length());
    return role.startsWith(TENANT) && end > TENANT.length()
        ? role.substring(TENANT.length(), end)
        : role;
  }
}
