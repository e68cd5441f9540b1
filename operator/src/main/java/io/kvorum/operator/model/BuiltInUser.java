package io.kvorum.operator.model;

import java.util.Locale;

/// The users that a cluster has without a StoreUser. All have the role root.
public enum BuiltInUser {
  /// For people, once `spec.auth` is set.
  ROOT,
  /// For the operator, if the members have no admin port.
  OPERATOR,
  /// For Jobs, if the members have no admin port.
  BACKUP;

  /// No StoreUser's name may begin with this.
  public static final String RESERVED = "kvorum-";

  public String username() {
    return this == ROOT ? "root" : RESERVED + name().toLowerCase(Locale.ROOT);
  }
}
