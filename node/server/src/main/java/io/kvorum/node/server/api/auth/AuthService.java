package io.kvorum.node.server.api.auth;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.protobuf.MessageLite;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.auth.Access;
import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.auth.AuthRole;
import io.kvorum.node.core.kv.auth.User;
import io.kvorum.node.core.kv.model.AuthCommand;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.Permission;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.proto.etcd.AuthDisableRequest;
import io.kvorum.node.proto.etcd.AuthDisableResponse;
import io.kvorum.node.proto.etcd.AuthEnableRequest;
import io.kvorum.node.proto.etcd.AuthEnableResponse;
import io.kvorum.node.proto.etcd.AuthGrpc;
import io.kvorum.node.proto.etcd.AuthRoleAddRequest;
import io.kvorum.node.proto.etcd.AuthRoleAddResponse;
import io.kvorum.node.proto.etcd.AuthRoleDeleteRequest;
import io.kvorum.node.proto.etcd.AuthRoleDeleteResponse;
import io.kvorum.node.proto.etcd.AuthRoleGetRequest;
import io.kvorum.node.proto.etcd.AuthRoleGetResponse;
import io.kvorum.node.proto.etcd.AuthRoleGrantPermissionRequest;
import io.kvorum.node.proto.etcd.AuthRoleGrantPermissionResponse;
import io.kvorum.node.proto.etcd.AuthRoleListRequest;
import io.kvorum.node.proto.etcd.AuthRoleListResponse;
import io.kvorum.node.proto.etcd.AuthRoleRevokePermissionRequest;
import io.kvorum.node.proto.etcd.AuthRoleRevokePermissionResponse;
import io.kvorum.node.proto.etcd.AuthStatusRequest;
import io.kvorum.node.proto.etcd.AuthStatusResponse;
import io.kvorum.node.proto.etcd.AuthUserAddRequest;
import io.kvorum.node.proto.etcd.AuthUserAddResponse;
import io.kvorum.node.proto.etcd.AuthUserChangePasswordRequest;
import io.kvorum.node.proto.etcd.AuthUserChangePasswordResponse;
import io.kvorum.node.proto.etcd.AuthUserDeleteRequest;
import io.kvorum.node.proto.etcd.AuthUserDeleteResponse;
import io.kvorum.node.proto.etcd.AuthUserGetRequest;
import io.kvorum.node.proto.etcd.AuthUserGetResponse;
import io.kvorum.node.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.node.proto.etcd.AuthUserGrantRoleResponse;
import io.kvorum.node.proto.etcd.AuthUserListRequest;
import io.kvorum.node.proto.etcd.AuthUserListResponse;
import io.kvorum.node.proto.etcd.AuthUserRevokeRoleRequest;
import io.kvorum.node.proto.etcd.AuthUserRevokeRoleResponse;
import io.kvorum.node.proto.etcd.AuthenticateRequest;
import io.kvorum.node.proto.etcd.AuthenticateResponse;
import io.kvorum.node.proto.etcd.ResponseHeader;
import io.kvorum.node.server.api.Backend;
import io.kvorum.node.server.api.UnaryCall;
import io.kvorum.node.server.api.admission.WriteAdmission;
import io.kvorum.node.server.api.kv.ResponseWriter;
import io.kvorum.node.transport.rpc.ApiError;
import io.kvorum.node.transport.rpc.CallScope;
import java.util.Base64;
import java.util.List;
import java.util.function.Function;

/// The Auth service: users, roles and permissions.
final class AuthService extends AuthGrpc.AuthImplBase {
  /// What etcd 3.6 lists for the role root, whatever was granted to it.
  private static final Permission EVERYTHING =
      new Permission(Permission.Type.READ_WRITE, Bytes.EMPTY, Bytes.wrap(new byte[1]));

  private final Backend backend;
  private final WriteAdmission admission;
  private final Passwords passwords;
  private final Logins logins;

  AuthService(Backend backend, WriteAdmission admission, Passwords passwords, Logins logins) {
    this.backend = backend;
    this.admission = admission;
    this.passwords = passwords;
    this.logins = logins;
  }

  // ---- Changes

  /// Returns a call for a change whose response is only a header.
  private <T> UnaryCall<T> change(StreamObserver<T> client, Function<ResponseHeader, T> response) {
    return new UnaryCall<>(backend, CallScope.current(), client) {
      @Override
      protected void succeeded(Answer answer) {
        if (answer instanceof Answer.Applied(Outcome.AccountsChanged(long revision))) {
          respond(response.apply(header(revision)));
        } else {
          throw Invariant.unreachable("a change of accounts is answered by its outcome");
        }
      }
    };
  }

  @Override
  public void authEnable(AuthEnableRequest request, StreamObserver<AuthEnableResponse> client) {
    admission.propose(
        new AuthCommand.Enable(),
        change(client, header -> AuthEnableResponse.newBuilder().setHeader(header).build()));
  }

