package io.kvorum.node.ctl.migrate;

import io.kvorum.node.ctl.client.Client;
import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.proto.auth.Permission;
import io.kvorum.node.proto.auth.UserAddOptions;
import io.kvorum.node.proto.etcd.AuthDisableRequest;
import io.kvorum.node.proto.etcd.AuthEnableRequest;
import io.kvorum.node.proto.etcd.AuthGrpc;
import io.kvorum.node.proto.etcd.AuthRoleAddRequest;
import io.kvorum.node.proto.etcd.AuthRoleDeleteRequest;
import io.kvorum.node.proto.etcd.AuthRoleGetRequest;
import io.kvorum.node.proto.etcd.AuthRoleGrantPermissionRequest;
import io.kvorum.node.proto.etcd.AuthRoleListRequest;
import io.kvorum.node.proto.etcd.AuthRoleRevokePermissionRequest;
import io.kvorum.node.proto.etcd.AuthStatusRequest;
import io.kvorum.node.proto.etcd.AuthStatusResponse;
import io.kvorum.node.proto.etcd.AuthUserAddRequest;
import io.kvorum.node.proto.etcd.AuthUserChangePasswordRequest;
import io.kvorum.node.proto.etcd.AuthUserDeleteRequest;
import io.kvorum.node.proto.etcd.AuthUserGetRequest;
import io.kvorum.node.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.node.proto.etcd.AuthUserListRequest;
import io.kvorum.node.proto.etcd.AuthUserRevokeRoleRequest;
import io.kvorum.node.proto.etcd.AuthenticateRequest;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;

/// Copies users, roles, permissions and role grants. The API does not return passwords, so a new
/// user gets a random one.
final class AuthCopier {

  private static final int PASSWORD_BYTES = 33;
  private static final String ROOT = "root";

  private final Client source;
  private final Client target;
  private final SecureRandom random = new SecureRandom();

  AuthCopier(Client source, Client target) {
    this.source = source;
    this.target = target;
  }

  /// What was copied.
  ///
  /// @param newUsers the users that got a random password
  record Copied(int roles, int users, List<String> newUsers) {
    Copied {
      newUsers = List.copyOf(newUsers);
    }
  }

  Copied run() throws CtlFailure, IOException {
    List<String> present = roles(target);
    List<String> roles = roles(source);
    for (String role : roles) {
      if (!present.contains(role)) {
        var request = AuthRoleAddRequest.newBuilder().setName(role).build();
        var _ = target.write(AuthGrpc.getRoleAddMethod(), request);
      }
      copyPermissions(role);
    }
    List<String> known = users(target);
    List<String> users = users(source);
    var added = new ArrayList<String>();
    for (String user : users) {
      if (!known.contains(user)) {
        add(user);
        added.add(user);
      }
      copyGrants(user);
    }
    return new Copied(roles.size(), users.size(), added);
  }

  /// Makes the accounts equal, with their passwords. Only the admin port takes a password's hash.
  void mirror(Map<String, String> hashes) throws CtlFailure, IOException {
    boolean enabled = isEnabled(source);
    if (!enabled) {
      var _ = target.read(AuthGrpc.getAuthDisableMethod(), AuthDisableRequest.getDefaultInstance());
    }
    List<String> known = users(target);
    for (Map.Entry<String, String> user : hashes.entrySet()) {
      if (!known.contains(user.getKey())) {
        var _ =
            target.write(
                AuthGrpc.getUserAddMethod(),
                AuthUserAddRequest.newBuilder()
                    .setName(user.getKey())
                    .setHashedPassword(user.getValue())
                    .setOptions(
                        UserAddOptions.newBuilder().setNoPassword(user.getValue().isEmpty()))
                    .build());
      } else if (!user.getValue().isEmpty()) {
        var _ =
            target.read(
                AuthGrpc.getUserChangePasswordMethod(),
                AuthUserChangePasswordRequest.newBuilder()
                    .setName(user.getKey())
                    .setHashedPassword(user.getValue())
                    .build());
      }
    }
    var _ = run();
    List<String> users = users(source);
    for (String user : known.stream().filter(each -> !users.contains(each)).toList()) {
      var _ =
          target.write(
              AuthGrpc.getUserDeleteMethod(),
              AuthUserDeleteRequest.newBuilder().setName(user).build());
    }
    List<String> roles = roles(source);
    for (String role : roles(target).stream().filter(each -> !roles.contains(each)).toList()) {
      var _ =
          target.write(
              AuthGrpc.getRoleDeleteMethod(),
              AuthRoleDeleteRequest.newBuilder().setRole(role).build());
    }
    if (enabled) {
      var _ = target.read(AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance());
    }
  }

