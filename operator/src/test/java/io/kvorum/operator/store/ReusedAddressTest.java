package io.kvorum.operator.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.proto.etcd.AuthGrpc;
import io.kvorum.node.proto.etcd.AuthenticateRequest;
import io.kvorum.node.proto.etcd.AuthenticateResponse;
import io.kvorum.node.proto.etcd.ClusterGrpc;
import io.kvorum.node.proto.etcd.Member;
import io.kvorum.node.proto.etcd.MemberAddRequest;
import io.kvorum.node.proto.etcd.MemberAddResponse;
import io.kvorum.node.proto.etcd.MemberListRequest;
import io.kvorum.node.proto.etcd.MemberListResponse;
import io.kvorum.node.proto.etcd.ResponseHeader;
import io.kvorum.node.proto.etcd.WatchGrpc;
import io.kvorum.node.proto.etcd.WatchRequest;
import io.kvorum.node.proto.etcd.WatchResponse;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Loopback;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Another server takes a member's address between two calls of the operator.
final class ReusedAddressTest {
  private static final int PORT = 2379;
  private static final Duration BOUND = Duration.ofMinutes(2);

  private final String address = Loopback.next(PORT);
  private final MemberEndpoint endpoint =
      new MemberEndpoint(address, PORT, "demo-1", null, "a", "1");
  private final List<Server> servers = new ArrayList<>();
  private final List<String> received = new CopyOnWriteArrayList<>();

  @AfterEach
  void stop() {
    servers.forEach(Server::shutdownNow);
  }

  /// A server without a host wants a login, as upstream etcd with authentication does.
  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "a member of another cluster, 11, 1, other-1, false",
    "another member of this cluster, 10, 2, demo-2, false",
    "a stranger that wants a password, 11, 1, , false",
    "the member on another cluster's volume, 11, 2, demo-1, true",
    "the member when it wants a password, 10, 1, , true"
  })
  void call_reachesOnlyThePodsOwnMember(
      String who, long cluster, long member, @Nullable String host, boolean isReached)
      throws Exception {
    try (var stores = new AdminClient(new SeenRevisions(), () -> {})) {
      stores.logInWith(() -> List.of(AuthenticateRequest.newBuilder().setName("root").build()));
      start(10, 1, "demo-1");
      Await.until("the member answers", BOUND, () -> addLearner(stores).isEmpty());
      servers.getFirst().shutdownNow().awaitTermination();
      received.clear();
      Loopback.awaitFree(address, PORT);
      start(cluster, member, host);

      Await.until(
          "the operator meets the new server",
          BOUND,
          () -> addLearner(stores).contains("a different member answers") || !received.isEmpty());

      assertThat(!received.isEmpty()).as("%s has got %s", who, received).isEqualTo(isReached);
    }
  }

  /// Returns the error; empty if there is none.
  private String addLearner(AdminClient stores) {
    Throwable failure = catchThrowable(() -> stores.addLearner(endpoint, "http://demo-4:2380"));
    return failure == null ? "" : failure.toString();
  }

  private void start(long cluster, long member, @Nullable String host) throws IOException {
    var header = ResponseHeader.newBuilder().setClusterId(cluster).setMemberId(member).build();
    servers.add(
        NettyServerBuilder.forAddress(new InetSocketAddress(address, PORT))
            .addService(new Members(header, host))
            .addService(new Watches(header))
            .addService(new Logins())
            .build()
            .start());
  }

  private final class Members extends ClusterGrpc.ClusterImplBase {
    private final ResponseHeader header;
    private final @Nullable String host;

    Members(ResponseHeader header, @Nullable String host) {
      this.header = header;
      this.host = host;
    }

    @Override
    public void memberList(MemberListRequest request, StreamObserver<MemberListResponse> client) {
      var own = Member.newBuilder().setID(header.getMemberId()).addClientURLs("http://" + host);
      answer(client, MemberListResponse.newBuilder().setHeader(header).addMembers(own).build());
    }

    @Override
    public void memberAdd(MemberAddRequest request, StreamObserver<MemberAddResponse> client) {
      received.add("MemberAdd");
      answer(client, MemberAddResponse.getDefaultInstance());
    }

    private <T> void answer(StreamObserver<T> client, T response) {
      if (host == null) {
        client.onError(
            Status.INVALID_ARGUMENT
                .withDescription("etcdserver: user name is empty")
                .asException());
      } else {
        client.onNext(response);
        client.onCompleted();
      }
    }
  }

  private final class Logins extends AuthGrpc.AuthImplBase {
    @Override
    public void authenticate(
        AuthenticateRequest request, StreamObserver<AuthenticateResponse> client) {
      received.add("the password");
      client.onError(Status.INVALID_ARGUMENT.asException());
    }
  }

  /// Rejects each watch.
  private static final class Watches extends WatchGrpc.WatchImplBase {
    private final ResponseHeader header;

    Watches(ResponseHeader header) {
      this.header = header;
    }

    @Override
    public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> client) {
      return new StreamObserver<>() {
        @Override
        public void onNext(WatchRequest request) {
          client.onNext(WatchResponse.newBuilder().setHeader(header).setCanceled(true).build());
        }

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onCompleted() {}
      };
    }
  }
}
