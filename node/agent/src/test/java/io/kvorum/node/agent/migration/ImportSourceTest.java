package io.kvorum.node.agent.migration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.grpc.HandlerRegistry;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCalls;
import io.kvorum.node.cli.command.CommandParser;
import io.kvorum.node.cli.command.GlobalFlags;
import io.kvorum.node.cli.command.Invocation;
import io.kvorum.node.cli.command.ParsedCommand;
import io.kvorum.node.cli.terminal.Console;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.client.ClientEndpoint;
import io.kvorum.node.proto.etcd.AlarmResponse;
import io.kvorum.node.proto.etcd.AuthGrpc;
import io.kvorum.node.proto.etcd.AuthRoleListResponse;
import io.kvorum.node.proto.etcd.AuthUserListResponse;
import io.kvorum.node.proto.etcd.AuthenticateResponse;
import io.kvorum.node.proto.etcd.ClusterGrpc;
import io.kvorum.node.proto.etcd.DowngradeResponse;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.Member;
import io.kvorum.node.proto.etcd.MemberListResponse;
import io.kvorum.node.proto.etcd.RangeResponse;
import io.kvorum.node.proto.etcd.ResponseHeader;
import io.kvorum.node.proto.etcd.StatusResponse;
import io.kvorum.node.standby.StoreFailure;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Loopback;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// How an agent finds its way back to the source.
final class ImportSourceTest {
  private static final Duration BOUND = Duration.ofSeconds(30);

  @TempDir private Path directory;
  private final List<Server> servers = new CopyOnWriteArrayList<>();
  private final List<Member> members = new CopyOnWriteArrayList<>();
  private final List<String> calls = new CopyOnWriteArrayList<>();
  private final CountDownLatch snapshotBegan = new CountDownLatch(1);
  private volatile StatusResponse status = StatusResponse.getDefaultInstance();
  private volatile String downgradeTarget = "";
  private volatile boolean needsLogin;
  private volatile InetAddress resolved = InetAddress.getLoopbackAddress();

  @AfterEach
  void stop() {
    servers.forEach(Server::shutdownNow);
  }

  @ParameterizedTest
  @CsvSource({"a:1, false", "https://a:1, true", "a:1 --source-insecure-transport=false, true"})
  void advertisedUrl_hasTlsIfTheConnectionHas(String words, boolean hasTls) throws Exception {
    ImportSource source = source(words.split(" ", -1));
    assertThat(source.mayUse(ClientEndpoint.parse("https://b:1").orElseThrow())).isEqualTo(hasTls);
    assertThat(source.mayUse(ClientEndpoint.parse("http://b:1").orElseThrow())).isEqualTo(!hasTls);
  }

  @ParameterizedTest
  @CsvSource({
    "3.6.1, 3.6.0, 3.5, 3.6.1",
    "3.6.1, 3.5.0, 3.4, 3.5.0",
    "3.6.1, '', 3.4, 3.5.0",
    "3.5.1, '', 3.4, 3.5.1",
    "3.5.1, '', 3.3, 3.4.0"
  })
  void version_isThatOfTheOldestMember(String own, String storage, String target, String expected)
      throws Exception {
    status = StatusResponse.newBuilder().setVersion(own).setStorageVersion(storage).build();
    downgradeTarget = target;
    try (SourceConnection connection = connect(source(addMember()))) {
      assertThat(connection.facts().getVersion()).isEqualTo(expected);
    }
  }

  @Test
  void databaseSize_isThatOfTheLargestVoter_onceEachHasAnswered() throws Exception {
    var urls = new ArrayList<String>();
    for (long size : List.of(10L, 30L, 20L)) {
      status =
          StatusResponse.newBuilder()
              .setHeader(ResponseHeader.newBuilder().setMemberId(urls.size() + 1L))
              .setVersion("3.5.1")
              .setDbSize(size)
              .build();
      urls.add(addMember());
    }
    try (SourceConnection connection = connect(source(String.join(",", urls)))) {
      Await.until("all have answered", BOUND, () -> databaseBytes(connection) == 30);
    }
    stopMember(servers.get(1));
    try (SourceConnection connection = connect(source(String.join(",", urls)))) {
      assertThat(databaseBytes(connection)).isZero();
    }
  }

  private static long databaseBytes(SourceConnection connection) {
    try {
      return connection.facts().getDatabaseBytes();
    } catch (StoreFailure e) {
      throw new AssertionError(e);
    }
  }

  /// The fake fails on AuthStatus.
  @Test
  void sourceWithAMemberOf34_getsNoAuthStatus() throws Exception {
    status = StatusResponse.newBuilder().setVersion("3.5.1").build();
    try (SourceConnection connection = connect(source(addMember()))) {
      assertThat(connection.authVersion().enabled()).isTrue();
    }
  }

