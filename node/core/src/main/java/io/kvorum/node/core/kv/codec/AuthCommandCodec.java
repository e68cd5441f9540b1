package io.kvorum.node.core.kv.codec;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.codec.CommandCodec.Kind;
import io.kvorum.node.core.kv.model.AuthCommand;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Permission;
import io.kvorum.node.core.kv.model.Tenant;

/// Encodes the commands that change users and roles, for [CommandCodec].
final class AuthCommandCodec {

  private static final Permission.Type[] PERMISSIONS = Permission.Type.values();

  private AuthCommandCodec() {}

  static void write(ByteWriter writer, AuthCommand command) {
    switch (command) {
      case AuthCommand.Enable _ -> writer.constant(Kind.AUTH_ENABLE);
      case AuthCommand.Disable _ -> writer.constant(Kind.AUTH_DISABLE);
      case AuthCommand.Authenticate(String user, Bytes digest, long revision) ->
          writer.constant(Kind.AUTHENTICATE).text(user).bytes(digest).i64(revision);
      case AuthCommand.UserAdd(String name, String hash, boolean passwordless) ->
          writer.constant(Kind.USER_ADD).text(name).text(hash).bool(passwordless);
      case AuthCommand.UserDelete(String name) -> writer.constant(Kind.USER_DELETE).text(name);
      case AuthCommand.ChangePassword(String name, String hash) ->
          writer.constant(Kind.CHANGE_PASSWORD).text(name).text(hash);
      case AuthCommand.GrantRole(String user, String role) ->
          writer.constant(Kind.GRANT_ROLE).text(user).text(role);
      case AuthCommand.RevokeRole(String user, String role) ->
          writer.constant(Kind.REVOKE_ROLE).text(user).text(role);
      case AuthCommand.SetTenant(String role, Tenant(Bytes prefix, long quotaBytes)) ->
          writer.constant(Kind.SET_TENANT).text(role).bytes(prefix).i64(quotaBytes);
      case AuthCommand.SetOwner(String role, String owner) ->
          writer.constant(Kind.SET_OWNER).text(role).text(owner);
      case AuthCommand.RoleAdd(String name) -> writer.constant(Kind.ROLE_ADD).text(name);
      case AuthCommand.RoleDelete(String name) -> writer.constant(Kind.ROLE_DELETE).text(name);
      case AuthCommand.GrantPermission(String role, Permission permission) ->
          writer
              .constant(Kind.GRANT_PERMISSION)
              .text(role)
              .constant(permission.type())
              .bytes(permission.key())
              .bytes(permission.rangeEnd());
      case AuthCommand.RevokePermission(String role, Bytes key, Bytes rangeEnd) ->
          writer.constant(Kind.REVOKE_PERMISSION).text(role).bytes(key).bytes(rangeEnd);
    }
  }

  static AuthCommand read(ByteReader reader, Kind kind) {
    return switch (kind) {
      case AUTH_ENABLE -> new AuthCommand.Enable();
      case AUTH_DISABLE -> new AuthCommand.Disable();
      case AUTHENTICATE ->
          new AuthCommand.Authenticate(reader.text(), reader.bytes(), reader.i64());
      case USER_ADD -> new AuthCommand.UserAdd(reader.text(), reader.text(), reader.bool());
      case USER_DELETE -> new AuthCommand.UserDelete(reader.text());
      case CHANGE_PASSWORD -> new AuthCommand.ChangePassword(reader.text(), reader.text());
      case GRANT_ROLE -> new AuthCommand.GrantRole(reader.text(), reader.text());
      case REVOKE_ROLE -> new AuthCommand.RevokeRole(reader.text(), reader.text());
      case SET_TENANT ->
          new AuthCommand.SetTenant(reader.text(), new Tenant(reader.bytes(), reader.i64()));
      case SET_OWNER -> new AuthCommand.SetOwner(reader.text(), reader.text());
      case ROLE_ADD -> new AuthCommand.RoleAdd(reader.text());
      case ROLE_DELETE -> new AuthCommand.RoleDelete(reader.text());
      case GRANT_PERMISSION ->
          new AuthCommand.GrantPermission(
              reader.text(),
              new Permission(reader.constant(PERMISSIONS), reader.bytes(), reader.bytes()));
      case REVOKE_PERMISSION ->
          new AuthCommand.RevokePermission(reader.text(), reader.bytes(), reader.bytes());
      default -> throw Invariant.unreachable(kind + " is not a kind of AuthCommand");
    };
  }
}