  @Override
  public void authDisable(AuthDisableRequest request, StreamObserver<AuthDisableResponse> client) {
    admission.propose(
        new AuthCommand.Disable(),
        change(client, header -> AuthDisableResponse.newBuilder().setHeader(header).build()));
  }

  @Override
  public void userAdd(AuthUserAddRequest request, StreamObserver<AuthUserAddResponse> client) {
    UnaryCall<AuthUserAddResponse> call =
        change(client, header -> AuthUserAddResponse.newBuilder().setHeader(header).build());
    if (request.getOptions().getNoPassword()) {
      admission.propose(new AuthCommand.UserAdd(request.getName(), "", true), call);
    } else {
      hashed(
          request,
          request.getPassword(),
          "",
          call,
          hash -> new AuthCommand.UserAdd(request.getName(), hash, false));
    }
  }

  @Override
  public void userChangePassword(
      AuthUserChangePasswordRequest request,
      StreamObserver<AuthUserChangePasswordResponse> client) {
    UnaryCall<AuthUserChangePasswordResponse> call =
        change(
            client,
            header -> AuthUserChangePasswordResponse.newBuilder().setHeader(header).build());
    if (request.getPassword().isEmpty() && !request.getHashedPassword().isEmpty()) {
      changeToHash(request, call);
      return;
    }
    hashed(
        request,
        request.getPassword(),
        backend.accounts().user(request.getName()).map(User::passwordHash).orElse(""),
        call,
        hash -> new AuthCommand.ChangePassword(request.getName(), hash));
  }

  /// Takes a hash in base64 that the client has made. The error for other text is etcd's.
  private void changeToHash(AuthUserChangePasswordRequest request, UnaryCall<?> call) {
    String hash;
    try {
      hash = new String(Base64.getDecoder().decode(request.getHashedPassword()), US_ASCII);
    } catch (IllegalArgumentException _) {
      call.fail(ApiError.PASSWORDLESS_USER);
      return;
    }
    admission.propose(new AuthCommand.ChangePassword(request.getName(), hash), call);
  }

  /// Proposes a command with a password's hash. Unauthorized callers are rejected before the
  /// expensive hashing.
  private void hashed(
      MessageLite request,
      String password,
      String currentHash,
      UnaryCall<?> call,
      Function<String, AuthCommand> command) {
    ApiError rejection =
        call.scope.credentials().caller().rejection(backend.accounts(), Access::root);
    if (rejection != null) {
      call.fail(rejection);
    } else if (Passwords.isTooLong(password)) {
      call.fail(ApiError.PASSWORD_TOO_LONG);
    } else {
      call.runOn(
          passwords.hashing,
          (long) Character.BYTES * request.getSerializedSize(),
          () -> admission.propose(command.apply(passwords.rehash(password, currentHash)), call));
    }
  }

  @Override
  public void userDelete(
      AuthUserDeleteRequest request, StreamObserver<AuthUserDeleteResponse> client) {
    admission.propose(
        new AuthCommand.UserDelete(request.getName()),
        change(client, header -> AuthUserDeleteResponse.newBuilder().setHeader(header).build()));
  }

  @Override
  public void userGrantRole(
      AuthUserGrantRoleRequest request, StreamObserver<AuthUserGrantRoleResponse> client) {
    admission.propose(
        new AuthCommand.GrantRole(request.getUser(), request.getRole()),
        change(client, header -> AuthUserGrantRoleResponse.newBuilder().setHeader(header).build()));
  }

  @Override
  public void userRevokeRole(
      AuthUserRevokeRoleRequest request, StreamObserver<AuthUserRevokeRoleResponse> client) {
    admission.propose(
        new AuthCommand.RevokeRole(request.getName(), request.getRole()),
        change(
            client, header -> AuthUserRevokeRoleResponse.newBuilder().setHeader(header).build()));
  }

  @Override
  public void roleAdd(AuthRoleAddRequest request, StreamObserver<AuthRoleAddResponse> client) {
    admission.propose(
        new AuthCommand.RoleAdd(request.getName()),
        change(client, header -> AuthRoleAddResponse.newBuilder().setHeader(header).build()));
  }

  @Override
  public void roleDelete(
      AuthRoleDeleteRequest request, StreamObserver<AuthRoleDeleteResponse> client) {
    admission.propose(
        new AuthCommand.RoleDelete(request.getRole()),
        change(client, header -> AuthRoleDeleteResponse.newBuilder().setHeader(header).build()));
  }

