package io.kvorum.node.server.cluster.peer;

import static io.kvorum.node.server.cluster.peer.PeerFixture.PEER;
import static io.kvorum.node.server.cluster.peer.PeerFixture.key;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.proto.peer.Handshake;
import io.kvorum.node.proto.peer.MessageBatch;
import io.kvorum.node.proto.peer.PeerGrpc;
import io.kvorum.node.proto.peer.ReadTokenUsesRequest;
import io.kvorum.node.proto.peer.TokenUses;
import io.kvorum.node.server.cluster.peer.PeerHeaders.Rejection;
import io.kvorum.node.server.status.IncompatiblePeer;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Loopback;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/// What member 1 says of member 2 if the two cannot work together, and when it says nothing.
final class IncompatiblePeersTest {
  private static final int PORT = 2380;
  private static final Duration BOUND = Duration.ofMinutes(2);
  private static final Status UNREADABLE =
      Status.INVALID_ARGUMENT.withDescription("a peer message of an unknown type");

  private final PeerFixture member = new PeerFixture();
  private final String address = Loopback.next(PORT);
  private final String url = "http://" + address + ":" + PORT;
  private final List<Server> servers = new ArrayList<>();
  private final AtomicInteger streams = new AtomicInteger();

  /// The findings that member 1 has told member 2 in a header.
  private final List<String> told = new CopyOnWriteArrayList<>();

