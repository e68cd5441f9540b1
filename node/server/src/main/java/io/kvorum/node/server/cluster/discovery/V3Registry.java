package io.kvorum.node.server.cluster.discovery;

import static io.kvorum.node.config.StartFailure.configuration;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NegotiationType;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.config.DiscoveryConfig;
import io.kvorum.node.config.Url;
import io.kvorum.node.net.dns.Hosts;
import io.kvorum.node.proto.etcd.AuthGrpc;
import io.kvorum.node.proto.etcd.AuthenticateRequest;
import io.kvorum.node.proto.etcd.Compare;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.RangeResponse;
import io.kvorum.node.proto.etcd.RequestOp;
import io.kvorum.node.proto.etcd.TxnRequest;
import io.kvorum.node.proto.etcd.WatchCreateRequest;
import io.kvorum.node.proto.etcd.WatchGrpc;
import io.kvorum.node.proto.etcd.WatchRequest;
import io.kvorum.node.proto.etcd.WatchResponse;
import io.kvorum.node.proto.mvcc.KeyValue;
import io.kvorum.node.transport.tls.ClientTls;
import io.netty.channel.ChannelOption;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// Discovery through v3 API keys in a running cluster, in etcd's layout:
///
/// ```
/// /_etcd/registry/<token>/_config/size          size of the initial cluster
/// /_etcd/registry/<token>/members/<member id>   name=peerURL,name=peerURL of a candidate
/// ```
///
/// Each request tries the endpoints in turn, starting with the one that answered last.
final class V3Registry implements DiscoveryBackend {

  /// How long to wait before listing the members again. A watch on a partitioned member gets no
  /// events.
  private static final Duration WAIT = Duration.ofSeconds(60);

  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  private static final Set<Status.Code> PERMANENT_ERRORS =
      EnumSet.of(
          Status.Code.PERMISSION_DENIED,
          Status.Code.UNAUTHENTICATED,
          Status.Code.INVALID_ARGUMENT,
          Status.Code.UNIMPLEMENTED);

  private final DiscoveryConfig.Registry place;
  private final String prefix;
  private final List<ManagedChannel> channels;
  private int current;

  V3Registry(DiscoveryConfig.Registry place) {
    this.place = place;
    this.prefix = prefix(place.token());
    Optional<SslContext> tls =
        place.endpoints().stream().anyMatch(Url::secure)
            ? Optional.of(ClientTls.of("--discovery-", place.tls()))
            : Optional.empty();
    this.channels = place.endpoints().stream().map(url -> channel(url, tls)).toList();
  }

  /// Returns the prefix of all keys of a token.
  static String prefix(String token) {
    return "/_etcd/registry/" + token;
  }

  private ManagedChannel channel(Url url, Optional<SslContext> tls) {
    DiscoveryConfig.Timeouts timeouts = place.timeouts();
    NettyChannelBuilder builder =
        NettyChannelBuilder.forTarget(Hosts.target(url.host(), url.port()))
            .withOption(
                ChannelOption.CONNECT_TIMEOUT_MILLIS,
                Math.clamp(timeouts.dial().toMillis(), 1, Integer.MAX_VALUE))
            .disableRetry();
    if (!timeouts.keepAliveTime().isZero()) {
      builder
          .keepAliveTime(timeouts.keepAliveTime().toNanos(), TimeUnit.NANOSECONDS)
          .keepAliveTimeout(timeouts.keepAliveTimeout().toNanos(), TimeUnit.NANOSECONDS);
    }
    if (url.secure() && tls.isPresent()) {
      builder.negotiationType(NegotiationType.TLS).sslContext(tls.get());
    } else {
      builder.negotiationType(NegotiationType.PLAINTEXT);
    }
    return builder.build();
  }

  @Override
  public int size() throws IOException {
    String key = prefix + "/_config/size";
    List<KeyValue> found =
        ask(channel -> kv(channel).range(RangeRequest.newBuilder().setKey(utf8(key)).build()))
            .getKvsList();
    if (found.isEmpty()) {
      throw configuration(
          "discovery: size key not found: there is no "
              + key
              + ": create the token first, for example with etcdctl put "
              + key
              + " 3");
    }
    String text = found.getFirst().getValue().toStringUtf8();
    try {
      int size = Integer.parseInt(text);
      if (size > 0) {
        return size;
      }
    } catch (NumberFormatException _) {
      // Reported below.
    }
    throw configuration(
        "discovery: size key is bad: "
            + key
            + " holds \""
            + text
            + "\", which is not a positive number");
  }

  @Override
  public Listing list() throws IOException {
    RangeResponse response =
        ask(channel ->
            kv(channel)
                .range(
                    RangeRequest.newBuilder()
                        .setKey(utf8(members()))
                        .setRangeEnd(utf8(membersEnd()))
                        .setSortTarget(RangeRequest.SortTarget.CREATE)
                        .setSortOrder(RangeRequest.SortOrder.ASCEND)
                        .build()));
    var registered = new ArrayList<Registered>();
    for (KeyValue pair : response.getKvsList()) {
      String value = pair.getValue().toStringUtf8().strip();
      // Skip values that do not name a member, as etcd does.
      if (value.indexOf('=') >= 0) {
        String id = pair.getKey().toStringUtf8().substring(members().length());
        registered.add(new Registered(id, value, pair.getCreateRevision()));
      }
    }
    return new Listing(registered, response.getHeader().getRevision());
  }

