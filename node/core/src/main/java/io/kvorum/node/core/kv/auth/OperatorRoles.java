package io.kvorum.node.core.kv.auth;

/// What a member knows of an operator's roles: how the name of a tenant's begins.
public final class OperatorRoles {
  public static final String TENANT = "kvorum:tenant:";

  private OperatorRoles() {}
}
