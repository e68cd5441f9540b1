package io.kvorum.node.core.kv.model;

/// The reason why auth rejects a request.
public enum AuthRejection {
  NOT_ENABLED,
  /// Name or password is wrong.
  WRONG_PASSWORD,
  /// The user has no password.
  PASSWORDLESS,
  /// The request has no user, or a new user's name is empty.
  USER_EMPTY,
  USER_EXISTS,
  USER_NOT_FOUND,
  ROLE_EMPTY,
  ROLE_EXISTS,
  ROLE_NOT_FOUND,
  ROLE_NOT_GRANTED,
  PERMISSION_NOT_GRANTED,
  ROOT_USER_MISSING,
  ROOT_ROLE_MISSING,
  /// The change would remove the root user or role, or a permission's range is invalid.
  INVALID_MANAGEMENT,
  PERMISSION_DENIED,
  /// Users or roles have changed since the user was authenticated.
  OLD_REVISION
}
