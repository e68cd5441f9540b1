package io.kvorum.operator.users;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.kvorum.node.client.ErrorType;
import io.kvorum.node.proto.etcd.AuthGrpc;
import io.kvorum.node.proto.etcd.AuthRoleGetRequest;
import io.kvorum.node.proto.etcd.AuthRoleListRequest;
import io.kvorum.node.proto.etcd.AuthStatusRequest;
import io.kvorum.node.proto.etcd.AuthStatusResponse;
import io.kvorum.node.proto.etcd.AuthUserGetRequest;
import io.kvorum.node.proto.etcd.AuthUserListRequest;
import io.kvorum.node.proto.etcd.AuthenticateRequest;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.tenancy.AccountsRequest;
import io.kvorum.node.proto.tenancy.AccountsResponse;
import io.kvorum.node.proto.tenancy.TenancyGrpc;
import io.kvorum.operator.store.AdminClient;
import io.kvorum.operator.store.MemberEndpoint;
import io.kvorum.operator.store.StoreException;
import java.time.Instant;
import java.util.Optional;
import java.util.stream.Stream;

/// Reads the accounts of one store, and checks its passwords.
final class AccountCalls {
  /// Upstream etcd does not tell when a password was set. So each is tried this often, and less
  /// often if there are many.
  private static final long MIN_CHECK_SECONDS = 15;

  private static final long CHECK_SECONDS_PER_USER = 2;

  private final AdminClient stores;

  /// Upstream etcd's accounts, and its auth revision and cluster ID then.
  private AccountsResponse last = AccountsResponse.getDefaultInstance();

  private String lastVersion = "";

  AccountCalls(AdminClient stores) {
    this.stores = stores;
  }

  StoredAccounts read(MemberEndpoint member, boolean isEtcd, Instant now) {
    if (!isEtcd) {
      return StoredAccounts.of(
          stores.call(
              member, TenancyGrpc.getAccountsMethod(), AccountsRequest.getDefaultInstance()));
    }
    boolean enabled;
    String version = "";
    try {
      AuthStatusResponse status =
          stores.call(
              member, AuthGrpc.getAuthStatusMethod(), AuthStatusRequest.getDefaultInstance());
      enabled = status.getEnabled();
      version = status.getHeader().getClusterId() + "/" + status.getAuthRevision();
    } catch (StoreException e) {
      // etcd 3.4 lacks that call.
      if (e.type() != ErrorType.UNIMPLEMENTED) {
        throw e;
      }
      enabled = !refusal(member, "", "").equals(Optional.of(ErrorType.AUTH_NOT_ENABLED));
    }
    if (version.isEmpty() || !version.equals(lastVersion)) {
      last = list(member);
      lastVersion = version;
    }
    long period = Math.max(MIN_CHECK_SECONDS, CHECK_SECONDS_PER_USER * last.getUsersCount());
    long check = enabled ? now.getEpochSecond() / period : 0;
    AccountsResponse.Builder accounts = last.toBuilder().setEnabled(enabled).setDecided(true);
    accounts.getUsersBuilderList().forEach(user -> user.setPasswordRevision(check));
    return StoredAccounts.of(accounts.build());
  }

  private AccountsResponse list(MemberEndpoint member) {
    var accounts = AccountsResponse.newBuilder();
    for (String name :
        stores
            .call(member, AuthGrpc.getUserListMethod(), AuthUserListRequest.getDefaultInstance())
            .getUsersList()) {
      accounts
          .addUsersBuilder()
          .setName(name)
          .addAllRoles(
              stores
                  .call(
                      member,
                      AuthGrpc.getUserGetMethod(),
                      AuthUserGetRequest.newBuilder().setName(name).build())
                  .getRolesList());
    }
    for (String name :
        stores
            .call(member, AuthGrpc.getRoleListMethod(), AuthRoleListRequest.getDefaultInstance())
            .getRolesList()) {
      accounts
          .addRolesBuilder()
          .setName(name)
          .addAllPermissions(
              stores
                  .call(
                      member,
                      AuthGrpc.getRoleGetMethod(),
                      AuthRoleGetRequest.newBuilder().setRole(name).build())
                  .getPermList());
    }
    return accounts.build();
  }

  /// Whether the store accepts a password. It accepts none while authentication is disabled.
  boolean accepts(MemberEndpoint member, String name, String password) {
    return refusal(member, name, password).isEmpty();
  }

  private Optional<ErrorType> refusal(MemberEndpoint member, String name, String password) {
    try {
      var _ =
          stores.call(
              member,
              AuthGrpc.getAuthenticateMethod(),
              AuthenticateRequest.newBuilder().setName(name).setPassword(password).build());
      return Optional.empty();
    } catch (StoreException e) {
      if (e.type() != ErrorType.AUTH_NOT_ENABLED && e.type() != ErrorType.LOGIN_FAILED) {
        throw e;
      }
      return Optional.of(e.type());
    }
  }

  @SuppressWarnings("unchecked") // The method is chosen by the request's class.
  void perform(MemberEndpoint member, AccountRules.Change change) {
    MethodDescriptor<?, ?> method =
        Stream.of(
                AuthGrpc.getServiceDescriptor(),
                TenancyGrpc.getServiceDescriptor(),
                KVGrpc.getServiceDescriptor())
            .flatMap(service -> service.getMethods().stream())
            .filter(each ->
                ((MethodDescriptor.PrototypeMarshaller<?>) each.getRequestMarshaller())
                    .getMessageClass()
                    .isInstance(change.request()))
            .findFirst()
            .orElseThrow();
    var _ = stores.call(member, (MethodDescriptor<Message, ?>) method, change.request());
  }
}
