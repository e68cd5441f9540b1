package io.kvorum.node.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.proto.etcd.AuthGrpc;
import io.kvorum.node.proto.etcd.AuthUserListRequest;
import io.kvorum.node.proto.etcd.AuthUserListResponse;
import io.kvorum.node.proto.etcd.AuthenticateRequest;
import io.kvorum.node.proto.etcd.AuthenticateResponse;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Loopback;
import io.netty.channel.ConnectTimeoutException;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// The client against a server that gives scripted answers.
final class EndpointClientTest {

  private static final Duration BOUND = Duration.ofMinutes(1);
  private static final ChannelFactory CHANNELS =
      new ChannelFactory("test-io", ChannelFactory.Timeouts.DEFAULT);
  private static final Status NO_LEADER =
      Status.UNAVAILABLE.withDescription("etcdserver: no leader");
  private static final Status STALE =
      Status.UNAUTHENTICATED.withDescription("etcdserver: invalid auth token");

  private final Queue<Status> answers = new ConcurrentLinkedQueue<>();
  private final Queue<String> calls = new ConcurrentLinkedQueue<>();
  private final Server server;
  private final ClientEndpoint endpoint;

  EndpointClientTest() throws IOException {
    var service =
        new AuthGrpc.AuthImplBase() {
          @Override
          public void authenticate(
              AuthenticateRequest request, StreamObserver<AuthenticateResponse> caller) {
            answer("login", caller, AuthenticateResponse.newBuilder().setToken("t").build());
          }

          @Override
          public void userList(
              AuthUserListRequest request, StreamObserver<AuthUserListResponse> caller) {
            answer("call", caller, AuthUserListResponse.getDefaultInstance());
          }
        };
    InetAddress host = InetAddress.getLoopbackAddress();
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress(host, 0))
            .addService(service)
            .build()
            .start();
    endpoint = new ClientEndpoint(host.getHostAddress(), server.getPort());
  }

  @AfterEach
  void stop() throws InterruptedException {
    server.shutdownNow().awaitTermination();
  }

  @Test
  void authEnabledLater_logsInAgain() throws CallFailure {
    answers.add(
        Status.FAILED_PRECONDITION.withDescription("etcdserver: authentication is not enabled"));
    try (EndpointClient client = client(null)) {
      call(client);
      answers.add(Status.INVALID_ARGUMENT.withDescription("etcdserver: user name is empty"));
      call(client);
    }
    assertThat(calls).containsExactly("login", "call", "call", "login", "call");
  }

  @Test
  void staleToken_isRenewedOnce() {
    answers.addAll(List.of(Status.OK, STALE, Status.OK, STALE));
    assertThat(failure(null).type()).isEqualTo(ErrorType.STALE_TOKEN);
    assertThat(calls).containsExactly("login", "call", "login", "call");
  }

  @Test
  void unavailable_isNotRetried() {
    answers.addAll(List.of(Status.OK, NO_LEADER));
    assertThat(failure(null))
        .returns(ErrorType.UNAVAILABLE, CallFailure::type)
        .returns("source", CallFailure::side)
        .returns(true, CallFailure::wasSent);
    assertThat(calls).containsExactly("login", "call");
  }

  @Test
  void failedLogin_sendsNoRequest() {
    answers.add(NO_LEADER);
    assertThat(failure(null).wasSent()).isFalse();
    assertThat(calls).containsExactly("login");
  }

  @Test
  void closedPort_isNotListening() throws InterruptedException {
    closePort();
    assertThat(failure(null).type()).isEqualTo(ErrorType.NOT_LISTENING);
  }

  /// By itself, gRPC stays in the failed state until one of its attempts succeeds.
  @Test
  void callAfterAFailedConnection_dialsAgain() throws InterruptedException {
    closePort();
    ManagedChannel channel = CHANNELS.connect(endpoint, null, "");
    try (var client = new EndpointClient("source", endpoint, () -> channel)) {
      assertThrows(CallFailure.class, () -> call(client));
      Await.until(
          "the channel has failed",
          BOUND,
          () -> channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE);
      var forgotten = new CountDownLatch(1);
      channel.notifyWhenStateChanged(ConnectivityState.TRANSIENT_FAILURE, forgotten::countDown);

      assertThrows(CallFailure.class, () -> call(client));

      assertThat(forgotten.await(BOUND.toSeconds(), TimeUnit.SECONDS)).isTrue();
    }
  }

  @Test
  void connectionThatTimesOut_provesNoAbsence() {
    for (var cause :
        List.of(new ConnectTimeoutException(), new ConnectException("Connection timed out"))) {
      assertThat(ErrorType.of(Status.UNAVAILABLE.withCause(cause)))
          .isEqualTo(ErrorType.UNAVAILABLE);
    }
  }

  @Test
  void tlsToPlaintext_failsTheHandshake() throws IOException, GeneralSecurityException {
    var tls = new ClientTls(ClientTls.Verification.NONE, List.of(), List.of(), null);
    assertThat(failure(tls.context(SslProvider.JDK)).type()).isEqualTo(ErrorType.TLS_FAILED);
  }

  private void closePort() throws InterruptedException {
    stop();
    Loopback.awaitFree(endpoint.host(), endpoint.port());
  }

  private CallFailure failure(@Nullable SslContext tls) {
    try (EndpointClient client = client(tls)) {
      return assertThrows(CallFailure.class, () -> call(client));
    }
  }

  private EndpointClient client(@Nullable SslContext tls) {
    return new EndpointClient("source", endpoint, () -> CHANNELS.connect(endpoint, tls, ""))
        .as(new Login("root", "secret"));
  }

  private static void call(EndpointClient client) throws CallFailure {
    var _ =
        client.call(AuthGrpc.getUserListMethod(), AuthUserListRequest.getDefaultInstance(), BOUND);
  }

  private <R> void answer(String name, StreamObserver<R> caller, R response) {
    calls.add(name);
    Status status = answers.poll();
    if (status == null || status.isOk()) {
      caller.onNext(response);
      caller.onCompleted();
    } else {
      caller.onError(status.asRuntimeException());
    }
  }
}