  @Test
  void passwordFile_isReadAgain() throws Exception {
    Path file = Files.writeString(directory.resolve("password"), "old");
    ImportSource source = source(addMember(), "--source-user=u", "--source-password-file=" + file);
    Files.writeString(file, "new");
    assertThrows(StoreFailure.class, () -> connect(source));
    connect(source).close();
  }

  @Test
  void restoredSource_getsANewLogin() throws Exception {
    ImportSource source = source(addMember(), "--source-user=u:new");
    connect(source).close();
    needsLogin = true;
    assertThrows(StoreFailure.class, () -> connect(source));
    connect(source).close();
  }

  @Test
  void memberThatJoinsLater_isUsedWhenTheGivenOneIsLost() throws Exception {
    ImportSource source = source(addMember());
    try (SourceConnection connection = connect(source)) {
      var _ = addMember();
      var _ = connection.facts();
    }
    stopMember(servers.getFirst());
    Await.until("it reaches the new member", BOUND, () -> connects(source));
  }

  @Test
  void memberWhoseNameIsLost_hasNotStopped() throws Exception {
    String url = addMember().replace("127.0.0.1", "lost.invalid");
    List<Member> voters = List.of(Member.newBuilder().setID(1).addClientURLs(url).build());
    ImportSource source = source(url);
    source.learn(voters);

    assertThat(failure(source)).isEqualTo(StoreFailure.Kind.UNAVAILABLE);

    stopMember(servers.getFirst());
    Await.until("it has stopped", BOUND, () -> failure(source) == StoreFailure.Kind.STOPPED);

    // No TCP connection has a route to a multicast address.
    resolved = InetAddress.ofLiteral("224.0.0.1");
    Await.until(
        "a partition proves nothing",
        BOUND,
        () -> {
          source.learn(voters);
          return failure(source) == StoreFailure.Kind.UNAVAILABLE;
        });
  }

  @Test
  void serviceWithoutReadyPods_provesNothing() throws Exception {
    ImportSource source = source(addMember());
    List<Member> voters = List.of(Member.newBuilder().setID(1).build());
    source.learn(voters);
    source.lookUp(voters);

    stopMember(servers.getFirst());

    assertThat(failure(source)).isEqualTo(StoreFailure.Kind.UNAVAILABLE);
  }

  /// A and B refuse connections, and `alias` is another name of A.
  @ParameterizedTest
  @CsvSource({
    "B, B, STOPPED",
    "alias, hidden, UNAVAILABLE",
    "B, hidden, UNAVAILABLE",
    "alias, alias, UNAVAILABLE"
  })
  void source_hasStoppedOnlyIfEachMemberRejects(
      String given, String advertised, StoreFailure.Kind expected) throws Exception {
    String a = addMember();
    Map<String, String> urls =
        Map.of(
            "B",
            addMember(),
            "alias",
            a.replace("127.0.0.1", "localhost"),
            "hidden",
            "https://hidden.invalid:1");
    for (Server server : servers) {
      stopMember(server);
    }
    members.set(
        1, Member.newBuilder().setID(2).addClientURLs(urls.getOrDefault(advertised, "")).build());
    ImportSource source = source(a + "," + urls.get(given));
    source.learn(members);
    source.lookUp(members);

    assertThat(failure(source)).isEqualTo(expected);
  }

  @Test
  void snapshotForAccounts_hasNoFileThatAKilledAgentWouldLeave() throws Exception {
    try (SourceConnection connection = connect(source(addMember()))) {
      var _ = connection.downloadAccounts();
      assertThat(snapshotBegan.await(BOUND.toSeconds(), TimeUnit.SECONDS)).isTrue();
      assertThat(directory).isEmptyDirectory();
    }
  }

  @Test
  void strangerOnTheAddressOfTheSource_getsNoFence() throws Exception {
    status = ofCluster(1);
    try (SourceConnection connection = connect(source(addMember()))) {
      int port = servers.getFirst().getPort();
      stopMember(servers.getFirst());
      assertThrows(StoreFailure.class, connection::facts);
      status = ofCluster(2);
      var _ = addMember(port);
      calls.clear();

      // An attempt may still get the error of the connection that was refused above.
      Await.until(
          "the agent meets the stranger",
          BOUND,
          () -> {
            var failure = assertThrows(StoreFailure.class, () -> connection.setFence(7, true));
            return failure.toString().contains("a different member answers");
          });

      assertThat(calls).containsOnly("etcdserverpb.Cluster/MemberList");
    }
  }

  @Test
  void stranger_getsNoPassword_andIsReportedByItsId() throws Exception {
    status = ofCluster(2);
    ImportSource source = source(addMember(), "--source-user=u:new");
    try (SourceConnection connection = source.connect(() -> BOUND, directory, 1)) {
      assertThat(connection.facts().getClusterId()).isEqualTo(2);
    }
    assertThat(calls).containsOnly("etcdserverpb.Cluster/MemberList");
  }

