package io.kvorum.operator.users;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.proto.etcd.AuthGrpc;
import io.kvorum.node.proto.etcd.AuthRoleGetRequest;
import io.kvorum.node.proto.etcd.AuthRoleGetResponse;
import io.kvorum.node.proto.etcd.AuthRoleListRequest;
import io.kvorum.node.proto.etcd.AuthRoleListResponse;
import io.kvorum.node.proto.etcd.AuthStatusRequest;
import io.kvorum.node.proto.etcd.AuthStatusResponse;
import io.kvorum.node.proto.etcd.AuthUserListRequest;
import io.kvorum.node.proto.etcd.AuthUserListResponse;
import io.kvorum.operator.store.AdminClient;
import io.kvorum.operator.store.MemberEndpoint;
import io.kvorum.operator.store.SeenRevisions;
import io.kvorum.testkit.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

/// An imported user has no loop that would read its role from upstream etcd.
final class ImportedRolesTest {
  private static final String ROLE = "kvorum:user:a/app";

  @Test
  void permissionsOfAnImportedUser_areRead() throws IOException {
    Server etcd =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(new FakeEtcd())
            .build()
            .start();
    try {
      var stores = new AdminClient(new SeenRevisions(), () -> {});
      var calls = new AccountCalls(stores, System::nanoTime);
      var member = new MemberEndpoint("127.0.0.1", etcd.getPort(), "demo-1", null);
      // The first call of a JVM can take longer than its deadline.
      Await.until(
          "the member answers",
          Duration.ofMinutes(2),
          () ->
              stores
                      .call(
                          member,
                          AuthGrpc.getRoleListMethod(),
                          AuthRoleListRequest.getDefaultInstance())
                      .getRolesCount()
                  > 0);
      StoredAccounts store = calls.readEtcd(member, UserRules::isReserved, Instant.EPOCH);
      assertThat(store.role(ROLE).getPermissionsList()).hasSize(1);
      assertThat(store.role(Grant.IMPORTED_ROLE + ROLE).getPermissionsList()).hasSize(1);
    } finally {
      etcd.shutdownNow();
    }
  }

  private static final class FakeEtcd extends AuthGrpc.AuthImplBase {
    @Override
    public void authStatus(AuthStatusRequest request, StreamObserver<AuthStatusResponse> out) {
      answer(out, AuthStatusResponse.getDefaultInstance());
    }

    @Override
    public void userList(AuthUserListRequest request, StreamObserver<AuthUserListResponse> out) {
      answer(out, AuthUserListResponse.getDefaultInstance());
    }

    @Override
    public void roleList(AuthRoleListRequest request, StreamObserver<AuthRoleListResponse> out) {
      answer(
          out,
          AuthRoleListResponse.newBuilder()
              .addRoles(Grant.IMPORTED_ROLE + ROLE)
              .addRoles(ROLE)
              .build());
    }

    @Override
    public void roleGet(AuthRoleGetRequest request, StreamObserver<AuthRoleGetResponse> out) {
      var role = AuthRoleGetResponse.newBuilder();
      role.addPermBuilder();
      answer(out, role.build());
    }

    private static <T> void answer(StreamObserver<T> out, T response) {
      out.onNext(response);
      out.onCompleted();
    }
  }
}
