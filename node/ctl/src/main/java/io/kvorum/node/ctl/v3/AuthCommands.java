package io.kvorum.node.ctl.v3;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.kvorum.node.cli.command.Invocation;
import io.kvorum.node.cli.command.Subcommand;
import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.cli.flags.FlagValues;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.cli.terminal.PasswordPrompt;
import io.kvorum.node.client.ErrorType;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.keys.KeySpan;
import io.kvorum.node.proto.auth.Permission;
import io.kvorum.node.proto.auth.UserAddOptions;
import io.kvorum.node.proto.etcd.AuthDisableRequest;
import io.kvorum.node.proto.etcd.AuthEnableRequest;
import io.kvorum.node.proto.etcd.AuthGrpc;
import io.kvorum.node.proto.etcd.AuthRoleAddRequest;
import io.kvorum.node.proto.etcd.AuthRoleDeleteRequest;
import io.kvorum.node.proto.etcd.AuthRoleGetRequest;
import io.kvorum.node.proto.etcd.AuthRoleGetResponse;
import io.kvorum.node.proto.etcd.AuthRoleGrantPermissionRequest;
import io.kvorum.node.proto.etcd.AuthRoleListRequest;
import io.kvorum.node.proto.etcd.AuthRoleListResponse;
import io.kvorum.node.proto.etcd.AuthRoleRevokePermissionRequest;
import io.kvorum.node.proto.etcd.AuthStatusRequest;
import io.kvorum.node.proto.etcd.AuthStatusResponse;
import io.kvorum.node.proto.etcd.AuthUserAddRequest;
import io.kvorum.node.proto.etcd.AuthUserChangePasswordRequest;
import io.kvorum.node.proto.etcd.AuthUserDeleteRequest;
import io.kvorum.node.proto.etcd.AuthUserGetRequest;
import io.kvorum.node.proto.etcd.AuthUserGetResponse;
import io.kvorum.node.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.node.proto.etcd.AuthUserListRequest;
import io.kvorum.node.proto.etcd.AuthUserListResponse;
import io.kvorum.node.proto.etcd.AuthUserRevokeRoleRequest;
import java.io.IOException;
import java.util.List;
import java.util.Locale;

/// The `auth`, `user` and `role` commands.
public final class AuthCommands {

  private static final String ROOT = "root";

  private static final FlagSpec PREFIX = FlagSpec.toggle("prefix", "all keys with the prefix KEY");
  private static final FlagSpec FROM_KEY =
      FlagSpec.toggle("from-key", "all keys greater than or equal to KEY");
  private static final FlagSpec INTERACTIVE =
      FlagSpec.toggleOn("interactive", "prompt for the password; if false, read it from stdin");

  public static final List<Subcommand> ALL =
      List.of(
          Subcommand.of("auth enable", "enable authentication", AuthCommands::enable),
          Subcommand.of("auth disable", "disable authentication", AuthCommands::disable),
          Subcommand.of("auth status", "show whether authentication is on", AuthCommands::status),
          Subcommand.of(
              "user add NAME[:PASSWORD]",
              "add a user",
              AuthCommands::addUser,
              INTERACTIVE,
              FlagSpec.text("new-user-password", "", "the user's password"),
              FlagSpec.toggle("no-password", "the user authenticates by client certificate only")),
          Subcommand.of("user delete NAME", "delete a user", AuthCommands::deleteUser),
          Subcommand.of(
              "user get NAME",
              "show a user's roles",
              AuthCommands::getUser,
              FlagSpec.toggle("detail", "also show the permissions of each role")),
          Subcommand.of("user list", "list all users", AuthCommands::listUsers),
          Subcommand.of(
              "user passwd NAME",
              "change a user's password",
              AuthCommands::changePassword,
              INTERACTIVE),
          Subcommand.of(
              "user grant-role NAME ROLE", "grant a role to a user", AuthCommands::grantRole),
          Subcommand.of(
              "user revoke-role NAME ROLE", "revoke a role from a user", AuthCommands::revokeRole),
          Subcommand.of("role add NAME", "add a role", AuthCommands::addRole),
          Subcommand.of("role delete NAME", "delete a role", AuthCommands::deleteRole),
          Subcommand.of("role get NAME", "show a role's permissions", AuthCommands::getRole),
          Subcommand.of("role list", "list all roles", AuthCommands::listRoles),
          Subcommand.of(
              "role grant-permission ROLE read|write|readwrite KEY [END]",
              "grant a role access to keys",
              AuthCommands::grantPermission,
              PREFIX,
              FROM_KEY),
          Subcommand.of(
                  "role revoke-permission ROLE KEY [END]",
                  "revoke a role's access to keys",
                  AuthCommands::revokePermission,
                  PREFIX,
                  FROM_KEY)
              .withDetails("The range must match a granted range exactly."));

