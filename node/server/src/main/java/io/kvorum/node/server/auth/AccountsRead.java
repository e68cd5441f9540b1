package io.kvorum.node.server.auth;

import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.core.Invariant;
import io.kvorum.node.core.kv.Access;
import io.kvorum.node.core.kv.Accounts;
import io.kvorum.node.core.kv.AuthCommand;
import io.kvorum.node.core.kv.AuthRefusal;
import io.kvorum.node.core.kv.Bytes;
import io.kvorum.node.core.kv.Identity;
import io.kvorum.node.core.kv.Outcome;
import io.kvorum.node.core.kv.Permission;
import io.kvorum.node.core.kv.Role;
import io.kvorum.node.core.kv.User;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.core.replica.Request;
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
import io.kvorum.node.server.api.Admission;
import io.kvorum.node.runtime.rpc.ApiError;
import io.kvorum.node.server.api.Backend;
import io.kvorum.node.server.api.ClientIdentity;
import io.kvorum.node.server.api.ResponseWriter;
import io.kvorum.node.server.api.UnaryCall;
import io.kvorum.node.runtime.logging.RefusalLog;
import java.net.SocketAddress;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// A linearizable read of users and roles. It needs the root role, unless callers read their own
/// user or one of their own roles.
final class AccountsRead<T> extends UnaryCall<T> {

  private final ClientIdentity caller = ClientIdentity.Credentials.current().caller();
  private final BiPredicate<Identity, Accounts> isOwn;
  private final Function<Accounts, @Nullable ApiError> missing;
  private final BiFunction<Accounts, ResponseHeader, T> response;

  /// A read for root only.
  AccountsRead(
      Backend backend, StreamObserver<T> client, BiFunction<Accounts, ResponseHeader, T> response) {
    this(backend, client, (_, _) -> false, _ -> null, response);
  }

  /// A read of one user or role.
  ///
  /// @param isOwn whether it belongs to the caller
  /// @param missing the error if it does not exist, else null
  AccountsRead(
      Backend backend,
      StreamObserver<T> client,
      BiPredicate<Identity, Accounts> isOwn,
      Function<Accounts, @Nullable ApiError> missing,
      BiFunction<Accounts, ResponseHeader, T> response) {
    super(backend, client);
    this.isOwn = isOwn;
    this.missing = missing;
    this.response = response;
  }

    void start() {
      if (backend.readsAlone()) {
        serve();
      } else {
        backend.submit(new Request.Read(this));
      }
    }

    @Override
    protected void succeeded(Answer answer) {
      serve();
    }

    private void serve() {
      Accounts accounts = backend.accounts();
      ApiError refusal = caller.refusal(accounts, Access::root);
      if (refusal != null
          && caller instanceof ClientIdentity.Known(Identity identity)
          && !identity.user().isEmpty()
          && accounts.user(identity.user()).isPresent()
          && isOwn.test(identity, accounts)) {
        refusal = null;
      }
      if (refusal == null) {
        refusal = missing.apply(accounts);
      }
      if (refusal == null) {
        respond(response.apply(accounts, header(backend.revision())));
      } else {
        fail(refusal);
      }
    }
}
