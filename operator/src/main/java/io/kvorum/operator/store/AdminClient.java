package io.kvorum.operator.store;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.kvorum.node.client.ChannelFactory;
import io.kvorum.node.client.ClientEndpoint;
import io.kvorum.node.client.ClientTls;
import io.kvorum.node.client.ErrorType;
import io.kvorum.node.client.Login;
import io.kvorum.node.client.cluster.ReportedIncompatibility;
import io.kvorum.node.proto.etcd.AlarmMember;
import io.kvorum.node.proto.etcd.AlarmRequest;
import io.kvorum.node.proto.etcd.AlarmType;
import io.kvorum.node.proto.etcd.AuthGrpc;
import io.kvorum.node.proto.etcd.AuthRoleListRequest;
import io.kvorum.node.proto.etcd.AuthenticateRequest;
import io.kvorum.node.proto.etcd.ClusterGrpc;
import io.kvorum.node.proto.etcd.CompactionRequest;
import io.kvorum.node.proto.etcd.DefragmentRequest;
import io.kvorum.node.proto.etcd.HashKVRequest;
import io.kvorum.node.proto.etcd.HashKVResponse;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.LeaseGrpc;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.Member;
import io.kvorum.node.proto.etcd.MemberAddRequest;
import io.kvorum.node.proto.etcd.MemberListRequest;
import io.kvorum.node.proto.etcd.MemberPromoteRequest;
import io.kvorum.node.proto.etcd.MemberRemoveRequest;
import io.kvorum.node.proto.etcd.MemberUpdateRequest;
import io.kvorum.node.proto.etcd.MoveLeaderRequest;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.StatusRequest;
import io.kvorum.node.proto.etcd.StatusResponse;
import io.kvorum.operator.model.MemberHealth;
import io.kvorum.operator.model.SpaceUsage;
import io.kvorum.operator.model.StoreAlarm;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Calls the etcd API of one cluster's members, each unary call with a deadline.
///
/// It keeps one connection per member. A connection that fails is closed, so that the next call
/// reconnects without inheriting a backoff. No call reaches a server that is not the endpoint's
/// member, so a stranger on its address counts as silence.
public final class AdminClient implements AutoCloseable {

  /// Long enough for a busy member, and short enough not to hold up a reconciliation.
  private static final long DEADLINE_MILLIS = 2_000;

  /// A leadership transfer waits for the new leader, and a removal for the member's clients.
  private static final long HAND_OVER_MILLIS = 5_000;

  /// These calls hash a password. A new member needs half a second of CPU time for that, and may
  /// have a tenth of a CPU.
  private static final Set<String> PASSWORD_METHODS =
      Set.of("Authenticate", "UserAdd", "UserChangePassword");

  private static final long PASSWORD_MILLIS = 20_000;

  /// A longer compaction or defragmentation goes on, but the operator no longer waits for it.
  private static final long LONG_CALL_MILLIS = 30_000;

  /// A hash reports no progress, so it gets the time to read the store at 5 MB a second.
  private static final long HASHED_BYTES_PER_MILLI = 5_000;

  /// Detects dead connections. Servers reject pings that are less than 5 s apart.
  private static final Duration KEEP_ALIVE = Duration.ofSeconds(10);

  /// A Kvorum member answers this header with its product version in a trailer. The Status response
  /// holds the etcd API version instead.
  private static final Metadata.Key<String> PRODUCT_VERSION = key("kvorum-version");

  private static final Metadata.Key<String> FEATURE_LEVEL = key("kvorum-feature-level");