  @Test
  void firstCopy_isNotTakenWhileTheEndpointsDisagree() throws Exception {
    status = ofCluster(1);
    String one = addMember();
    status = ofCluster(2);
    ImportSource source = source(one + "," + addMember());

    assertThatThrownBy(() -> source.download(directory.resolve("copy"), 0, _ -> {}))
        .hasMessageContaining("and to another one");
  }

  private static StatusResponse ofCluster(long id) {
    return StatusResponse.newBuilder()
        .setHeader(ResponseHeader.newBuilder().setClusterId(id))
        .build();
  }

  private StoreFailure.Kind failure(ImportSource source) {
    return assertThrows(StoreFailure.class, () -> connect(source)).kind();
  }

  private boolean connects(ImportSource source) {
    try {
      connect(source).close();
      return true;
    } catch (StoreFailure _) {
      return false;
    }
  }

  private SourceConnection connect(ImportSource source) throws StoreFailure {
    return source.connect(() -> BOUND, directory, 0);
  }

  private ImportSource source(String... words) throws Exception {
    var parser = new CommandParser(List.of(MigrateCommands.FOLLOW), GlobalFlags.ALL);
    List<String> all = Stream.concat(Stream.of("migrate", "follow"), Stream.of(words)).toList();
    if (!(parser.parse(all) instanceof CommandParser.Request.Run(ParsedCommand line))) {
      throw new IllegalStateException("no command: " + all);
    }
    var nowhere = new ConsoleOutput(OutputStream.nullOutputStream());
    var console = new Console(InputStream.nullInputStream(), nowhere, nowhere, Map.of());
    try (var invocation = new Invocation(GlobalFlags.read(line.flags(), console), line, console)) {
      return new ImportSource(invocation, (_, port) -> new InetSocketAddress(resolved, port));
    }
  }

  /// Starts a fake member, and returns its URL.
  private String addMember() throws IOException {
    return addMember(0);
  }

  private String addMember(int port) throws IOException {
    StatusResponse own = status;
    var registry =
        new HandlerRegistry() {
          @Override
          public ServerMethodDefinition<?, ?> lookupMethod(String name, @Nullable String host) {
            calls.add(name);
            return methods(own)
                .filter(each -> each.getMethodDescriptor().getFullMethodName().equals(name))
                .findFirst()
                .orElseThrow();
          }
        };
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    servers.add(
        NettyServerBuilder.forAddress(address).fallbackHandlerRegistry(registry).build().start());
    String url = "http://127.0.0.1:" + servers.getLast().getPort();
    members.add(Member.newBuilder().setID(servers.size()).addClientURLs(url).build());
    return url;
  }

  private static void stopMember(Server server) throws InterruptedException {
    int port = server.getPort();
    server.shutdownNow().awaitTermination();
    Loopback.awaitFree("127.0.0.1", port);
  }

  private Stream<ServerMethodDefinition<?, ?>> methods(StatusResponse own) {
    return Stream.of(
        ServerMethodDefinition.create(
            MaintenanceGrpc.getSnapshotMethod(),
            ServerCalls.asyncServerStreamingCall((_, _) -> snapshotBegan.countDown())),
        method(
            KVGrpc.getRangeMethod(),
            _ -> !needsLogin,
            RangeResponse.newBuilder().setHeader(own.getHeader()).build()),
        method(MaintenanceGrpc.getStatusMethod(), _ -> true, own),
        method(
            MaintenanceGrpc.getDowngradeMethod(),
            request -> request.getVersion().equals(downgradeTarget),
            DowngradeResponse.getDefaultInstance()),
        method(AuthGrpc.getUserListMethod(), _ -> true, AuthUserListResponse.getDefaultInstance()),
        method(AuthGrpc.getRoleListMethod(), _ -> true, AuthRoleListResponse.getDefaultInstance()),
        method(MaintenanceGrpc.getAlarmMethod(), _ -> true, AlarmResponse.getDefaultInstance()),
        method(
            ClusterGrpc.getMemberListMethod(),
            _ -> true,
            MemberListResponse.newBuilder()
                .setHeader(own.getHeader())
                .addAllMembers(members)
                .build()),
        method(
            AuthGrpc.getAuthenticateMethod(),
            login -> {
              needsLogin = false;
              return !login.getPassword().equals("old");
            },
            AuthenticateResponse.getDefaultInstance()));
  }

  private static <Q, R> ServerMethodDefinition<Q, R> method(
      MethodDescriptor<Q, R> method, Predicate<Q> admits, R response) {
    return ServerMethodDefinition.create(
        method,
        ServerCalls.asyncUnaryCall((request, caller) -> {
          if (admits.test(request)) {
            caller.onNext(response);
            caller.onCompleted();
          } else {
            caller.onError(Status.INVALID_ARGUMENT.asRuntimeException());
          }
        }));
  }
}