  private final List<String> errors = new CopyOnWriteArrayList<>();
  private final Logger log = (Logger) LoggerFactory.getLogger(PeerLink.class);
  private final AppenderBase<ILoggingEvent> appender =
      new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent line) {
          if (String.valueOf(line.getKeyValuePairs()).contains(url)) {
            errors.add(line.getFormattedMessage());
          }
        }
      };

  @BeforeEach
  void readLog() {
    appender.start();
    log.setLevel(Level.ERROR);
    log.addAppender(appender);
  }

  @AfterEach
  void close() {
    log.detachAppender(appender);
    log.setLevel(null);
    member.close();
    servers.forEach(Server::shutdownNow);
  }

  @Test
  void callerWithoutARequiredHeader_isNamedOnce_andToldWhy() throws IOException {
    member.link(url);
    Metadata headers = ReleasedWireTest.metadata("header");
    headers.discardAll(ReleasedWireTest.binaryKey("kvorum-lineage-bin"));

    member.call(headers, Status.OK);
    PeerFixture.Call again = member.call(headers, Status.OK);

    String cause = "member 2 does not send the header kvorum-lineage-bin, which member 1 requires";
    String sentence =
        "member 1 (version %s) cannot work with member 2 (version unknown, 0.1.0 or older): %s"
            .formatted(PeerHeaders.VERSION, cause);
    assertThat(errors).containsExactly(sentence);
    assertThat(String.valueOf(again.status)).contains(sentence, IncompatiblePeer.REMEDY);
    assertThat(PeerHeaders.readRejection(again.trailers)).isEqualTo(Rejection.PROTOCOL);
    assertThat(member.afterASecond()).containsExactly(new IncompatiblePeer(PEER, "unknown", cause));
  }

  @Test
  void finding_ends_whenThePeerIsQuiet_orHasAnotherVersion() throws IOException {
    member.link(url);
    member.call(ofOtherProtocol(), Status.OK);
    for (int second = 1; second < PeerCompatibility.LIFETIME_SECONDS; second++) {
      assertThat(member.afterASecond()).map(IncompatiblePeer::version).containsExactly("9.0.0");
    }
    assertThat(member.afterASecond()).isEmpty();

    member.call(ofOtherProtocol(), Status.OK);
    assertThat(member.afterASecond()).hasSize(1);
    member.call(ReleasedWireTest.metadata("header"), Status.OK);

    assertThat(member.afterASecond()).isEmpty();
    assertThat(errors).singleElement().asString().contains("member 2 uses peer protocol 99, but");
  }

  @Test
  void callThatIsMeantForAnother_isNoFinding() throws IOException {
    member.link(url);
    Metadata toCluster = ofOtherProtocol();
    toCluster.put(key("kvorum-cluster"), "c2");
    Metadata toMember = ofOtherProtocol();
    toMember.put(key("kvorum-to"), "3");

    assertThat(List.of(toCluster, toMember))
        .map(headers -> PeerHeaders.readRejection(member.call(headers, Status.OK).trailers))
        .containsExactly(Rejection.CLUSTER, Rejection.RECEIVER);
    assertThat(member.afterASecond()).isEmpty();
  }

  @Test
  void unreadableMessage_isAFinding_onlyFromAnotherVersion() throws IOException {
    member.link(url);
    Metadata ofSameVersion = ReleasedWireTest.metadata("header");
    ofSameVersion.put(key("kvorum-version"), PeerHeaders.VERSION);
    member.call(ofSameVersion, UNREADABLE);
    assertThat(errors).isEmpty();

    member.call(ReleasedWireTest.metadata("header"), UNREADABLE);

    assertThat(onlyError()).contains("member 2 sends a message that member 1 cannot read: a peer");
  }

  @Test
  void findingThatACallerTells_isLogged() throws IOException {
    member.link(url);
    Metadata headers = ReleasedWireTest.metadata("header");
    headers.merge(PeerHeaders.incompatibility("another snapshot format"));

    member.call(headers, Status.OK);

    assertThat(onlyError()).endsWith(": another snapshot format");
  }

  @Test
  void rejectionByThePeer_isNamedOnce() throws IOException {
    listen(stream -> {
      Metadata trailers = PeerHeaders.incompatibleCaller("a cause");
      trailers.put(key("kvorum-version"), "9.0.0");
      stream.onError(Status.FAILED_PRECONDITION.asException(trailers));
    });

    awaitSeveralAttempts();

    assertThat(onlyError()).endsWith("cannot work with member 2 (version 9.0.0): a cause");
  }

  /// 0.1.0 checks the protocol before the addressee, so this may be anybody.
  @Test
  void rejectionByAStranger_isNoFinding() throws IOException {
    listen(stream ->
        stream.onError(
            Status.FAILED_PRECONDITION.asException(PeerHeaders.rejection(Rejection.PROTOCOL))));

    awaitSeveralAttempts();

    assertThat(member.afterASecond()).isEmpty();
  }

  @Test
  void messageThatTheReleaseCannotRead_isAFinding() throws IOException {
    listen(stream -> {
      stream.onNext(Handshake.getDefaultInstance());
      stream.onError(UNREADABLE.asException());
    });

    member.call(ReleasedWireTest.metadata("header"), Status.OK);

    assertThat(onlyError()).contains("member 1 sends a message that member 2 cannot read: a peer");
  }

  @Test
  void methodThatThePeerLacks_isAFinding_ofWhichItIsTold() throws IOException {
    listen(stream -> stream.onNext(Handshake.getDefaultInstance()));
    member.call(ReleasedWireTest.metadata("header"), Status.OK);

    Await.until(
        "the peer is told",
        BOUND,
        () -> member.client.unixMillisOf(PEER).handle((_, _) -> !told.isEmpty()).get());

    String cause =
        "member 1 calls the method kvorum.peer.Peer/ReadClock, which member 2 does not know";
    assertThat(told.getFirst()).isEqualTo(cause);
    assertThat(onlyError()).endsWith(cause);
  }

  /// A load balancer may lead one connection to a stranger, and the next to the peer again.
  @Test
  void methodThatIsUnknown_isNoFinding_ifThePeerHasTheSameVersion() throws IOException {
    listen(stream -> stream.onNext(Handshake.getDefaultInstance()));
    Metadata ofSameVersion = ReleasedWireTest.metadata("header");
    ofSameVersion.put(key("kvorum-version"), PeerHeaders.VERSION);
    member.call(ofSameVersion, Status.OK);

    callUntilDoubtedTwice(() -> member.client.unixMillisOf(PEER));

    assertThat(member.afterASecond()).isEmpty();
  }

  @Test
  void callForWhichAProxyHasNoRoute_isNoFinding() throws IOException {
    listen(stream -> stream.onNext(Handshake.getDefaultInstance()));
    member.call(ReleasedWireTest.metadata("header"), Status.OK);

    callUntilDoubtedTwice(() -> member.client.tokenUses(PEER, 0));

    assertThat(member.afterASecond()).isEmpty();
  }

  /// Each doubt opens a spare stream, and the second begins only when the first is settled.
  private void callUntilDoubtedTwice(Supplier<CompletableFuture<?>> call) {
    Await.until(
        "the peer has accepted spare streams",
        BOUND,
        () -> call.get().handle((_, _) -> streams.get() > 4).get());
  }

  private static Metadata ofOtherProtocol() throws IOException {
    Metadata headers = ReleasedWireTest.metadata("header");
    headers.put(key("kvorum-protocol"), "99");
    headers.put(key("kvorum-version"), "9.0.0");
    return headers;
  }

  private String onlyError() {
    Await.until("the member logs an error", BOUND, () -> !errors.isEmpty());
    assertThat(errors).hasSize(1);
    return errors.getFirst();
  }

  private void awaitSeveralAttempts() {
    Await.until("both streams are tried again", BOUND, () -> streams.get() > 4);
  }

  /// Starts a peer that lacks `ReadClock`, and links the member to it. `ReadTokenUses` fails as at
  /// a proxy that has no route.
  private void listen(Consumer<StreamObserver<Handshake>> onStream) throws IOException {
    var peer =
        new PeerGrpc.PeerImplBase() {
          @Override
          public StreamObserver<MessageBatch> deliver(StreamObserver<Handshake> stream) {
            streams.incrementAndGet();
            onStream.accept(stream);
            return new IgnoredBatches();
          }

          @Override
          public void readTokenUses(ReadTokenUsesRequest request, StreamObserver<TokenUses> call) {
            call.onError(
                Status.UNIMPLEMENTED.withDescription("HTTP status code 404").asException());
          }
        };
    var service = ServerServiceDefinition.builder(PeerGrpc.SERVICE_NAME);
    peer.bindService().getMethods().stream()
        .filter(method -> !method.getMethodDescriptor().equals(PeerGrpc.getReadClockMethod()))
        .forEach(service::addMethod);
    var listener =
        new ServerInterceptor() {
          @Override
          public <Q, S> ServerCall.Listener<Q> interceptCall(
              ServerCall<Q, S> call, Metadata headers, ServerCallHandler<Q, S> next) {
            PeerHeaders.readIncompatibility(headers).ifPresent(told::add);
            return next.startCall(call, headers);
          }
        };
    servers.add(
        NettyServerBuilder.forAddress(new InetSocketAddress(address, PORT))
            .addService(service.build())
            .intercept(listener)
            .build()
            .start());
    member.link(url);
  }
}