  private static final Metadata.Key<String> THROTTLING = key("kvorum-throttling-millicores");
  private static final Metadata.Key<String> DEGRADATION = key("kvorum-degradation");
  private static final Metadata.Key<String> CLOSED = key("kvorum-closed");
  private static final Metadata.Key<String> SNAPSHOT = key("kvorum-snapshot");
  private static final Metadata.Key<String> STATE_ID = key("kvorum-state-id");
  private static final Metadata.Key<String> BY_MAJORITY = key("kvorum-corrupt-by-majority");
  private static final Metadata.Key<String> QUORUM_CONFIRMED = key("kvorum-quorum");
  private static final Metadata.Key<String> REQUIRES_LEADER = key("hasleader");
  private static final Metadata.Key<String> LIVE_BYTES = key("kvorum-live-bytes");
  private static final Metadata.Key<String> DISK_FREE_BYTES = key("kvorum-disk-free-bytes");
  private static final Metadata.Key<String> DISK_TOTAL_BYTES = key("kvorum-disk-total-bytes");

  /// The errors with which etcd's API rejects a caller that is not root.
  private static final Set<ErrorType> NOT_ROOT =
      Set.of(ErrorType.NO_USER, ErrorType.PERMISSION_DENIED);

  /// A password that is rejected is tried again after this time, because each try costs a member
  /// much.
  private static final long LOGIN_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(5);

  /// One thread serves all clusters.
  private static final ChannelFactory FACTORY =
      new ChannelFactory("members", ChannelFactory.Timeouts.pingingEvery(KEEP_ALIVE));

  /// The connections with the same certificates share a context, as long as one of them is open.
  private static final Cache<MemberEndpoint.Certificates, SslContext> CONTEXTS =
      CacheBuilder.newBuilder().weakValues().build();

  private final Map<MemberEndpoint, ManagedChannel> channels = new ConcurrentHashMap<>();

  private final Set<MemberEndpoint> watched = ConcurrentHashMap.newKeySet();
  private final SeenRevisions revisions;
  private final Runnable guard;
  private final SpaceHistory memory =
      new SpaceHistory(() -> Instant.EPOCH.plusNanos(System.nanoTime()));
  private volatile @Nullable String accessDenied;
  private Supplier<List<AuthenticateRequest>> logins = List::of;
  private volatile Runnable leaderLost = () -> {};
  private volatile Login login = Login.NONE;
  private long nextLoginNanos = System.nanoTime();
  private volatile boolean isClosed;

  /// Since when each thread has been waiting for members, by `System.nanoTime`.
  private final Map<Thread, Long> askedNanos = new ConcurrentHashMap<>();

  /// The result of a Status call: a reply, or the reason why there is none.
  public sealed interface StatusOutcome {
    record Replied(StatusReply reply) implements StatusOutcome {}

    record Silent(String why) implements StatusOutcome {}
  }

  /// `revisions` receives the revisions in the replies to [#statuses]. `guard` runs before every
  /// other call, and throws if the operator may not write.
  public AdminClient(SeenRevisions revisions, Runnable guard) {
    this.guard = guard;
    this.revisions = revisions;
  }

  /// Loads what a first call needs. A channel connects only for a call, so this one never does.
  public static void warmUp(MemberEndpoint.Certificates tls) {
    dial(new MemberEndpoint("127.0.0.1", 1, "sample.invalid", tls)).shutdownNow();
    var _ = reply(StatusResponse.getDefaultInstance(), new Metadata());
    var _ = MaintenanceGrpc.getServiceDescriptor();
    var _ = ClusterGrpc.getServiceDescriptor();
    var _ = KVGrpc.getServiceDescriptor();
  }

  /// Sets the passwords to try, in order, when a client port rejects a call.
  public void logInWith(Supplier<List<AuthenticateRequest>> passwords) {
    logins = passwords;
  }

  /// Forgets the token. It holds a Raft index, and a restored etcd blocks each call with that token
  /// until its new log is as long.
  public void logOut() {
    login = Login.NONE;
  }

  public SpaceHistory memory() {
    return memory;
  }

  /// The store's message, if it has rejected the operator as not root since the last call of this.
  public Optional<String> takeAccessDenied() {
    Optional<String> message = Optional.ofNullable(accessDenied);
    accessDenied = null;
    return message;
  }