  private AuthCommands() {}

  /// Makes a call and prints its response. The simple format prints `confirmation` instead.
  private static <Q, R extends Message> void confirm(
      Invocation invocation, String confirmation, MethodDescriptor<Q, R> method, Q request)
      throws ClientFailure, IOException {
    invocation.print(invocation.write(method, request), confirmation);
  }

  // ---- auth

  /// Like etcdctl, grants the role root to the user root if that is missing.
  private static void enable(Invocation invocation) throws ClientFailure, IOException {
    invocation.requireArguments(0, "auth enable command does not accept any arguments");
    var request = AuthEnableRequest.getDefaultInstance();
    try {
      invocation.write(AuthGrpc.getAuthEnableMethod(), request);
    } catch (ClientFailure e) {
      if (e.type() != ErrorType.ROOT_ROLE_MISSING) {
        throw e;
      }
      try {
        invocation.write(
            AuthGrpc.getRoleAddMethod(), AuthRoleAddRequest.newBuilder().setName(ROOT).build());
      } catch (ClientFailure exists) {
        if (exists.type() != ErrorType.ROLE_EXISTS) {
          throw exists;
        }
      }
      invocation.write(
          AuthGrpc.getUserGrantRoleMethod(),
          AuthUserGrantRoleRequest.newBuilder().setUser(ROOT).setRole(ROOT).build());
      invocation.write(AuthGrpc.getAuthEnableMethod(), request);
    }
    invocation.println("Authentication Enabled");
  }

  private static void disable(Invocation invocation) throws ClientFailure, IOException {
    invocation.requireArguments(0, "auth disable command does not accept any arguments");
    invocation.write(AuthGrpc.getAuthDisableMethod(), AuthDisableRequest.getDefaultInstance());
    invocation.println("Authentication Disabled");
  }

  private static void status(Invocation invocation) throws ClientFailure, IOException {
    invocation.requireArguments(0, "auth status command does not accept any arguments");
    AuthStatusResponse status =
        invocation.write(AuthGrpc.getAuthStatusMethod(), AuthStatusRequest.getDefaultInstance());
    invocation.print(
        status,
        List.of(
            "Authentication Status: " + status.getEnabled(),
            "AuthRevision: " + Long.toUnsignedString(status.getAuthRevision())));
  }

  // ---- user

  private static void addUser(Invocation invocation) throws ClientFailure, IOException {
    invocation.requireArguments(1, "user add command requires user name as its argument");
    String name = invocation.argument(0);
    var request = AuthUserAddRequest.newBuilder();
    if (invocation.flags().on("no-password")) {
      request.setOptions(UserAddOptions.newBuilder().setNoPassword(true));
    } else {
      request.setOptions(UserAddOptions.getDefaultInstance());
      String given = invocation.flags().text("new-user-password");
      if (!FlagValues.bytes(invocation.flags().raw("new-user-password")).isValidUtf8()
          || !invocation.arguments().getFirst().isValidUtf8()) {
        throw ClientFailure.badArguments("the user's name and password must be UTF-8");
      }
      int colon = name.indexOf(':');
      if (!given.isEmpty()) {
        request.setPassword(given);
      } else if (colon >= 0) {
        request.setPassword(name.substring(colon + 1));
        name = name.substring(0, colon);
        if (name.isEmpty()) {
          throw ClientFailure.badArguments("empty user name is not allowed");
        }
      } else {
        request.setPassword(newPassword(invocation, name));
      }
      if (request.getPassword().isEmpty()) {
        throw ClientFailure.badArguments(
            "empty password; for a user who logs in only by certificate, use --no-password");
      }
    }
    AuthUserAddRequest add = request.setName(name).build();
    confirm(invocation, "User " + name + " created", AuthGrpc.getUserAddMethod(), add);
  }

