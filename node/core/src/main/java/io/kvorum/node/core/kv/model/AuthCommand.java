package io.kvorum.node.core.kv.model;

/// A change of users, roles or permissions. It carries password hashes and token digests, so the
/// log never holds a usable secret.
public sealed interface AuthCommand extends Command {

  record Enable() implements AuthCommand {}

  record Disable() implements AuthCommand {}

  /// A user gave the correct password at the auth revision. The digest identifies the issued token.
  record Authenticate(String user, Bytes tokenDigest, long authRevision) implements AuthCommand {}

  record UserAdd(String name, String passwordHash, boolean passwordless) implements AuthCommand {}

  record UserDelete(String name) implements AuthCommand {}

  record ChangePassword(String name, String passwordHash) implements AuthCommand {}

  record GrantRole(String user, String role) implements AuthCommand {}

  record RevokeRole(String user, String role) implements AuthCommand {}

  record RoleAdd(String name) implements AuthCommand {}

  record RoleDelete(String name) implements AuthCommand {}

  record GrantPermission(String role, Permission permission) implements AuthCommand {}

  record RevokePermission(String role, Bytes key, Bytes rangeEnd) implements AuthCommand {}

  record SetTenant(String role, Tenant tenant) implements AuthCommand {}

  /// Adds the role if it is missing, so that no crash leaves a new one without its owner.
  record SetOwner(String role, String owner) implements AuthCommand {}
}
