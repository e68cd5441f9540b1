package io.kvorum.operator.users;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.proto.etcd.AuthGrpc;
import io.kvorum.node.proto.etcd.AuthRoleDeleteRequest;
import io.kvorum.node.proto.etcd.AuthRoleDeleteResponse;
import io.kvorum.node.proto.etcd.AuthUserChangePasswordRequest;
import io.kvorum.node.proto.etcd.AuthUserChangePasswordResponse;
import io.kvorum.operator.store.AdminClient;
import io.kvorum.operator.store.MemberEndpoint;
import io.kvorum.operator.store.SeenRevisions;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/// Steps on a member that takes three seconds for each call.
final class AccountCallsTest {
  private final AtomicLong nanos = new AtomicLong();
  private final List<String> calls = new CopyOnWriteArrayList<>();

  @Test
  void step_getsBeyondASlowPassword_andThenYields() throws IOException {
    Server member =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(new SlowMember())
            .build()
            .start();
    var password = new AccountRules.Change(AuthUserChangePasswordRequest.getDefaultInstance());
    try (var stores = new AdminClient(new SeenRevisions(), () -> {})) {
      new AccountCalls(stores, nanos::get)
          .perform(
              new MemberEndpoint("127.0.0.1", member.getPort(), "demo-1", null),
              new AccountStep.Update(
                  List.of(password, AccountRules.deleteRole("a"), AccountRules.deleteRole("b")),
                  ""));
    } finally {
      member.shutdownNow();
    }

    assertThat(calls).containsExactly("password", "a");
  }

  private final class SlowMember extends AuthGrpc.AuthImplBase {
    @Override
    public void userChangePassword(
        AuthUserChangePasswordRequest request,
        StreamObserver<AuthUserChangePasswordResponse> caller) {
      answer("password", caller, AuthUserChangePasswordResponse.getDefaultInstance());
    }

    @Override
    public void roleDelete(
        AuthRoleDeleteRequest request, StreamObserver<AuthRoleDeleteResponse> caller) {
      answer(request.getRole(), caller, AuthRoleDeleteResponse.getDefaultInstance());
    }

    private <T> void answer(String call, StreamObserver<T> caller, T response) {
      calls.add(call);
      nanos.addAndGet(Duration.ofSeconds(3).toNanos());
      caller.onNext(response);
      caller.onCompleted();
    }
  }
}
