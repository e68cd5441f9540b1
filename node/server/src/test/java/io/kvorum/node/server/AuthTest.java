package io.kvorum.node.server;

import static io.kvorum.node.server.Calls.bytes;
import static io.kvorum.node.server.Calls.errorOf;
import static io.kvorum.node.server.Calls.putRequest;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.config.AuthSettings;
import io.kvorum.node.config.TokenSpec;
import io.kvorum.node.core.kv.model.Identity;
import io.kvorum.node.net.users.ManagedUsers;
import io.kvorum.node.proto.auth.Permission;
import io.kvorum.node.proto.election.ElectionGrpc;
import io.kvorum.node.proto.election.LeaderRequest;
import io.kvorum.node.proto.etcd.AuthDisableRequest;
import io.kvorum.node.proto.etcd.AuthEnableRequest;
import io.kvorum.node.proto.etcd.AuthGrpc;
import io.kvorum.node.proto.etcd.AuthRoleAddRequest;
import io.kvorum.node.proto.etcd.AuthRoleGrantPermissionRequest;
import io.kvorum.node.proto.etcd.AuthStatusRequest;
import io.kvorum.node.proto.etcd.AuthUserAddRequest;
import io.kvorum.node.proto.etcd.AuthUserChangePasswordRequest;
import io.kvorum.node.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.node.proto.etcd.AuthUserListRequest;
import io.kvorum.node.proto.etcd.AuthenticateRequest;
import io.kvorum.node.proto.etcd.DeleteRangeRequest;
import io.kvorum.node.proto.etcd.HashRequest;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.LeaseGrantRequest;
import io.kvorum.node.proto.etcd.LeaseGrpc;
import io.kvorum.node.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.node.proto.etcd.LeaseKeepAliveResponse;
import io.kvorum.node.proto.etcd.LeaseLeasesRequest;
import io.kvorum.node.proto.etcd.LeaseTimeToLiveRequest;
import io.kvorum.node.proto.etcd.MemberAddRequest;
import io.kvorum.node.proto.etcd.MemberListRequest;
import io.kvorum.node.proto.etcd.MemberPromoteRequest;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.PutResponse;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.StatusRequest;
import io.kvorum.node.proto.etcd.WatchCancelRequest;
import io.kvorum.node.proto.etcd.WatchCreateRequest;
import io.kvorum.node.proto.etcd.WatchGrpc;
import io.kvorum.node.proto.etcd.WatchRequest;
import io.kvorum.node.proto.etcd.WatchResponse;
import io.kvorum.node.proto.tenancy.SetOwnerRequest;
import io.kvorum.node.proto.tenancy.TenancyGrpc;
import io.kvorum.node.server.api.Backend;
import io.kvorum.node.server.api.auth.OperatorConfirmation;
import io.kvorum.node.server.status.LocalStatus;
import io.kvorum.node.transport.rpc.CallScope;
import io.kvorum.node.transport.rpc.ClientIdentity;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Golden;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AuthTest {
  private static final String DENIED = "PERMISSION_DENIED etcdserver: permission denied";
  private static final String NOBODY = "INVALID_ARGUMENT etcdserver: user name is empty";
  private static final String BAD_TOKEN = "UNAUTHENTICATED etcdserver: invalid auth token";
  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  @TempDir Path directory;

  private static void enable(LocalCluster.Node node) {
    addUsers(node);
    var _ = auth(node, "").authEnable(AuthEnableRequest.getDefaultInstance());
  }

  /// Root, and a user who may read and write `k`.
  private static void addUsers(LocalCluster.Node node) {
    AuthGrpc.AuthBlockingStub auth = auth(node, "");
    var _ = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName("k").build());
    for (String name : List.of("root", "user")) {
      var _ = auth.userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword(name).build());
    }
    var permission =
        Permission.newBuilder().setPermType(Permission.Type.READWRITE).setKey(bytes("k")).build();
    var _ =
        auth.roleGrantPermission(
            AuthRoleGrantPermissionRequest.newBuilder().setName("k").setPerm(permission).build());
    grant(auth, "user", "k");
    grant(auth, "root", "root");
  }

  private static void grant(AuthGrpc.AuthBlockingStub auth, String user, String role) {
    var _ =
        auth.userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role).build());
  }

  private static AuthGrpc.AuthBlockingStub auth(LocalCluster.Node node, String token) {
    return with(token, AuthGrpc.newBlockingStub(node.channel()))
        .withDeadlineAfter(2, TimeUnit.MINUTES);
  }

  private static <S extends io.grpc.stub.AbstractStub<S>> S with(String token, S stub) {
    var headers = new Metadata();
    if (!token.isEmpty()) {
      headers.put(TOKEN, token);
    }
    return stub.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  @Test
  @Tag("slow")
  void awaitedAccounts_keepClientsOut_unlessTheStoreHasAgreedToThem() {
    try (var cluster = LocalCluster.started(directory, 1)) {
      LocalCluster.Node node = cluster.node(1);
      setAgreed(node, "one,twothree");
      restartAwaiting(cluster, "four");
      assertThat(put(node, "", "k")).contains("UNAVAILABLE", "serves no clients");
      assertThat(node.status().isClosed()).isTrue();
      assertThat(node.status().probeReadiness().join()).asString().contains("rejects clients");

      restartAwaiting(cluster, "two");
      assertThat(put(node, "", "k")).isEqualTo("OK");
      assertThat(node.status().isClosed()).isFalse();
      assertThat(node.status().probeReadiness().join()).isEqualTo(new LocalStatus.Probe.Healthy());
      setAgreed(node, "five");
      assertThat(put(node, "", "k")).as("a member that has opened").isEqualTo("OK");
    }
  }

  /// A lease in an open store tells when the closed one's would have expired.
  @Test
  @Tag("slow")
  void closedStore_expiresNoLease_becauseNobodyCanRenewIt() {
    try (var closed = LocalCluster.started(directory.resolve("closed"), 1);
        var open = LocalCluster.started(directory.resolve("open"), 1)) {
      putWithLease(closed.node(1), 3);
      restartAwaiting(closed, "id");
      long before = keys(closed.leader());

      closed.skip(Duration.ofSeconds(60));
      putWithLease(open.node(1), 60);
      open.skip(Duration.ofSeconds(59));
      Await.until("the other lease ends", LocalCluster.BOUND, () -> keys(open.node(1)) == 0);

      assertThat(keys(closed.node(1))).isEqualTo(before);
    }
  }

  private static void putWithLease(LocalCluster.Node node, int seconds) {
    var _ =
        node.lease().leaseGrant(LeaseGrantRequest.newBuilder().setTTL(seconds).setID(7).build());
    var _ = node.kv().put(putRequest("k", "v").toBuilder().setLease(7).build());
  }

  private static long keys(LocalCluster.Node node) {
    return node.status().currentStatus().keys();
  }

  private static void setAgreed(LocalCluster.Node node, String ids) {
    var _ =
        TenancyGrpc.newBlockingStub(node.channel())
            .setOwner(
                SetOwnerRequest.newBuilder()
                    .setRole(ManagedUsers.AGREED_ROLE)
                    .setOwner(ids)
                    .build());
  }

  private static void restartAwaiting(LocalCluster cluster, String id) {
    cluster.node(1).stop();
    cluster.withAuth(
        new AuthSettings(
            new TokenSpec.Simple(),
            TokenSpec.DEFAULT_TTL,
            4,
            false,
            false,
            false,
            false,
            id,
            "",
            ""));
    cluster.node(1).resume();
    cluster.node(1).awaitOpen();
  }

  @Test
  void quorumConfirmation_comesOnlyFromRoot_andNamesThisCluster() {
    try (var cluster = LocalCluster.started(directory, 1)) {
      enable(cluster.node(1));
      var backend = (Backend) cluster.node(1).status();
      String own = Long.toHexString(cluster.id());

      assertThat(isBelieved(backend, false, "root", own)).isTrue();
      assertThat(isBelieved(backend, false, "user", own)).isFalse();
      assertThat(isBelieved(backend, false, "root", own + "0")).isFalse();
      assertThat(isBelieved(backend, true, "root", own)).as("beside an admin port").isFalse();
    }
  }

  @SuppressWarnings("NullAway") // Only the admin port looks at the call.
  private static boolean isBelieved(
      Backend backend, boolean hasAdminPort, String user, String clusterId) {
    var believed = new AtomicBoolean();
    var interceptor =
        new OperatorConfirmation(
            backend.header(0).getClusterId(),
            backend::accounts,
            hasAdminPort,
            () -> believed.set(true));
    var headers = new Metadata();
    headers.put(Metadata.Key.of("kvorum-quorum", Metadata.ASCII_STRING_MARSHALLER), clusterId);
    var caller = new ClientIdentity.Known(new Identity(user, backend.accounts().revision(), true));
    var scope = CallScope.withoutCancellation(backend.memory().own());
    scope.setCredentials(() -> caller);
    scope
        .context()
        .run(() ->
            interceptor.interceptCall(null, headers, (_, _) -> new ServerCall.Listener<>() {}));
    return believed.get();
  }

  /// What a stream said of its caller when it began counts once that is asked for.
  @Test
  void streamFromBeforeAuth_isItsCallers() throws Exception {
    try (var cluster = LocalCluster.started(directory, 1)) {
      var node = cluster.node(1);
      var responses = new LinkedBlockingQueue<WatchResponse>();
      var requests =
          with("unknown.1", node.watch())
              .watch(
                  new StreamObserver<WatchResponse>() {
                    @Override
                    public void onNext(WatchResponse response) {
                      responses.add(response);
                    }

                    @Override
                    public void onError(Throwable failure) {}

                    @Override
                    public void onCompleted() {}
                  });
      var create =
          WatchRequest.newBuilder()
              .setCreateRequest(WatchCreateRequest.newBuilder().setKey(bytes("k")))
              .build();
      requests.onNext(create);
      assertThat(responses.poll(2, TimeUnit.MINUTES)).matches(WatchResponse::getCreated);
      // A running watch would end the stream.
      requests.onNext(
          WatchRequest.newBuilder()
              .setCancelRequest(WatchCancelRequest.getDefaultInstance())
              .build());
      assertThat(responses.poll(2, TimeUnit.MINUTES)).matches(WatchResponse::getCanceled);
      enable(node);
      requests.onNext(create);
      assertThat(responses.poll(2, TimeUnit.MINUTES))
          .extracting(WatchResponse::getCancelReason)
          .asString()
          .contains("invalid auth token");
    }
  }

  /// The log has these writes behind the command that enables auth, but without their user.
  @Test
  void writesUnderWayWhenAuthBegins_areMadeInTheirUsersName() throws Exception {
    try (var cluster = LocalCluster.started(directory, 1)) {
      var node = cluster.node(1);
      addUsers(node);
      var answers = new LinkedBlockingQueue<String>();
      var puts = new ArrayList<ClientCall<PutRequest, PutResponse>>();
      for (int i = 0; i < 100; i++) {
        var headers = new Metadata();
        headers.put(LocalCluster.CERTIFIED_USER, "user");
        var put = node.channel().newCall(KVGrpc.getPutMethod(), CallOptions.DEFAULT);
        put.start(
            new ClientCall.Listener<>() {
              @Override
              public void onClose(Status status, Metadata trailers) {
                answers.add(status.isOk() ? "OK" : status.toString());
              }
            },
            headers);
        put.request(1);
        puts.add(put);
      }
      long before = Calls.put(node, "k", "v").getHeader().getRevision();

      var _ =
          AuthGrpc.newFutureStub(node.channel()).authEnable(AuthEnableRequest.getDefaultInstance());
      for (var put : puts) {
        put.sendMessage(putRequest("k", "v"));
        put.halfClose();
      }

      for (var _ : puts) {
        assertThat(answers.poll(30, TimeUnit.SECONDS)).isEqualTo("OK");
      }
      assertThat(node.stopped()).isNotDone();
      assertThat(node.status().currentStatus().revision()).isEqualTo(before + puts.size());
    }
  }

  @Test
  void observerOfAnElection_endsWithItsPermissions() {
    try (var cluster = LocalCluster.started(directory, 1)) {
      var node = cluster.node(1);
      Calls.put(node, "election/1", "public");
      var leaders =
          ElectionGrpc.newBlockingStub(node.channel())
              .withDeadlineAfter(2, TimeUnit.MINUTES)
              .observe(LeaderRequest.newBuilder().setName(bytes("election")).build());
      assertThat(leaders.next().getKv().getValue()).isEqualTo(bytes("public"));

      enable(node);
      assertThat(put(node, signIn(node, "root", "root"), "election/1")).isEqualTo("OK");

      assertThat(errorOf(leaders::next)).isEqualTo("UNKNOWN etcdserver: user name is empty");
    }
  }

  @Test
  void observerWithASignedToken_outlastsOtherChanges() throws Exception {
    Path secret = Files.writeString(directory.resolve("secret"), "secret");
    String tokens = "jwt,sign-method=HS256,priv-key=" + secret;

    try (var cluster = LocalCluster.of(directory, 1).with("--auth-token=" + tokens).start()) {
      var node = cluster.node(1);
      Calls.put(node, "election/1", "first");
      Calls.put(node, "election/2", "second");
      enable(node);
      String token = signIn(node, "root", "root");
      var elections =
          with(token, ElectionGrpc.newBlockingStub(node.channel()))
              .withDeadlineAfter(2, TimeUnit.MINUTES);
      var request = LeaderRequest.newBuilder().setName(bytes("election")).build();
      var leaders = elections.observe(request);
      var first = DeleteRangeRequest.newBuilder().setKey(leaders.next().getKv().getKey()).build();

      grant(auth(node, token), "root", "k");
      var _ = kv(node, signIn(node, "root", "root")).deleteRange(first);

      assertThat(leaders.next().getKv().getValue()).isEqualTo(bytes("second"));
      assertThat(errorOf(() -> elections.leader(request))).endsWith("auth store is old");
    }
  }

  private static KVGrpc.KVBlockingStub kv(LocalCluster.Node node, String token) {
    return with(token, node.kv());
  }

  private static String signIn(LocalCluster.Node node, String user, String password) {
    return signIn(node, "", user, password);
  }

  private static String signIn(LocalCluster.Node node, String token, String user, String password) {
    return auth(node, token)
        .authenticate(AuthenticateRequest.newBuilder().setName(user).setPassword(password).build())
        .getToken();
  }

  private static String put(LocalCluster.Node node, String token, String key) {
    return errorOf(() -> {
      var _ = kv(node, token).put(putRequest(key, "v"));
    });
  }

  private static String get(LocalCluster.Node node, String token, String key, boolean local) {
    return errorOf(() -> {
      var _ =
          kv(node, token)
              .range(RangeRequest.newBuilder().setKey(bytes(key)).setSerializable(local).build());
    });
  }

  @Test
  void tokenIsGoodAtEveryMemberAtOnce_andSoAreItsUsersPermissions() {
    try (var cluster = LocalCluster.started(directory, 3)) {
      enable(cluster.node(1));
      for (int i = 0; i < 18; i++) {
        String token = signIn(cluster.node(1 + i % 3), "user", "user");
        LocalCluster.Node other = cluster.node(1 + i / 3 % 3);
        assertThat(put(other, token, "k")).as("round %d", i).isEqualTo("OK");
        assertThat(get(other, token, "k", false)).isEqualTo("OK");
        assertThat(put(other, token, "x")).isEqualTo(DENIED);
        assertThat(get(other, token, "x", true)).isEqualTo(DENIED);
        assertThat(put(other, "", "k")).isEqualTo(NOBODY);
        assertThat(put(other, "0" + token.substring(1), "k")).isEqualTo(BAD_TOKEN);
      }
    }
  }

  @Test
  void tokenInUseAtOneMember_isValidAtTheOthers_butAnUnusedOneExpires() throws Exception {
    try (var cluster = LocalCluster.started(directory, 3)) {
      LocalCluster.Node node = cluster.node(1);
      enable(node);
      String unused = signIn(node, "user", "user");
      // Each member counts from when it has applied the login, which a slow one does late.
      assertThat(cluster.nodes()).map(each -> get(each, unused, "k", false)).containsOnly("OK");
      assertThat(errorOf(() -> stream(node, unused, "k"))).isEqualTo("OK");
      String calling = signIn(node, "user", "user");
      String watching = signIn(node, "user", "user");
      var watch = with(watching, WatchGrpc.newBlockingV2Stub(node.channel())).watch();
      // The stream holds its token from when the member has seen it.
      assertThat(
              watch.write(
                  WatchRequest.newBuilder()
                      .setCreateRequest(WatchCreateRequest.newBuilder().setKey(bytes("k")))
                      .build()))
          .isTrue();
      assertThat(watch.read()).matches(WatchResponse::getCreated);

      Duration mostOfALife = TokenSpec.DEFAULT_TTL.multipliedBy(2).dividedBy(3);
      cluster.skip(mostOfALife);
      assertThat(get(node, calling, "k", true)).isEqualTo("OK");
      cluster.skip(mostOfALife);

      for (LocalCluster.Node each : cluster.nodes().reversed()) {
        for (String token : List.of(calling, watching)) {
          Await.until(
              "the use is known",
              LocalCluster.BOUND,
              () -> get(each, token, "k", true).equals("OK"));
        }
        assertThat(get(each, unused, "k", true)).isEqualTo(BAD_TOKEN);
      }
      watch.cancel("done", null);
    }
  }

  @Test
  @Tag("slow")
  void token_survivesARollingRestart() {
    try (var cluster = LocalCluster.startedWithSteadyLeader(directory, 3)) {
      LocalCluster.Node leader = cluster.leader();
      enable(leader);
      String token = signIn(leader, "user", "user");
      var leaderLast = cluster.nodes().stream().sorted(Comparator.comparing(leader::equals));
      for (LocalCluster.Node node : leaderLast.toList()) {
        node.stop();
        node.resume();
        node.awaitOpen();
        assertThat(get(node, token, "k", true)).isEqualTo("OK");
      }
    }
  }

  /// A restore starts a new log, which may never reach the index in an older token. The members
  /// would wait longer than this client, and it would never learn that it must log in again.
  @Test
  @Tag("slow")
  void tokenOfALongerLog_isRejectedBeforeTheClientsDeadline() throws Exception {
    String old = tokenOfALongerLog("simple");
    try (var cluster =
            LocalCluster.of(directory, 3).withRequestTimeout(LocalCluster.BOUND).start();
        var timer = Executors.newSingleThreadScheduledExecutor()) {
      enable(cluster.node(1));
      for (LocalCluster.Node node : cluster.nodes()) {
        Await.until(
            "auth is enabled", LocalCluster.BOUND, () -> get(node, "", "k", true).equals(NOBODY));
        assertThat(withDeadline(timer, () -> put(node, old, "k"))).isEqualTo(BAD_TOKEN);
        assertThat(withDeadline(timer, () -> get(node, old, "k", true))).isEqualTo(BAD_TOKEN);
        assertThat(withDeadline(timer, () -> watch(node, old, "k"))).endsWith("invalid auth token");
        assertThat(put(node, signIn(node, old, "user", "user"), "k")).isEqualTo("OK");
      }
    }
  }

  private static String withDeadline(ScheduledExecutorService timer, Callable<String> call)
      throws Exception {
    try (var deadline = Context.current().withDeadlineAfter(30, TimeUnit.SECONDS, timer)) {
      return deadline.call(call);
    }
  }

  /// As on etcd, it needs only a signature and a user.
  @Test
  void signedTokenOfALongerLog_staysValid() throws Exception {
    Path secret = Files.writeString(directory.resolve("secret"), "secret");
    String tokens = "jwt,sign-method=HS256,priv-key=" + secret;
    String old = tokenOfALongerLog(tokens);

    try (var cluster = LocalCluster.of(directory, 1).with("--auth-token=" + tokens).start()) {
      enable(cluster.node(1));
      assertThat(put(cluster.node(1), old, "k")).isEqualTo("OK");
      assertThat(watch(cluster.node(1), old, "k")).isEqualTo("true false 0 ");
    }
  }

  private String tokenOfALongerLog(String tokens) {

    try (var cluster =
        LocalCluster.of(directory.resolve("old"), 1).with("--auth-token=" + tokens).start()) {
      LocalCluster.Node node = cluster.node(1);
      for (int i = 0; i < 100; i++) {
        var _ = auth(node, "").roleAdd(AuthRoleAddRequest.newBuilder().setName("r" + i).build());
      }
      enable(node);
      return signIn(node, "user", "user");
    }
  }

  @Test
  void loginWithAToken_needsItsUsersPassword_andRevivesNoToken() {
    try (var cluster = LocalCluster.started(directory, 1)) {
      LocalCluster.Node node = cluster.node(1);
      enable(node);
      String old = signIn(node, "user", "user");
      assertThat(signIn(node, old, "user", "user")).startsWith(old.substring(0, 16));
      assertThat(errorOf(() -> signIn(node, old, "user", "guess"))).contains("failed");
      assertThat(errorOf(() -> signIn(node, old, "root", "user"))).contains("failed");
      var root = auth(node, signIn(node, old, "root", "root"));
      assertThat(put(node, old, "x")).isEqualTo(DENIED);

      var change = AuthUserChangePasswordRequest.newBuilder().setName("user").setPassword("new");
      var _ = root.userChangePassword(change.build());

      assertThat(errorOf(() -> signIn(node, old, "user", "user"))).contains("failed");
      assertThat(put(node, signIn(node, old, "user", "new"), "k")).isEqualTo("OK");
      assertThat(put(node, old, "k")).isEqualTo(BAD_TOKEN);
    }
  }

  @Test
  void passwordThatIsChangedByItsHash_admitsTheUser() {
    try (var cluster = LocalCluster.started(directory, 1)) {
      LocalCluster.Node node = cluster.node(1);
      enable(node);
      var root = auth(node, signIn(node, "root", "root"));
      var user = auth(node, signIn(node, "user", "user"));
      String hashOfHp = "$2a$04$abcdefghijklmnopqrstuu3KmFUjGMYdP3OgQzSRx458D1e11zUhW";
      var change = AuthUserChangePasswordRequest.newBuilder().setName("user");
      var notBase64 = change.setHashedPassword(hashOfHp).build();
      var byHash =
          change
              .setHashedPassword(
                  Base64.getEncoder()
                      .encodeToString(ByteString.copyFromUtf8(hashOfHp).toByteArray()))
              .build();

      assertThat(errorOf(() -> user.userChangePassword(byHash))).isEqualTo(DENIED);
      assertThat(errorOf(() -> root.userChangePassword(notBase64))).startsWith("UNKNOWN auth:");
      assertThat(put(node, signIn(node, "user", "user"), "k")).isEqualTo("OK");
      var _ = root.userChangePassword(byHash);
      assertThat(put(node, signIn(node, "user", "hp"), "k")).isEqualTo("OK");
      var _ = root.userChangePassword(byHash.toBuilder().setPassword("plain").build());
      assertThat(put(node, signIn(node, "user", "plain"), "k")).isEqualTo("OK");
    }
  }

  @Test
  void tokenEnds_withItsPassword_withAuth_andWithTheMember() {
    try (var cluster = LocalCluster.started(directory, 1)) {
      LocalCluster.Node node = cluster.node(1);
      enable(node);
      String root = signIn(node, "root", "root");
      String user = signIn(node, "user", "user");
      grant(auth(node, root), "user", "root");
      assertThat(put(node, user, "x")).as("roles change under a token").isEqualTo("OK");
      var _ =
          auth(node, root)
              .userChangePassword(
                  AuthUserChangePasswordRequest.newBuilder()
                      .setName("user")
                      .setPassword("new")
                      .build());
      assertThat(put(node, user, "k")).isEqualTo(BAD_TOKEN);
      assertThat(errorOf(() -> signIn(node, "user", "user")))
          .isEqualTo(
              "INVALID_ARGUMENT etcdserver: authentication failed, invalid user ID or password");
      String again = signIn(node, "user", "new");
      assertThat(put(node, again, "k")).isEqualTo("OK");
      var _ = auth(node, root).authDisable(AuthDisableRequest.getDefaultInstance());
      assertThat(put(node, "any", "k")).isEqualTo("OK");
      assertThat(errorOf(() -> signIn(node, "user", "new")))
          .isEqualTo("FAILED_PRECONDITION etcdserver: authentication is not enabled");
      var _ = auth(node, "").authEnable(AuthEnableRequest.getDefaultInstance());
      assertThat(put(node, again, "k")).isEqualTo(BAD_TOKEN);
      String last = signIn(node, "root", "root");
      node.stop();
      node.resume();
      node.awaitOpen();
      assertThat(put(node, last, "k")).isEqualTo(BAD_TOKEN);
      assertThat(put(node, signIn(node, "root", "root"), "k")).isEqualTo("OK");
    }
  }

  @Test
  void everyOtherService_asksWhoCalls() throws Exception {
    try (var cluster = LocalCluster.started(directory, 1)) {
      LocalCluster.Node node = cluster.node(1);
      enable(node);
      String root = signIn(node, "root", "root");
      String user = signIn(node, "user", "user");
      var maintenance = node.maintenance();
      assertThat(errorOf(() -> maintenance.status(StatusRequest.getDefaultInstance())))
          .isEqualTo(NOBODY);
      assertThat(errorOf(() -> with(user, maintenance).status(StatusRequest.getDefaultInstance())))
          .isEqualTo("OK");
      assertThat(errorOf(() -> maintenance.hash(HashRequest.getDefaultInstance())))
          .isEqualTo(NOBODY);
      assertThat(errorOf(() -> with(user, maintenance).hash(HashRequest.getDefaultInstance())))
          .isEqualTo(DENIED);
      assertThat(errorOf(() -> with(root, maintenance).hash(HashRequest.getDefaultInstance())))
          .isEqualTo("OK");
      assertThat(
              errorOf(() ->
                  with(user, node.cluster()).memberList(MemberListRequest.getDefaultInstance())))
          .isEqualTo("OK");
      assertThat(errorOf(() -> auth(node, user).userList(AuthUserListRequest.getDefaultInstance())))
          .isEqualTo(DENIED);
      assertThat(auth(node, root).authStatus(AuthStatusRequest.getDefaultInstance()).getEnabled())
          .isTrue();
      assertThat(errorOf(() -> stream(node, user, "k"))).isEqualTo("OK");
      assertThat(errorOf(() -> stream(node, user, "x"))).isEqualTo(DENIED);
      assertThat(errorOf(() -> stream(node, "", "k"))).isEqualTo(NOBODY);
      leases(node, root, user);
      watches(node, user);
    }
  }

  /// CVE-2026-33413 and its like: calls that nobody had thought of asked for no name. Here every
  /// method of the protocol is called, by nobody and by a user without permissions to speak of, so
  /// a new one shows in the file.
  @Test
  void everyMethodOfTheProtocol_isClosedToNobody() throws Exception {
    var text = new StringBuilder();
    try (var cluster = LocalCluster.started(directory, 1)) {
      LocalCluster.Node node = cluster.node(1);
      enable(node);
      String user = signIn(node, "user", "user");
      for (MethodDescriptor<?, ?> method : ApiMethods.all()) {
        String nobody = new AnyCall<>(node, "", method).end();
        String somebody = new AnyCall<>(node, user, method).end();
        text.append(method.getFullMethodName()).append('\n');
        text.append("  nobody: ").append(nobody).append('\n');
        text.append("  a user: ").append(somebody).append('\n');
      }
    }
    Golden.file(Path.of("src/test/resources/golden/auth/calls.txt"), text.toString());
  }

  /// A call of any method with an empty request, up to its first sign of life.
  private static final class AnyCall<Q, S> extends ClientCall.Listener<S> {
    private final CompletableFuture<String> end = new CompletableFuture<>();
    private final ClientCall<Q, S> call;

    AnyCall(LocalCluster.Node node, String token, MethodDescriptor<Q, S> method) {
      call =
          node.channel()
              .newCall(method, CallOptions.DEFAULT.withDeadlineAfter(2, TimeUnit.MINUTES));
      var headers = new Metadata();
      if (!token.isEmpty()) {
        headers.put(TOKEN, token);
      }
      call.start(this, headers);
      call.sendMessage(request(method));
      call.halfClose();
      // Only now: the answer may come at once, and ends the call.
      call.request(1);
    }

    /// With what handlers ask for first.
    @SuppressWarnings("unchecked") // it is of the prototype's class
    private static <Q> Q request(MethodDescriptor<Q, ?> method) {
      Message.Builder request = ApiMethods.emptyRequest(method).toBuilder();
      for (FieldDescriptor field : request.getDescriptorForType().getFields()) {
        switch (field.getName()) {
          case "key" -> request.setField(field, bytes("x"));
          case "perm", "leader", "create_request" ->
              request.setField(field, request.newBuilderForField(field).build());
          default -> {}
        }
      }
      return (Q) request.build();
    }

    @Override
    public void onMessage(S message) {
      boolean rejected = message instanceof WatchResponse watch && watch.getCanceled();
      end.complete(rejected ? ((WatchResponse) message).getCancelReason() : "an answer");
      call.cancel("seen", null);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      end.complete(status.getCode() + " " + status.getDescription());
    }

    String end() throws Exception {
      return end.get(2, TimeUnit.MINUTES);
    }
  }

  private static void stream(LocalCluster.Node node, String token, String key) {
    kv(node, token)
        .rangeStream(RangeRequest.newBuilder().setKey(bytes(key)).build())
        .forEachRemaining(_ -> {});
  }

  private static void leases(LocalCluster.Node node, String root, String user) throws Exception {
    LeaseGrpc.LeaseBlockingStub asRoot = with(root, node.lease());
    LeaseGrpc.LeaseBlockingStub asUser = with(user, node.lease());
    var _ = asRoot.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(3_600).setID(7).build());
    assertThat(errorOf(() -> node.lease().leaseGrant(LeaseGrantRequest.getDefaultInstance())))
        .isEqualTo(NOBODY);
    var _ = kv(node, root).put(putRequest("secret", "v").toBuilder().setLease(7).build());
    var timeToLive = LeaseTimeToLiveRequest.newBuilder().setID(7);
    assertThat(errorOf(() -> asUser.leaseTimeToLive(timeToLive.build()))).isEqualTo("OK");
    assertThat(errorOf(() -> asUser.leaseTimeToLive(timeToLive.setKeys(true).build())))
        .isEqualTo(DENIED);
    assertThat(errorOf(() -> asUser.leaseLeases(LeaseLeasesRequest.getDefaultInstance())))
        .isEqualTo(DENIED);
    assertThat(errorOf(() -> asRoot.leaseLeases(LeaseLeasesRequest.getDefaultInstance())))
        .isEqualTo("OK");
    assertThat(keepAlive(node, user)).contains("permission denied");
    var _ = Calls.putExpiring(asRoot, kv(node, root), "secret");
    Await.until(
        "the lease ends and takes its key along",
        LocalCluster.BOUND,
        () ->
            kv(node, root)
                    .range(RangeRequest.newBuilder().setKey(bytes("secret")).build())
                    .getKvsCount()
                == 0);
    assertThat(errorOf(() -> asUser.leaseLeases(LeaseLeasesRequest.getDefaultInstance())))
        .isEqualTo("OK");
  }

  private static String keepAlive(LocalCluster.Node node, String token) throws Exception {
    var end = new CompletableFuture<String>();
    var requests =
        with(token, node.leaseStream())
            .leaseKeepAlive(
                new StreamObserver<LeaseKeepAliveResponse>() {
                  @Override
                  public void onNext(LeaseKeepAliveResponse response) {
                    end.complete("renewed");
                  }

                  @Override
                  public void onError(Throwable failure) {
                    end.complete(failure.getMessage());
                  }

                  @Override
                  public void onCompleted() {}
                });
    requests.onNext(LeaseKeepAliveRequest.newBuilder().setID(7).build());
    return end.get(2, TimeUnit.MINUTES);
  }

  private static void watches(LocalCluster.Node node, String user) throws Exception {
    assertThat(watch(node, user, "k")).isEqualTo("true false 0 ");
    assertThat(watch(node, user, "x"))
        .isEqualTo(
            "true true -1 rpc error: code = PermissionDenied desc = etcdserver: permission denied");
    assertThat(watch(node, "", "k"))
        .isEqualTo(
            "true true -1 rpc error: code = InvalidArgument desc = etcdserver: user name is empty");
    assertThat(watch(node, "bad", "k"))
        .isEqualTo(
            "true true -1 rpc error: code = Unauthenticated desc = etcdserver: invalid auth token");
  }

  private static String watch(LocalCluster.Node node, String token, String key) throws Exception {
    BlockingQueue<String> answers = new LinkedBlockingQueue<>();
    var requests =
        with(token, WatchGrpc.newStub(node.channel()))
            .watch(
                new StreamObserver<WatchResponse>() {
                  @Override
                  public void onNext(WatchResponse response) {
                    answers.add(
                        response.getCreated()
                            + " "
                            + response.getCanceled()
                            + " "
                            + response.getWatchId()
                            + " "
                            + response.getCancelReason());
                  }

                  @Override
                  public void onError(Throwable failure) {
                    answers.add(failure.getMessage());
                  }

                  @Override
                  public void onCompleted() {}
                });
    requests.onNext(
        WatchRequest.newBuilder()
            .setCreateRequest(WatchCreateRequest.newBuilder().setKey(bytes(key)))
            .build());
    String answer = answers.poll(2, TimeUnit.MINUTES);
    requests.onCompleted();
    return String.valueOf(answer);
  }

  @Test
  void usersReachAMemberWithASnapshot() {
    try (var cluster = LocalCluster.started(directory, 1)) {
      LocalCluster.Node first = cluster.node(1);
      LocalCluster.Node late = cluster.spare();
      var learner = MemberAddRequest.newBuilder().addPeerURLs(late.peerUrl()).setIsLearner(true);
      long id = first.cluster().memberAdd(learner.build()).getMember().getID();
      enable(first);
      late.join();
      late.awaitOpen();
      var root = with(signIn(first, "root", "root"), first.cluster());
      var promotion = MemberPromoteRequest.newBuilder().setID(id).build();
      Await.until(
          "it is promoted", LocalCluster.BOUND, () -> root.memberPromote(promotion).hasHeader());
      Await.until(
          "it knows that", LocalCluster.BOUND, () -> !put(late, "", "k").contains("learner"));
      assertThat(put(late, "", "k")).isEqualTo(NOBODY);
      assertThat(get(late, signIn(late, "user", "user"), "k", true)).isEqualTo("OK");
      assertThat(
              late.status().counters().peers.values().stream()
                  .mapToLong(peer -> peer.snapshotsReceived.sum())
                  .sum())
          .isEqualTo(1);
    }
  }
}
