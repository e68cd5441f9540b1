package io.kvorum.operator.store;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerTransportFilter;
import io.grpc.Status;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.proto.etcd.AuthGrpc;
import io.kvorum.node.proto.etcd.AuthenticateRequest;
import io.kvorum.node.proto.etcd.AuthenticateResponse;
import io.kvorum.node.proto.etcd.ClusterGrpc;
import io.kvorum.node.proto.etcd.LeaseGrpc;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.MemberAddRequest;
import io.kvorum.node.proto.etcd.MemberAddResponse;
import io.kvorum.node.proto.etcd.ResponseHeader;
import io.kvorum.node.proto.etcd.StatusRequest;
import io.kvorum.node.proto.etcd.StatusResponse;
import io.kvorum.operator.store.AdminClient.StatusOutcome;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Certificates;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("kubernetes")
final class AdminClientIT {
  private final AtomicBoolean disconnected = new AtomicBoolean();

  private Server member() throws IOException {
    return member(null);
  }

  /// A member that leads, and rejects changes.
  private Server member(@Nullable SslContext tls) throws IOException {
    return NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
        .sslContext(tls)
        .addTransportFilter(
            new ServerTransportFilter() {
              @Override
              public void transportTerminated(Attributes transport) {
                disconnected.set(true);
              }
            })
        .addService(
            new MaintenanceGrpc.MaintenanceImplBase() {
              @Override
              public void status(StatusRequest request, StreamObserver<StatusResponse> answer) {
                answer.onNext(
                    StatusResponse.newBuilder()
                        .setHeader(ResponseHeader.newBuilder().setClusterId(10).setMemberId(11))
                        .setLeader(11)
                        .build());
                answer.onCompleted();
              }
            })
        .addService(
            new ClusterGrpc.ClusterImplBase() {
              @Override
              public void memberAdd(
                  MemberAddRequest request, StreamObserver<MemberAddResponse> answer) {
                answer.onError(
                    Status.UNAVAILABLE
                        .withDescription(
                            request.getPeerURLs(0).contains("secret")
                                ? "etcdserver: user name is empty"
                                : "etcdserver: unhealthy cluster")
                        .asRuntimeException());
              }
            })
        .build()
        .start();
  }

  private static MemberEndpoint at(int port) {
    return new MemberEndpoint("127.0.0.1", port, "demo-1", null);
  }

  /// On a busy machine a first call can take longer than its deadline.
  private static void connect(AdminClient stores, MemberEndpoint member) {
    Await.until(
        "an answer",
        Duration.ofMinutes(2),
        () -> stores.statuses(Map.of("a", member)).get("a") instanceof StatusOutcome.Replied);
  }

  @Test
  void oneMemberThatHangs_keepsNobodyFromAnswering() throws IOException {
    Server member = member();
    try (var stores = new AdminClient(new SeenRevisions(), () -> {});
        var hangs = new ServerSocket(0)) {
      connect(stores, at(member.getPort()));
      Map<String, StatusOutcome> outcomes =
          stores.statuses(Map.of("well", at(member.getPort()), "hangs", at(hangs.getLocalPort())));
      assertThat(outcomes.get("well"))
          .isInstanceOfSatisfying(
              StatusOutcome.Replied.class,
              replied -> assertThat(replied.reply().leader()).isEqualTo("b"));
      assertThat(outcomes.get("hangs")).isInstanceOf(StatusOutcome.Silent.class);
    } finally {
      member.shutdownNow();
    }
  }

  @Test
  void lossOfTheLeader_isToldEachTime() throws Exception {
    Server member =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(new LeaseGrpc.LeaseImplBase() {})
            .intercept(
                new ServerInterceptor() {
                  @Override
                  public <Q, R> ServerCall.Listener<Q> interceptCall(
                      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
                    if (headers.keys().contains("hasleader")) {
                      call.close(
                          Status.UNAVAILABLE.withDescription("etcdserver: no leader"),
                          new Metadata());
                    }
                    return new ServerCall.Listener<>() {};
                  }
                })
            .build()
            .start();
    try (var stores = new AdminClient(new SeenRevisions(), () -> {})) {
      var told = new AtomicBoolean();
      stores.onLeaderLoss(() -> told.set(true));
      for (int loss = 0; loss < 2; loss++) {
        stores.watchLeader(at(member.getPort()));
        Await.until("it is told", Duration.ofMinutes(2), () -> told.getAndSet(false));
      }
    } finally {
      member.shutdownNow();
    }
  }

  /// A restored etcd lets a call with a token of the former cluster wait until its deadline.
  @Test
  void token_thatNoMemberAnswers_isReplaced() throws IOException {
    var valid = new AtomicReference<>("before");
    Server member =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(new MaintenanceGrpc.MaintenanceImplBase() {})
            .addService(new AuthGrpc.AuthImplBase() {})
            .intercept(answeringOnly(valid))
            .build()
            .start();
    try (var stores = new AdminClient(new SeenRevisions(), () -> {})) {
      stores.logInWith(() -> List.of(AuthenticateRequest.newBuilder().setName("root").build()));
      Map<String, MemberEndpoint> only = Map.of("only", at(member.getPort()));
      connect(stores, at(member.getPort()));
      valid.set("after");

      assertThat(stores.statuses(only).get("only")).isInstanceOf(StatusOutcome.Silent.class);
      assertThat(stores.statuses(only).get("only")).isInstanceOf(StatusOutcome.Replied.class);
    } finally {
      member.shutdownNow();
    }
  }

