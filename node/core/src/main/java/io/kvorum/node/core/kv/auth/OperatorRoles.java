package io.kvorum.node.core.kv.auth;

/// How the names of an operator's roles begin.
public final class OperatorRoles {
  public static final String TENANT = "kvorum:tenant:";

  private OperatorRoles() {}
}