  /// etcd 3.4 has no AuthStatus, but this tells in all releases.
  private static boolean isEnabled(Client client) throws IOException {
    try {
      var _ =
          client.read(
              AuthGrpc.getAuthenticateMethod(),
              AuthenticateRequest.newBuilder().setName("kvorum-probe").build());
      return true;
    } catch (CtlFailure e) {
      return !e.text().equals("etcdserver: authentication is not enabled");
    }
  }

  /// A text that changes with the source's accounts. In etcd 3.4 a new password does not show.
  String version() throws CtlFailure, IOException {
    try {
      AuthStatusResponse status =
          source.read(AuthGrpc.getAuthStatusMethod(), AuthStatusRequest.getDefaultInstance());
      return status.getEnabled() + " " + status.getAuthRevision();
    } catch (CtlFailure e) {
      if (!e.text().contains("Unimplemented")) {
        throw e;
      }
    }
    var text = new StringBuilder();
    for (String user : users(source)) {
      text.append(user).append(grants(source, user));
    }
    for (String role : roles(source)) {
      text.append(role).append(permissions(source, role));
    }
    return text.toString();
  }

  private static List<String> roles(Client client) throws CtlFailure, IOException {
    var request = AuthRoleListRequest.getDefaultInstance();
    return client.read(AuthGrpc.getRoleListMethod(), request).getRolesList();
  }

  static List<String> users(Client client) throws CtlFailure, IOException {
    var request = AuthUserListRequest.getDefaultInstance();
    return client.read(AuthGrpc.getUserListMethod(), request).getUsersList();
  }

  private void copyPermissions(String role) throws CtlFailure, IOException {
    List<Permission> wanted = permissions(source, role);
    List<Permission> present = permissions(target, role);
    for (Permission permission : present) {
      if (!wanted.contains(permission)) {
        var request =
            AuthRoleRevokePermissionRequest.newBuilder()
                .setRole(role)
                .setKey(permission.getKey())
                .setRangeEnd(permission.getRangeEnd())
                .build();
        var _ = target.write(AuthGrpc.getRoleRevokePermissionMethod(), request);
      }
    }
    for (Permission permission : wanted) {
      if (!present.contains(permission)) {
        var request =
            AuthRoleGrantPermissionRequest.newBuilder().setName(role).setPerm(permission).build();
        var _ = target.write(AuthGrpc.getRoleGrantPermissionMethod(), request);
      }
    }
  }

  /// Some releases list root's implicit access as a permission. It is not copied.
  private static List<Permission> permissions(Client client, String role)
      throws CtlFailure, IOException {
    if (role.equals(ROOT)) {
      return List.of();
    }
    var request = AuthRoleGetRequest.newBuilder().setRole(role).build();
    return client.read(AuthGrpc.getRoleGetMethod(), request).getPermList();
  }

  private void add(String user) throws CtlFailure, IOException {
    var bytes = new byte[PASSWORD_BYTES];
    random.nextBytes(bytes);
    var request =
        AuthUserAddRequest.newBuilder()
            .setName(user)
            .setPassword(Base64.getEncoder().encodeToString(bytes))
            .build();
    var _ = target.write(AuthGrpc.getUserAddMethod(), request);
  }

  private void copyGrants(String user) throws CtlFailure, IOException {
    List<String> wanted = grants(source, user);
    List<String> present = grants(target, user);
    for (String role : present) {
      if (!wanted.contains(role)) {
        var request = AuthUserRevokeRoleRequest.newBuilder().setName(user).setRole(role).build();
        var _ = target.write(AuthGrpc.getUserRevokeRoleMethod(), request);
      }
    }
    for (String role : wanted) {
      if (!present.contains(role)) {
        var request = AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role).build();
        var _ = target.write(AuthGrpc.getUserGrantRoleMethod(), request);
      }
    }
  }

  private static List<String> grants(Client client, String user) throws CtlFailure, IOException {
    var request = AuthUserGetRequest.newBuilder().setName(user).build();
    return client.read(AuthGrpc.getUserGetMethod(), request).getRolesList();
  }
}