  @Override
  public void roleGrantPermission(
      AuthRoleGrantPermissionRequest request,
      StreamObserver<AuthRoleGrantPermissionResponse> client) {
    UnaryCall<AuthRoleGrantPermissionResponse> call =
        change(
            client,
            header -> AuthRoleGrantPermissionResponse.newBuilder().setHeader(header).build());
    if (!request.hasPerm()) {
      call.fail(ApiError.PERMISSION_NOT_GIVEN);
      return;
    }
    var permission = request.getPerm();
    Permission.Type type =
        switch (permission.getPermType()) {
          case READ -> Permission.Type.READ;
          case WRITE -> Permission.Type.WRITE;
          case READWRITE -> Permission.Type.READ_WRITE;
          case UNRECOGNIZED -> null;
        };
    if (type == null) {
      call.fail(ApiError.INVALID_AUTH_MANAGEMENT);
      return;
    }
    admission.propose(
        new AuthCommand.GrantPermission(
            request.getName(),
            new Permission(
                type,
                Bytes.wrap(permission.getKey().toByteArray()),
                Bytes.wrap(permission.getRangeEnd().toByteArray()))),
        call);
  }

  @Override
  public void roleRevokePermission(
      AuthRoleRevokePermissionRequest request,
      StreamObserver<AuthRoleRevokePermissionResponse> client) {
    admission.propose(
        new AuthCommand.RevokePermission(
            request.getRole(),
            Bytes.wrap(request.getKey().toByteArray()),
            Bytes.wrap(request.getRangeEnd().toByteArray())),
        change(
            client,
            header -> AuthRoleRevokePermissionResponse.newBuilder().setHeader(header).build()));
  }

  // ---- Reads

  @Override
  public void authStatus(AuthStatusRequest request, StreamObserver<AuthStatusResponse> client) {
    new AccountsRead<>(
            backend,
            CallScope.current(),
            client,
            (accounts, header) ->
                AuthStatusResponse.newBuilder()
                    .setHeader(header)
                    .setEnabled(accounts.enabled())
                    .setAuthRevision(accounts.revision())
                    .build())
        .start();
  }

  @Override
  public void userGet(AuthUserGetRequest request, StreamObserver<AuthUserGetResponse> client) {
    new AccountsRead<>(
            backend,
            CallScope.current(),
            client,
            (identity, _) -> identity.user().equals(request.getName()),
            accounts -> accounts.user(request.getName()).isEmpty() ? ApiError.USER_NOT_FOUND : null,
            (accounts, header) -> {
              var response = AuthUserGetResponse.newBuilder().setHeader(header);
              accounts
                  .user(request.getName())
                  .ifPresent(user -> response.addAllRoles(user.roles()));
              return response.build();
            })
        .startFor(request.getName());
  }

  @Override
  public void userList(AuthUserListRequest request, StreamObserver<AuthUserListResponse> client) {
    new AccountsRead<>(
            backend,
            CallScope.current(),
            client,
            (accounts, header) ->
                AuthUserListResponse.newBuilder()
                    .setHeader(header)
                    .addAllUsers(accounts.users().stream().map(User::name).toList())
                    .build())
        .start();
  }

  @Override
  public void roleGet(AuthRoleGetRequest request, StreamObserver<AuthRoleGetResponse> client) {
    new AccountsRead<>(
            backend,
            CallScope.current(),
            client,
            (identity, accounts) ->
                accounts
                    .user(identity.user())
                    .filter(user -> user.roles().contains(request.getRole()))
                    .isPresent(),
            accounts -> accounts.role(request.getRole()).isEmpty() ? ApiError.ROLE_NOT_FOUND : null,
            (accounts, header) -> {
              var response = AuthRoleGetResponse.newBuilder().setHeader(header);
              (request.getRole().equals(Accounts.ROOT)
                      ? List.of(EVERYTHING)
                      : accounts.role(request.getRole()).orElseThrow().permissions())
                  .forEach(permission -> response.addPerm(written(permission)));
              return response.build();
            })
        .startFor(request.getRole());
  }

  static io.kvorum.node.proto.auth.Permission written(Permission permission) {
    return io.kvorum.node.proto.auth.Permission.newBuilder()
        .setPermType(
            switch (permission.type()) {
              case READ -> io.kvorum.node.proto.auth.Permission.Type.READ;
              case WRITE -> io.kvorum.node.proto.auth.Permission.Type.WRITE;
              case READ_WRITE -> io.kvorum.node.proto.auth.Permission.Type.READWRITE;
            })
        .setKey(ResponseWriter.bytes(permission.key()))
        .setRangeEnd(ResponseWriter.bytes(permission.rangeEnd()))
        .build();
  }

  @Override
  public void roleList(AuthRoleListRequest request, StreamObserver<AuthRoleListResponse> client) {
    new AccountsRead<>(
            backend,
            CallScope.current(),
            client,
            (accounts, header) ->
                AuthRoleListResponse.newBuilder()
                    .setHeader(header)
                    .addAllRoles(accounts.roles().stream().map(AuthRole::name).toList())
                    .build())
        .start();
  }

  // ---- Login

  @Override
  public void authenticate(
      AuthenticateRequest request, StreamObserver<AuthenticateResponse> client) {
    logins.authenticate(request, client);
  }
}