  /// Calls all members in parallel, so it takes no longer than the slowest call.
  public Map<String, StatusOutcome> statuses(Map<String, MemberEndpoint> endpoints) {
    Map<String, StatusOutcome> outcomes = statusesOfSome(endpoints);
    if (outcomes.values().stream().allMatch(StatusOutcome.Silent.class::isInstance)) {
      logOut();
    }
    return outcomes;
  }

  /// The same for a part of the members, whose silence says nothing about the store.
  public Map<String, StatusOutcome> statusesOfSome(Map<String, MemberEndpoint> endpoints) {
    var calls = new LinkedHashMap<String, ListenableFuture<StatusReply>>();
    var outcomes = new LinkedHashMap<String, StatusOutcome>();
    endpoints.forEach((name, endpoint) -> {
      try {
        calls.put(name, askStatus(endpoint));
      } catch (StoreException e) {
        outcomes.put(name, new StatusOutcome.Silent(String.valueOf(e.getMessage())));
      }
    });
    askedNanos.put(Thread.currentThread(), System.nanoTime());
    try {
      calls.forEach((name, call) ->
          outcomes.put(name, await(endpoints.getOrDefault(name, NOWHERE), call, true)));
    } finally {
      askedNanos.remove(Thread.currentThread());
    }
    return outcomes;
  }

  /// How long a thread has been waiting for members; zero if it is not. Any thread may ask.
  public Duration silence(Thread caller) {
    Long asked = askedNanos.get(caller);
    return asked == null ? Duration.ZERO : Duration.ofNanos(System.nanoTime() - asked);
  }

  private static final MemberEndpoint NOWHERE = new MemberEndpoint("", 0, "", null);

  private ListenableFuture<StatusReply> askStatus(MemberEndpoint endpoint) {
    var asked = new Metadata();
    asked.put(PRODUCT_VERSION, "?");
    var trailers = new AtomicReference<Metadata>();
    ListenableFuture<StatusResponse> answer =
        MaintenanceGrpc.newFutureStub(channel(endpoint))
            .withInterceptors(
                MetadataUtils.newAttachHeadersInterceptor(asked),
                MetadataUtils.newCaptureMetadataInterceptor(new AtomicReference<>(), trailers))
            .withDeadlineAfter(DEADLINE_MILLIS, TimeUnit.MILLISECONDS)
            .status(StatusRequest.getDefaultInstance());
    return Futures.transform(
        answer,
        response -> {
          StatusReply reply = reply(response, Objects.requireNonNull(trailers.get()));
          revisions.note(endpoint.host(), reply.clusterId(), response.getHeader().getRevision());
          return reply;
        },
        Runnable::run);
  }

  private StatusOutcome await(
      MemberEndpoint endpoint, ListenableFuture<StatusReply> call, boolean mayLogIn) {
    try {
      return new StatusOutcome.Replied(call.get(2 * DEADLINE_MILLIS, TimeUnit.MILLISECONDS));
    } catch (ExecutionException e) {
      Status status = Status.fromThrowable(e);
      if (mayLogIn && maybeLogIn(endpoint, status)) {
        return await(endpoint, askStatus(endpoint), false);
      }
      noteFailure(endpoint, status);
      return new StatusOutcome.Silent(why(status));
    } catch (TimeoutException e) {
      return new StatusOutcome.Silent("request timed out");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return new StatusOutcome.Silent("interrupted");
    }
  }

  private static StatusReply reply(StatusResponse response, Metadata trailers) {
    return new StatusReply(
        hex(response.getHeader().getClusterId()),
        hex(response.getHeader().getMemberId()),
        response.getLeader() == 0 ? "" : hex(response.getLeader()),
        response.getIsLearner(),
        Objects.requireNonNullElse(trailers.get(PRODUCT_VERSION), response.getVersion()),
        (int) longTrailer(trailers, FEATURE_LEVEL, 0),
        (int) longTrailer(trailers, THROTTLING, 0),
        new SpaceUsage(
            response.getDbSize(),
            longTrailer(trailers, LIVE_BYTES, response.getDbSizeInUse()),
            longTrailer(trailers, DISK_FREE_BYTES, 0),
            longTrailer(trailers, DISK_TOTAL_BYTES, 0)),
        response.getErrorsList().stream()
            .flatMap(error -> alarm(error, trailers).stream())
            .toList(),
        response.getHeader().getRevision(),
        Objects.requireNonNullElse(trailers.get(STATE_ID), ""),
        new MemberHealth.Hash.Unknown(),
        Objects.requireNonNullElse(trailers.get(DEGRADATION), ""),
        trailers.containsKey(CLOSED),
        snapshotPercents(trailers),
        ReportedIncompatibility.of(trailers).stream()
            .map(each ->
                new MemberHealth.IncompatiblePeer(each.peerId(), each.peerVersion(), each.cause()))
            .toList());
  }

