package io.kvorum.node.core.kv.auth;

import java.util.List;

/// A user account.
///
/// @param passwordHash a bcrypt hash; empty if the user has no password
/// @param passwordless whether the user can authenticate only with a certificate
/// @param roles sorted
/// @param changedAt the auth revision at which the user was added or the password was set. Older
///   tokens are invalid. Changing roles does not invalidate tokens
public record User(
    String name, String passwordHash, boolean passwordless, List<String> roles, long changedAt) {

  public User {
    roles = List.copyOf(roles);
  }

  boolean isRoot() {
    return roles.contains(Accounts.ROOT);
  }

  User withPasswordHash(String hash) {
    return new User(name, hash, passwordless, roles, changedAt);
  }

  User withRoles(List<String> newRoles) {
    return new User(name, passwordHash, passwordless, newRoles, changedAt);
  }

  User changedAt(long revision) {
    return new User(name, passwordHash, passwordless, roles, revision);
  }
}