  private static ServerInterceptor answeringOnly(AtomicReference<String> valid) {
    return new ServerInterceptor() {
      @Override
      public <Q, R> ServerCall.Listener<Q> interceptCall(
          ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        String token = headers.get(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER));
        boolean isLogin = "Authenticate".equals(call.getMethodDescriptor().getBareMethodName());
        if (isLogin || Objects.equals(token, valid.get())) {
          var body = AuthenticateResponse.newBuilder().setToken(isLogin ? valid.get() : "").build();
          call.sendHeaders(new Metadata());
          call.sendMessage(
              call.getMethodDescriptor().parseResponse(body.toByteString().newInput()));
          call.close(Status.OK, new Metadata());
        } else if (token == null) {
          call.close(
              Status.INVALID_ARGUMENT.withDescription("etcdserver: user name is empty"),
              new Metadata());
        }
        return new ServerCall.Listener<>() {};
      }
    };
  }

  /// A member that the operator did not create may advertise such a name.
  @Test
  void hostWithAnUnderscore_isLookedUp() {
    try (var stores = new AdminClient(new SeenRevisions(), () -> {})) {
      var endpoint = new MemberEndpoint("etcd_1.invalid", 2379, "etcd_1.invalid", null);
      assertThat(stores.statuses(Map.of("other", endpoint)).get("other"))
          .isInstanceOf(StatusOutcome.Silent.class);
    }
  }

  @Test
  void rejection_isToldInTheStoresWords() throws IOException {
    Server member = member();
    try (var stores = new AdminClient(new SeenRevisions(), () -> {})) {
      connect(stores, at(member.getPort()));
      assertThatThrownBy(() -> stores.addLearner(at(member.getPort()), "http://x:2380"))
          .isInstanceOf(StoreException.class)
          .hasMessageContaining("etcdserver: unhealthy cluster");
      assertThat(stores.takeAccessDenied()).isEmpty();
      assertThatThrownBy(() -> stores.addLearner(at(member.getPort()), "http://secret:2380"))
          .isInstanceOf(StoreException.class);
      assertThat(stores.takeAccessDenied()).get().asString().contains("user name is empty");
    } finally {
      member.shutdownNow();
    }
  }

  /// Tools write keys in three forms; cert-manager's own is the oldest.
  @Test
  void keysInEveryForm_openAMember(@TempDir Path directory) throws Exception {
    var certificates = new Certificates(directory);
    certificates.issue("sec1", "DNS:demo-1");
    certificates.issueRsa("pkcs1", "DNS:demo-1");
    certificates.issue("pkcs8", "DNS:demo-1");
    certificates.rewriteKey("pkcs8", "new");
    Files.move(directory.resolve("new.key"), directory.resolve("pkcs8.key"), REPLACE_EXISTING);
    MemberEndpoint.Certificates own = secret(directory, "sec1");
    Server member =
        member(
            GrpcSslContexts.configure(
                    SslContextBuilder.forServer(own.privateKey(), own.chain("tls.crt")))
                .trustManager(own.chain("ca.crt"))
                .clientAuth(ClientAuth.REQUIRE)
                .build());
    try (var stores = new AdminClient(new SeenRevisions(), () -> {})) {
      for (String form : List.of("sec1", "pkcs1", "pkcs8")) {
        var endpoint =
            new MemberEndpoint("127.0.0.1", member.getPort(), "demo-1", secret(directory, form));
        // A first handshake on a loaded machine may take longer than the operator waits at once.
        Await.until(
            "an answer to a key as " + form,
            Duration.ofMinutes(2),
            () ->
                stores.statuses(Map.of(form, endpoint)).get(form) instanceof StatusOutcome.Replied);
      }
    } finally {
      member.shutdownNow();
    }
  }

  private static MemberEndpoint.Certificates secret(Path directory, String name)
      throws IOException {
    return new MemberEndpoint.Certificates(
        "demo-client",
        Map.of(
            "ca.crt", Files.readString(directory.resolve("ca.crt")),
            "tls.crt", Files.readString(directory.resolve(name + ".crt")),
            "tls.key", Files.readString(directory.resolve(name + ".key"))));
  }

  @Test
  void secretWithoutItsAuthority_isNamed() {
    var tls =
        new MemberEndpoint.Certificates("demo-client", Map.of("tls.crt", "x", "tls.key", "x"));
    try (var stores = new AdminClient(new SeenRevisions(), () -> {})) {
      assertThat(
              stores.statuses(Map.of("demo-1", new MemberEndpoint("127.0.0.1", 1, "demo-1", tls))))
          .containsEntry(
              "demo-1",
              new StatusOutcome.Silent(
                  "TLS at 127.0.0.1:1: Secret demo-client cannot be used: it has no ca.crt"));
    }
  }

  @Test
  void close_endsTheConnections() throws IOException {
    Server member = member();
    try {
      try (var stores = new AdminClient(new SeenRevisions(), () -> {})) {
        connect(stores, at(member.getPort()));
        disconnected.set(false);
      }
      Await.until("the member sees it", Duration.ofMinutes(2), disconnected::get);
    } finally {
      member.shutdownNow();
    }
  }
}
