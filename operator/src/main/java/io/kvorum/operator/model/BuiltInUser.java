package io.kvorum.operator.model;

import io.kvorum.node.net.users.ManagedUsers;
import java.util.Locale;

/// The users that a cluster has without a StoreUser. All have the role root.
public enum BuiltInUser {
  /// For people, once `spec.auth` is set.
  ROOT,
  /// For the operator, if the members have no admin port.
  OPERATOR,
  /// For Jobs, if the members have no admin port.
  BACKUP;

  public String username() {
    return this == ROOT ? "root" : ManagedUsers.RESERVED + name().toLowerCase(Locale.ROOT);
  }
}