  @Override
  public boolean register(String id, String value) throws IOException {
    ByteString key = utf8(members() + id);
    var request =
        TxnRequest.newBuilder()
            .addCompare(
                Compare.newBuilder()
                    .setKey(key)
                    .setTarget(Compare.CompareTarget.CREATE)
                    .setResult(Compare.CompareResult.EQUAL)
                    .setCreateRevision(0))
            .addSuccess(
                RequestOp.newBuilder()
                    .setRequestPut(PutRequest.newBuilder().setKey(key).setValue(utf8(value))))
            .build();
    return ask(channel -> kv(channel).txn(request)).getSucceeded();
  }

  @Override
  public boolean awaitChange(long index) throws IOException, InterruptedException {
    var change = new FirstChange();
    StreamObserver<WatchRequest> watch = ask(channel -> WatchGrpc.newStub(channel).watch(change));
    try {
      watch.onNext(watchFrom(index));
      change.firstResponse.get(WAIT.toMillis(), TimeUnit.MILLISECONDS);
      return true;
    } catch (TimeoutException _) {
      return false;
    } catch (ExecutionException e) {
      Status status = Status.fromThrowable(e.getCause());
      requireRetryable(status);
      nextEndpoint();
      throw new IOException("the watch ended: " + status, e);
    } finally {
      watch.onError(Status.CANCELLED.asRuntimeException());
    }
  }

  private WatchRequest watchFrom(long revision) {
    return WatchRequest.newBuilder()
        .setCreateRequest(
            WatchCreateRequest.newBuilder()
                .setKey(utf8(members()))
                .setRangeEnd(utf8(membersEnd()))
                .setStartRevision(revision))
        .build();
  }

  /// Completes on the first change of the members, or when the watch ends and may have missed one.
  private static final class FirstChange implements StreamObserver<WatchResponse> {

    private final CompletableFuture<WatchResponse> firstResponse = new CompletableFuture<>();

    @Override
    public void onNext(WatchResponse response) {
      if (response.getEventsCount() > 0 || response.getCanceled()) {
        firstResponse.complete(response);
      }
    }

    @Override
    public void onError(Throwable failure) {
      firstResponse.completeExceptionally(failure);
    }

    @Override
    public void onCompleted() {
      firstResponse.complete(WatchResponse.getDefaultInstance());
    }
  }

  /// One request to one endpoint.
  private interface Question<T> {
    T ask(Channel channel);
  }

  /// Asks the endpoints in turn until one answers.
  private <T> T ask(Question<T> question) throws IOException {
    var failures = new ArrayList<String>();
    for (int i = 0; i < channels.size(); i++) {
      ManagedChannel channel = channels.get(current);
      channel.resetConnectBackoff();
      try {
        return question.ask(authenticated(channel));
      } catch (StatusRuntimeException failed) {
        failures.add(place.endpoints().get(current) + ": " + failed.getStatus());
        requireRetryable(failed.getStatus());
        nextEndpoint();
      }
    }
    throw new IOException(String.join("; ", failures));
  }

  private void nextEndpoint() {
    current = (current + 1) % channels.size();
  }

  /// Fails on errors that a retry cannot fix.
  private void requireRetryable(Status status) {
    if (PERMANENT_ERRORS.contains(status.getCode())) {
      throw configuration(
          "discovery: "
              + place.endpoints().get(current)
              + " refuses to serve "
              + prefix
              + ": "
              + status.getDescription()
              + ": check --discovery-endpoints, --discovery-user and --discovery-password");
    }
  }

  /// Returns the channel with the user's token. Requests are rare, so each gets a new token.
  private Channel authenticated(ManagedChannel channel) {
    DiscoveryConfig.Credentials who = place.credentials();
    if (who.user().isEmpty()) {
      return channel;
    }
    var request =
        AuthenticateRequest.newBuilder().setName(who.user()).setPassword(who.password()).build();
    String token;
    try {
      token =
          AuthGrpc.newBlockingStub(channel)
              .withDeadlineAfter(place.timeouts().request())
              .authenticate(request)
              .getToken();
    } catch (StatusRuntimeException failed) {
      if (String.valueOf(failed.getStatus().getDescription())
          .contains("authentication is not enabled")) {
        return channel;
      }
      throw failed;
    }
    var headers = new Metadata();
    headers.put(TOKEN, token);
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private KVGrpc.KVBlockingStub kv(Channel channel) {
    return KVGrpc.newBlockingStub(channel).withDeadlineAfter(place.timeouts().request());
  }

  private String members() {
    return prefix + "/members/";
  }

  /// The exclusive end of the members' key range.
  private String membersEnd() {
    return prefix + "/members0";
  }

  private static ByteString utf8(String text) {
    return ByteString.copyFromUtf8(text);
  }

  @Override
  public void close() {
    channels.forEach(ManagedChannel::shutdownNow);
  }
}