  private static String newPassword(Invocation invocation, String name)
      throws ClientFailure, ConsoleOutput.Closed {
    if (!invocation.flags().on("interactive")) {
      return PasswordPrompt.word(invocation.console());
    }
    String password = PasswordPrompt.secret(invocation.console(), "Password of " + name + ": ");
    if (password.isEmpty()) {
      throw ClientFailure.badArguments("empty password");
    }
    String again =
        PasswordPrompt.secret(
            invocation.console(), "Type password of " + name + " again for confirmation: ");
    if (!password.equals(again)) {
      throw ClientFailure.badArguments("given passwords are different");
    }
    return password;
  }

  private static void deleteUser(Invocation invocation) throws ClientFailure, IOException {
    invocation.requireArguments(1, "user delete command requires user name as its argument");
    String name = invocation.argument(0);
    var request = AuthUserDeleteRequest.newBuilder().setName(name).build();
    confirm(invocation, "User " + name + " deleted", AuthGrpc.getUserDeleteMethod(), request);
  }

  private static void getUser(Invocation invocation) throws ClientFailure, IOException {
    invocation.requireArguments(1, "user get command requires user name as its argument");
    String name = invocation.argument(0);
    var request = AuthUserGetRequest.newBuilder().setName(name).build();
    AuthUserGetResponse user = invocation.write(AuthGrpc.getUserGetMethod(), request);
    if (invocation.flags().on("detail")) {
      invocation.println("User: " + name);
      for (String role : user.getRolesList()) {
        invocation.println("");
        printRole(invocation, role);
      }
      return;
    }
    String roles = String.join(" ", user.getRolesList());
    invocation.print(
        user, List.of("User: " + name, "Roles:" + (roles.isEmpty() ? "" : " " + roles)));
  }

  private static void listUsers(Invocation invocation) throws ClientFailure, IOException {
    invocation.requireArguments(0, "user list command requires no arguments");
    AuthUserListResponse users =
        invocation.write(AuthGrpc.getUserListMethod(), AuthUserListRequest.getDefaultInstance());
    invocation.print(users, users.getUsersList());
  }

  private static void changePassword(Invocation invocation) throws ClientFailure, IOException {
    invocation.requireArguments(1, "user passwd command requires user name as its argument");
    String name = invocation.argument(0);
    String password = newPassword(invocation, name);
    if (password.isEmpty()) {
      throw ClientFailure.badArguments("empty password");
    }
    var request =
        AuthUserChangePasswordRequest.newBuilder().setName(name).setPassword(password).build();
    confirm(invocation, "Password updated", AuthGrpc.getUserChangePasswordMethod(), request);
  }