  /// Each trailer has a member's ID, its bytes so far, and the total.
  private static Map<String, Integer> snapshotPercents(Metadata trailers) {
    var percents = new LinkedHashMap<String, Integer>();
    for (String text : Objects.requireNonNullElse(trailers.getAll(SNAPSHOT), List.<String>of())) {
      if (text.matches("[0-9a-f]+ [0-9]{1,15} [1-9][0-9]{0,14}")) {
        String[] words = text.split(" ", -1);
        percents.put(
            words[0],
            Math.clamp(100 * Long.parseLong(words[1]) / Long.parseLong(words[2]), 0, 100));
      }
    }
    return percents;
  }

  /// Status gives each alarm in protobuf's text format.
  private static Optional<StoreAlarm> alarm(String error, Metadata trailers) {
    try {
      AlarmMember alarm = TextFormat.parse(error, AlarmMember.class);
      return Stream.of(StoreAlarm.Type.values())
          .filter(type -> type.name().equals(alarm.getAlarm().name()))
          .findFirst()
          .map(type ->
              new StoreAlarm(
                  type,
                  hex(alarm.getMemberID()),
                  type == StoreAlarm.Type.CORRUPT && trailers.containsKey(BY_MAJORITY)));
    } catch (TextFormat.ParseException _) {
      return Optional.empty();
    }
  }

  private static Metadata.Key<String> key(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }

  private static long longTrailer(Metadata trailers, Metadata.Key<String> key, long otherwise) {
    String text = trailers.get(key);
    return text != null && text.matches("[0-9]{1,18}") ? Long.parseLong(text) : otherwise;
  }

  /// The current member list. etcd before 3.5 serves it from local state, so a linearizable read on
  /// the same member comes first to bring that state up to date.
  public List<MemberReply> members(MemberEndpoint endpoint) {
    read(endpoint);
    var request = MemberListRequest.newBuilder().setLinearizable(true).build();
    return call(
        endpoint,
        "MemberList",
        channel ->
            cluster(channel).memberList(request).getMembersList().stream()
                .map(AdminClient::listed)
                .toList());
  }

  /// A linearizable read. It fails unless the member is serving.
  public void read(MemberEndpoint endpoint) {
    call(
        endpoint,
        "linearizable read",
        channel ->
            KVGrpc.newBlockingStub(channel)
                .withDeadlineAfter(DEADLINE_MILLIS, TimeUnit.MILLISECONDS)
                .range(
                    RangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("\0"))
                        .setCountOnly(true)
                        .build()));
  }

  /// Tells a member that its cluster has just served a linearizable read. Nothing waits for the
  /// answer, because the next pass repeats the call.
  public void confirmQuorum(MemberEndpoint endpoint, String clusterId) {
    var told = new Metadata();
    told.put(QUORUM_CONFIRMED, clusterId);
    var _ =
        MaintenanceGrpc.newFutureStub(channel(endpoint))
            .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(told))
            .withDeadlineAfter(DEADLINE_MILLIS, TimeUnit.MILLISECONDS)
            .status(StatusRequest.getDefaultInstance());
  }

  /// Sets what [#watchLeader] calls, from any thread.
  public void onLeaderLoss(Runnable listener) {
    leaderLost = listener;
  }

  /// Keeps an empty stream open, which the member ends after three election timeouts without a
  /// leader. That is faster than polling, and sends nothing meanwhile.
  public void watchLeader(MemberEndpoint endpoint) {
    Channel channel = channel(endpoint);
    if (!watched.add(endpoint)) {
      return;
    }
    var headers = new Metadata();
    headers.put(REQUIRES_LEADER, "true");
    channel
        .newCall(LeaseGrpc.getLeaseKeepAliveMethod(), CallOptions.DEFAULT)
        .start(
            new ClientCall.Listener<>() {
              @Override
              public void onClose(Status status, Metadata trailers) {
                watched.remove(endpoint);
                if ("etcdserver: no leader".equals(status.getDescription())) {
                  leaderLost.run();
                }
              }
            },
            headers);
  }

  private static MemberReply listed(Member member) {
    return new MemberReply(
        hex(member.getID()),
        member.getName(),
        List.copyOf(member.getPeerURLsList()),
        List.copyOf(member.getClientURLsList()),
        member.getIsLearner());
  }

  public void addLearner(MemberEndpoint endpoint, String peerUrl) {
    var request = MemberAddRequest.newBuilder().addPeerURLs(peerUrl).setIsLearner(true).build();
    call(endpoint, "MemberAdd", channel -> cluster(channel).memberAdd(request));
  }

  public void promote(MemberEndpoint endpoint, String id) {
    var request = MemberPromoteRequest.newBuilder().setID(number(id)).build();
    call(endpoint, "MemberPromote", channel -> cluster(channel).memberPromote(request));
  }

  public void remove(MemberEndpoint endpoint, String id) {
    // A member is removed once its clients have left, and the operator is one of them.
    channels.keySet().stream().filter(each -> id.equals(each.memberId())).forEach(this::drop);
    var request = MemberRemoveRequest.newBuilder().setID(number(id)).build();
    call(
        endpoint,
        "MemberRemove",
        channel ->
            cluster(channel)
                .withDeadlineAfter(HAND_OVER_MILLIS, TimeUnit.MILLISECONDS)
                .memberRemove(request));
  }

  public void updatePeerUrl(MemberEndpoint endpoint, String id, String peerUrl) {
    var request = MemberUpdateRequest.newBuilder().setID(number(id)).addPeerURLs(peerUrl).build();
    call(endpoint, "MemberUpdate", channel -> cluster(channel).memberUpdate(request));
  }

  /// Only the leader accepts this call.
  public void moveLeader(MemberEndpoint leader, String to) {
    var request = MoveLeaderRequest.newBuilder().setTargetID(number(to)).build();
    call(
        leader,
        "MoveLeader",
        channel ->
            MaintenanceGrpc.newBlockingStub(channel)
                .withDeadlineAfter(HAND_OVER_MILLIS, TimeUnit.MILLISECONDS)
                .moveLeader(request));
  }

  /// Waits until the member has freed the pages. A client may have compacted further already.
  public void compact(MemberEndpoint endpoint, long revision) {
    var request = CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build();
    try {
      call(
          endpoint,
          "Compact",
          channel ->
              KVGrpc.newBlockingStub(channel)
                  .withDeadlineAfter(LONG_CALL_MILLIS, TimeUnit.MILLISECONDS)
                  .compact(request));
    } catch (StoreException e) {
      if (e.type() != ErrorType.COMPACTED) {
        throw e;
      }
    }
    memory.noteCompaction(revision);
  }

  public void defragment(MemberEndpoint endpoint, String id) {
    // An attempt that times out counts too, because the member completes it.
    memory.noteDefragmentation(id);
    call(
        endpoint,
        "Defragment",
        channel ->
            MaintenanceGrpc.newBlockingStub(channel)
                .withDeadlineAfter(LONG_CALL_MILLIS, TimeUnit.MILLISECONDS)
                .defragment(DefragmentRequest.getDefaultInstance()));
  }

  /// The hash of the member's keys up to a revision that a quorum has reached. An interrupt ends
  /// it.
  ///
  /// @throws StoreException if the member does not tell
  public DataHash dataHash(MemberEndpoint endpoint, long revision, long storeBytes) {
    var request = HashKVRequest.newBuilder().setRevision(revision).build();
    try {
      read(endpoint);
      HashKVResponse hashed =
          call(
              endpoint,
              "HashKV",
              channel ->
                  MaintenanceGrpc.newBlockingStub(channel)
                      .withDeadlineAfter(
                          LONG_CALL_MILLIS + storeBytes / HASHED_BYTES_PER_MILLI,
                          TimeUnit.MILLISECONDS)
                      .hashKV(request));
      return new DataHash(
          Integer.toHexString(hashed.getHash()), OptionalLong.of(hashed.getCompactRevision()));
    } catch (StoreException e) {
      if (e.type() != ErrorType.FUTURE_REVISION) {
        throw e;
      }
      return new DataHash("revisions are missing", OptionalLong.empty());
    }
  }

  public void disarm(MemberEndpoint endpoint, StoreAlarm alarm) {
    var request =
        AlarmRequest.newBuilder()
            .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
            .setAlarm(AlarmType.valueOf(alarm.type().name()))
            .setMemberID(number(alarm.memberId()))
            .build();
    call(
        endpoint,
        "Alarm",
        channel ->
            MaintenanceGrpc.newBlockingStub(channel)
                .withDeadlineAfter(DEADLINE_MILLIS, TimeUnit.MILLISECONDS)
                .alarm(request));
  }

  private static ClusterGrpc.ClusterBlockingStub cluster(Channel channel) {
    return ClusterGrpc.newBlockingStub(channel)
        .withDeadlineAfter(DEADLINE_MILLIS, TimeUnit.MILLISECONDS);
  }

  private <T> T call(MemberEndpoint endpoint, String operation, Function<Channel, T> call) {
    for (boolean mayLogIn = true; ; mayLogIn = false) {
      guard.run();
      askedNanos.put(Thread.currentThread(), System.nanoTime());
      try {
        return call.apply(channel(endpoint));
      } catch (StatusRuntimeException e) {
        if (!mayLogIn || !maybeLogIn(endpoint, e.getStatus())) {
          noteFailure(endpoint, e.getStatus());
          throw new StoreException(
              operation, endpoint, ErrorType.of(e.getStatus()), why(e.getStatus()));
        }
      } finally {
        askedNanos.remove(Thread.currentThread());
      }
    }
  }

  /// Calls any unary method. It allows time for hashing a password.
  public <Q, S> S call(MemberEndpoint endpoint, MethodDescriptor<Q, S> method, Q request) {
    return call(
        endpoint,
        String.valueOf(method.getBareMethodName()),
        channel -> unary(channel, method, request));
  }

  private static <Q, S> S unary(Channel channel, MethodDescriptor<Q, S> method, Q request) {
    boolean hashes = PASSWORD_METHODS.contains(String.valueOf(method.getBareMethodName()));
    return ClientCalls.blockingUnaryCall(
        channel, method, within(hashes ? PASSWORD_MILLIS : HAND_OVER_MILLIS), request);
  }

  private static CallOptions within(long millis) {
    return CallOptions.DEFAULT.withDeadlineAfter(millis, TimeUnit.MILLISECONDS);
  }

  /// Gets a new token if a call was rejected for lack of one. A learner logs nobody in, so the
  /// other members are asked too. Their tokens are valid for all.
  private synchronized boolean maybeLogIn(MemberEndpoint rejecting, Status status) {
    ErrorType why = ErrorType.of(status);
    if (!(NOT_ROOT.contains(why) || why == ErrorType.STALE_TOKEN)
        || System.nanoTime() - nextLoginNanos < 0) {
      return false;
    }
    login = Login.NONE;
    for (AuthenticateRequest account : logins.get()) {
      for (MemberEndpoint endpoint :
          Stream.concat(Stream.of(rejecting), List.copyOf(channels.keySet()).stream())
              .distinct()
              .toList()) {
        try {
          var next = new Login(account.getName(), account.getPassword());
          login = next;
          // Only the rejecting member is known to be alive.
          next.logIn(
              channel(endpoint),
              within(endpoint.equals(rejecting) ? PASSWORD_MILLIS : HAND_OVER_MILLIS));
          // The user may have lost its role.
          var _ =
              unary(
                  channel(endpoint),
                  AuthGrpc.getRoleListMethod(),
                  AuthRoleListRequest.getDefaultInstance());
          return true;
        } catch (StatusRuntimeException e) {
          login = Login.NONE;
          if (Set.of(Status.Code.INVALID_ARGUMENT, Status.Code.PERMISSION_DENIED)
              .contains(e.getStatus().getCode())) {
            break;
          }
        }
      }
    }
    nextLoginNanos = System.nanoTime() + LOGIN_PAUSE_NANOS;
    return false;
  }

  static String why(Status status) {
    if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
      // gRPC's own message includes timings, which would change the status on every call.
      return "request timed out";
    }
    String description = status.getDescription();
    String code = status.getCode().name();
    // Further lines list Netty's handlers.
    return description == null ? code : code + ": " + description.split("\n", 2)[0];
  }

  private Channel channel(MemberEndpoint endpoint) {
    ManagedChannel channel = channels.computeIfAbsent(endpoint, AdminClient::dial);
    // Another thread may still call after the close, and must leave no connection behind.
    if (isClosed) {
      drop(endpoint);
    }
    return ClientInterceptors.intercept(channel, login);
  }

  private static ManagedChannel dial(MemberEndpoint endpoint) {
    var address = new ClientEndpoint(endpoint.address(), endpoint.port());
    MemberEndpoint.Certificates tls = endpoint.tls();
    if (tls == null) {
      return FACTORY.connect(address, null, "", endpoint);
    }
    if (!tls.missing().isEmpty()) {
      throw unusable(endpoint, tls, "it has no " + String.join(", ", tls.missing()));
    }
    SslContext context = CONTEXTS.getIfPresent(tls);
    if (context == null) {
      context = context(endpoint, tls);
      CONTEXTS.put(tls, context);
    }
    return FACTORY.connect(address, context, endpoint.host(), endpoint);
  }

  private static SslContext context(MemberEndpoint endpoint, MemberEndpoint.Certificates tls) {
    try {
      List<X509Certificate> authorities = tls.chain("ca.crt");
      PrivateKey key = tls.privateKey();
      var client =
          new ClientTls(ClientTls.Verification.AS_JDK, authorities, tls.chain("tls.crt"), key);
      return client.context(SslProvider.JDK);
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
      throw unusable(endpoint, tls, String.valueOf(e.getMessage()));
    }
  }

  private static StoreException unusable(
      MemberEndpoint endpoint, MemberEndpoint.Certificates tls, String why) {
    return new StoreException(
        "TLS",
        endpoint,
        ErrorType.TLS_FAILED,
        "Secret %s cannot be used: %s".formatted(tls.secret(), why));
  }

  private void noteFailure(MemberEndpoint endpoint, Status status) {
    if (NOT_ROOT.contains(ErrorType.of(status))) {
      accessDenied = status.getDescription();
    }
    if (status.getCode() == Status.Code.UNAVAILABLE) {
      drop(endpoint);
    }
  }

  private void drop(MemberEndpoint endpoint) {
    ManagedChannel channel = channels.remove(endpoint);
    if (channel != null) {
      channel.shutdownNow();
    }
  }

  /// Closes the connections to members that are no longer in `endpoints`.
  public void keepOnly(List<MemberEndpoint> endpoints) {
    for (MemberEndpoint known : List.copyOf(channels.keySet())) {
      if (!endpoints.contains(known)) {
        drop(known);
      }
    }
  }

  static String hex(long id) {
    return Long.toHexString(id);
  }

  private static long number(String hex) {
    return Long.parseUnsignedLong(hex, 16);
  }

  @Override
  public void close() {
    isClosed = true;
    List.copyOf(channels.keySet()).forEach(this::drop);
  }
}