  private static void grantRole(Invocation invocation) throws ClientFailure, IOException {
    invocation.requireArguments(
        2, "user grant command requires user name and role name as its argument");
    String user = invocation.argument(0);
    String role = invocation.argument(1);
    var request = AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role).build();
    confirm(
        invocation,
        "Role " + role + " is granted to user " + user,
        AuthGrpc.getUserGrantRoleMethod(),
        request);
  }

  private static void revokeRole(Invocation invocation) throws ClientFailure, IOException {
    invocation.requireArguments(
        2, "user revoke-role requires user name and role name as its argument");
    String user = invocation.argument(0);
    String role = invocation.argument(1);
    var request = AuthUserRevokeRoleRequest.newBuilder().setName(user).setRole(role).build();
    confirm(
        invocation,
        "Role " + role + " is revoked from user " + user,
        AuthGrpc.getUserRevokeRoleMethod(),
        request);
  }

  // ---- role

  private static void addRole(Invocation invocation) throws ClientFailure, IOException {
    invocation.requireArguments(1, "role add command requires role name as its argument");
    String name = invocation.argument(0);
    var request = AuthRoleAddRequest.newBuilder().setName(name).build();
    confirm(invocation, "Role " + name + " created", AuthGrpc.getRoleAddMethod(), request);
  }

  private static void deleteRole(Invocation invocation) throws ClientFailure, IOException {
    invocation.requireArguments(1, "role delete command requires role name as its argument");
    String name = invocation.argument(0);
    var request = AuthRoleDeleteRequest.newBuilder().setRole(name).build();
    confirm(invocation, "Role " + name + " deleted", AuthGrpc.getRoleDeleteMethod(), request);
  }

  private static void getRole(Invocation invocation) throws ClientFailure, IOException {
    invocation.requireArguments(1, "role get command requires role name as its argument");
    printRole(invocation, invocation.argument(0));
  }

  private static void printRole(Invocation invocation, String name)
      throws ClientFailure, IOException {
    var request = AuthRoleGetRequest.newBuilder().setRole(name).build();
    AuthRoleGetResponse role = invocation.write(AuthGrpc.getRoleGetMethod(), request);
    invocation.print(role, PermissionText.lines(name, role.getPermList()));
  }

  private static void listRoles(Invocation invocation) throws ClientFailure, IOException {
    invocation.requireArguments(0, "role list command requires no arguments");
    AuthRoleListResponse roles =
        invocation.write(AuthGrpc.getRoleListMethod(), AuthRoleListRequest.getDefaultInstance());
    invocation.print(roles, roles.getRolesList());
  }

  private static void grantPermission(Invocation invocation) throws ClientFailure, IOException {
    if (invocation.arguments().size() < 3) {
      throw ClientFailure.badArguments(
          "role grant command requires role name, permission type, and key [endkey] as its"
              + " argument");
    }
    Permission.Type type =
        switch (invocation.argument(1).toLowerCase(Locale.ROOT)) {
          case "read" -> Permission.Type.READ;
          case "write" -> Permission.Type.WRITE;
          case "readwrite" -> Permission.Type.READWRITE;
          case String _ ->
              throw ClientFailure.badArguments(
                  "invalid permission type: " + invocation.argument(1));
        };
    Permission range = range(invocation, 2);
    String role = invocation.argument(0);
    var request =
        AuthRoleGrantPermissionRequest.newBuilder()
            .setName(role)
            .setPerm(range.toBuilder().setPermType(type))
            .build();
    confirm(
        invocation, "Role " + role + " updated", AuthGrpc.getRoleGrantPermissionMethod(), request);
  }

  private static void revokePermission(Invocation invocation) throws ClientFailure, IOException {
    if (invocation.arguments().size() < 2) {
      throw ClientFailure.badArguments(
          "role revoke-permission command requires role name and key [endkey] as its argument");
    }
    Permission range = range(invocation, 1);
    String role = invocation.argument(0);
    var request =
        AuthRoleRevokePermissionRequest.newBuilder()
            .setRole(role)
            .setKey(range.getKey())
            .setRangeEnd(range.getRangeEnd())
            .build();
    confirm(
        invocation,
        "Permission of " + PermissionText.subject(range) + " is revoked from role " + role,
        AuthGrpc.getRoleRevokePermissionMethod(),
        request);
  }

  /// The key range given by the flags and the arguments from index `from` on.
  private static Permission range(Invocation invocation, int from) throws ClientFailure {
    List<ByteString> arguments = invocation.arguments();
    boolean prefix = invocation.flags().on("prefix");
    boolean fromKey = invocation.flags().on("from-key");
    if (prefix && fromKey) {
      throw ClientFailure.badArguments("--from-key and --prefix flags are mutually exclusive");
    }
    if (arguments.size() > from + (prefix || fromKey ? 1 : 2)) {
      throw ClientFailure.badArguments(
          "unexpected endkey argument with --prefix or --from-key flag");
    }
    KeySpan range = KeySpan.of(arguments.subList(from, arguments.size()), prefix, fromKey);
    return Permission.newBuilder().setKey(range.start()).setRangeEnd(range.end()).build();
  }
}
