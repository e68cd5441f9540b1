package io.kvorum.suite.hostile;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.proto.auth.Permission;
import io.kvorum.node.proto.election.ElectionGrpc;
import io.kvorum.node.proto.election.LeaderRequest;
import io.kvorum.node.proto.etcd.AuthGrpc;
import io.kvorum.node.proto.etcd.AuthRoleAddRequest;
import io.kvorum.node.proto.etcd.AuthRoleDeleteRequest;
import io.kvorum.node.proto.etcd.AuthRoleGetRequest;
import io.kvorum.node.proto.etcd.AuthRoleGrantPermissionRequest;
import io.kvorum.node.proto.etcd.AuthUserAddRequest;
import io.kvorum.node.proto.etcd.AuthUserChangePasswordRequest;
import io.kvorum.node.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.LeaseGrantRequest;
import io.kvorum.node.proto.etcd.LeaseGrpc;
import io.kvorum.node.proto.etcd.RequestOp;
import io.kvorum.node.proto.etcd.TxnRequest;
import io.kvorum.node.proto.lock.LockGrpc;
import io.kvorum.node.proto.lock.LockRequest;
import io.kvorum.node.proto.tenancy.AccountsRequest;
import io.kvorum.node.proto.tenancy.SetOwnerRequest;
import io.kvorum.node.proto.tenancy.TenancyGrpc;
import io.kvorum.suite.history.StoreClient;
import io.kvorum.suite.members.MemberCluster;
import io.kvorum.suite.members.MemberProcess;
import io.kvorum.suite.members.Product;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.ControlGroup;
import io.kvorum.testkit.Effort;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.hostile.RawHttp2Connection;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/// A member has a Pod's memory limit, and clients try to make it exceed that limit.
@Timeout(value = 20, unit = TimeUnit.MINUTES)
@Tag("store")
final class MemoryLimitIT {

  private static final Duration BOUND = Duration.ofMinutes(3);
  private static final String MEGABYTE = "v".repeat(1 << 20);
  private static final int WRITERS = 20;
  private static final int HOARDERS = 3;

  @TempDir private Path directory;

  static IntStream limits() {
    return IntStream.of(256, 512, 1_024).limit(Effort.choose(1, 3));
  }

  @ParameterizedTest
  @MethodSource("limits")
  void member_staysWithinItsLimit_andServes(int megabytes) throws Exception {
    ControlGroup.needsLimits();
    try (var group = new ControlGroup();
        var member = MemberProcess.named("infra0", directory, "localhost");
        var polite = new StoreClient(member.endpoint(), BOUND)) {
      List<String> flags = member.flags("--", true, "infra0=" + member.peerUrl(), "new");
      member.start(
          group
              .withinMemory(megabytes, member.launch().words())
              .with(flags.toArray(String[]::new))
              .with("--quota-backend-bytes=" + (8L << 30)));
      member.awaitHealthy();
      polite.put(MemoryAttack.READ, "v".repeat(MemoryAttack.BYTES));

      writeLargeValues(member, megabytes);
      assertWithin(member, megabytes, megabytes + " MB, values of 1 MB");

      for (MemoryAttack hoard : MemoryAttack.values()) {
        var hoarders = new ArrayList<RawHttp2Connection>();
        while (hoarders.size() < HOARDERS) {
          hoarders.add(hoard(member, hoard, (megabytes << 20) / MemoryAttack.BYTES / HOARDERS));
        }
        member
            .program()
            .awaitWhileAlive(
                "a put beside " + hoard,
                BOUND,
                () -> polite.put(MemoryAttack.WATCHED, "v".repeat(200_000)) > 0);
        assertThat(polite.get(MemoryAttack.READ, false).getCount()).isOne();
        assertWithin(member, megabytes, megabytes + " MB, " + hoard);
        for (RawHttp2Connection hoarder : hoarders) {
          hoarder.close();
        }
      }
    }
  }

  private static RawHttp2Connection hoard(MemberProcess member, MemoryAttack hoard, int pieces)
      throws Exception {
    var connection = new RawHttp2Connection(member.address(), hoard.port());
    IntStream.range(0, pieces)
        .forEach(piece -> connection.send(frames -> hoard.add(frames, 2 * piece + 1)));
    assertThat(connection.awaitRead(BOUND)).as("%s is read", hoard).isTrue();
    return connection;
  }

  private static void writeLargeValues(MemberProcess member, int count) throws Exception {
    var left = new AtomicInteger(count);
    Callable<Boolean> writer =
        () -> {
          try (var client = new StoreClient(member.endpoint(), BOUND)) {
            for (int number = left.get(); number > 0; number = left.decrementAndGet()) {
              String key = "large" + number % WRITERS;
              member.program().awaitWhileAlive("a put", BOUND, () -> isPut(client, key));
            }
          }
          return true;
        };
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Future<Boolean> written : threads.invokeAll(Collections.nCopies(WRITERS, writer))) {
        written.get();
      }
    }
  }

  private static boolean isPut(StoreClient client, String key) {
    try {
      return client.put(key, MEGABYTE) > 0;
    } catch (StatusRuntimeException rejected) {
      assertThat(rejected).hasMessageContaining("etcdserver: ");
      return false;
    }
  }

  private static void assertWithin(MemberProcess member, int megabytes, String when)
      throws IOException {
    assertThat(member.program().errors())
        .as(when)
        .doesNotContain("MemoryError", "\"level\":\"error\"", "Exception");
    long taken = member.program().anonymousMegabytes();
    System.out.printf("%s: %d MB%n", when, taken);
    assertThat(taken).as(when).isLessThan(megabytes);
  }

  /// The quota does not count the tree of API v2, which could fill the disk.
  @Test
  void treeWithoutEnd_isRejected_andCanBeDeleted() {
    try (var cluster =
        new MemberCluster(Product.KVORUM, directory, 1)
            .start("--enable-v2", "--quota-backend-bytes=200000")) {
      String keys = "http://" + cluster.endpoints() + "/v2/keys/queue";
      Program.Launch post =
          Program.command("curl", "-s", keys, "-d", "value=" + "v".repeat(MemoryAttack.BYTES));
      assertThat(post.run(BOUND).output()).contains("\"action\":\"create\"");

      Await.until(
          "a rejection", BOUND, () -> post.run(BOUND).output().contains("database space exceeded"));

      assertThat(
              Program.command("curl", "-s", "-XDELETE", keys + "?recursive=true")
                  .run(BOUND)
                  .output())
          .contains("\"action\":\"delete\"");
    }
  }

  /// Charts for etcd give a member as little as 128Mi.
  @ParameterizedTest
  @CsvSource({"192,true", "256,false"})
  void start_warnsOfATooSmallLimit(int megabytes, boolean warns) {
    ControlGroup.needsLimits();
    try (var group = new ControlGroup();
        var member = MemberProcess.named("infra0", directory, "localhost")) {
      List<String> flags = member.flags("--", true, "infra0=" + member.peerUrl(), "new");
      member.start(
          group
              .withinMemory(megabytes, member.launch().words())
              .with(flags.toArray(String[]::new)));
      member.program().awaitLine("determined the cluster ID", BOUND);

      String warning = "the memory limit is " + megabytes + " MiB, but a member needs at least 256";
      assertThat(member.program().errors().contains(warning)).isEqualTo(warns);
    }
  }

  @Test
  void whatWouldEndEveryStart_isRejected() throws Exception {
    try (var member = MemberProcess.named("infra0", directory, "localhost");
        var client = new StoreClient(member.endpoint(), BOUND)) {
      List<String> flags = member.flags("--", true, "infra0=" + member.peerUrl(), "new");
      member.start(
          member
              .launch()
              .environment("KVORUM_JAVA_OPTS", "-XX:MaxRAM=256m")
              .with(flags.toArray(String[]::new))
              .with("--max-request-bytes=" + (100 << 20), "--max-txn-ops=1000", "--enable-v2"));
      member.awaitHealthy();
      var auth = AuthGrpc.newBlockingStub(client.channel());

      assertThatThrownBy(() -> client.put(MEGABYTE, "")).hasMessageContaining("key is longer");
      assertThatThrownBy(() -> client.put("k", MEGABYTE.repeat(20)))
          .hasMessageContaining("RESOURCE_EXHAUSTED");
      Path objects = Files.writeString(directory.resolve("json"), "[" + "{},".repeat(1_300_000));
      assertThat(
              Program.command(
                      "curl",
                      "-s",
                      "-HContent-Type:application/json",
                      "-d@" + objects,
                      "http://" + member.endpoint() + "/v2/members")
                  .run(BOUND)
                  .output())
          .contains("request body too large");
      var nested = TxnRequest.newBuilder();
      for (int depth = 0; depth < 2; depth++) {
        var each = RequestOp.newBuilder().setRequestTxn(nested).build();
        nested.clear().addAllSuccess(Collections.nCopies(250, each));
      }
      nested.addSuccessBuilder().getRequestPutBuilder().setKey(ByteString.copyFromUtf8("k"));
      assertThatThrownBy(() -> KVGrpc.newBlockingStub(client.channel()).txn(nested.build()))
          .hasMessageContaining("request is too large");

      var _ = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName("r").build());
      var grant = AuthRoleGrantPermissionRequest.newBuilder().setName("r");
      grant.getPermBuilder().setKey(ByteString.copyFromUtf8(MEGABYTE));
      assertThatThrownBy(() -> auth.roleGrantPermission(grant.build()))
          .hasMessageContaining("request is too large");
      grant
          .getPermBuilder()
          .setKey(ByteString.copyFromUtf8("k"))
          .setPermType(Permission.Type.READWRITE);
      var _ = auth.roleGrantPermission(grant.build());
      assertThatThrownBy(
              () -> {
                for (int i = 0; i < 100; i++) {
                  String name = i + "r".repeat(60_000);
                  var _ = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
                }
              })
          .hasMessageContaining("too many users, roles");

      // A rotation and a narrower prefix add before they delete.
      var _ = auth.userAdd(AuthUserAddRequest.newBuilder().setName("u~1").setPassword("p").build());
      var _ =
          auth.userGrantRole(
              AuthUserGrantRoleRequest.newBuilder().setUser("u~1").setRole("r").build());
      var _ = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName("kvorum:tenant:a:k").build());
      assertThatThrownBy(
              () -> {
                for (int i = 0; i < 100; i++) {
                  var more = grant.clone();
                  more.getPermBuilder().setKey(ByteString.copyFromUtf8(i + "k".repeat(60_000)));
                  var _ = auth.roleGrantPermission(more.build());
                }
              })
          .hasMessageContaining("too many users, roles");

      // The operator must be able to open a store whose accounts are full.
      var tenancy = TenancyGrpc.newBlockingStub(client.channel());
      var owner = SetOwnerRequest.newBuilder().setOwner("id");
      assertThatThrownBy(() -> tenancy.setOwner(owner.setRole("kvorum:other").build()))
          .hasMessageContaining("too many users, roles");
      var _ = tenancy.setOwner(owner.setRole("kvorum:agreed").build());

      var _ =
          auth.userChangePassword(
              AuthUserChangePasswordRequest.newBuilder().setName("u~1").setPassword("q").build());
      grant.getPermBuilder().setPermType(Permission.Type.READ);
      var _ = auth.roleGrantPermission(grant.build());
      var _ = auth.roleDelete(AuthRoleDeleteRequest.newBuilder().setRole("r").build());
      assertThat(client.put("k".repeat(8_192), MEGABYTE.repeat(4))).isPositive();
    }
  }

  @Test
  void largeValue_andLargeRole_reachManyCallers() throws Exception {
    try (var member = MemberProcess.named("infra0", directory, "localhost");
        var client = new StoreClient(member.endpoint(), BOUND)) {
      List<String> flags = member.flags("--", true, "infra0=" + member.peerUrl(), "new");
      member.start(
          member
              .launch()
              .environment("KVORUM_JAVA_OPTS", "-Xmx64m")
              .with(flags.toArray(String[]::new))
              .with("--enable-v2"));
      member.awaitHealthy();
      var name = ByteString.copyFromUtf8("e");
      int callers = 80;
      client.put("e/1", MEGABYTE);
      var sizes = new LinkedBlockingQueue<Integer>();
      var locks = new ArrayList<Future<?>>();
      var grant = LeaseGrantRequest.newBuilder().setTTL(1_000).build();
      long lease = LeaseGrpc.newBlockingStub(client.channel()).leaseGrant(grant).getID();
      for (int i = 0; i < callers; i++) {
        ElectionGrpc.newStub(client.channel())
            .observe(LeaderRequest.newBuilder().setName(name).build(), new Sizes<>(sizes));
        locks.add(
            LockGrpc.newFutureStub(client.channel())
                .lock(LockRequest.newBuilder().setName(name).setLease(lease).build()));
      }
      assertLarge(sizes, callers);
      client.put("e/1", MEGABYTE);
      assertLarge(sizes, callers);

      var auth = AuthGrpc.newBlockingStub(client.channel());
      var _ = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName("r").build());
      for (int i = 0; i < 20; i++) {
        var permit = AuthRoleGrantPermissionRequest.newBuilder().setName("r");
        permit.getPermBuilder().setKey(ByteString.copyFromUtf8(i + "k".repeat(60_000)));
        var _ = auth.roleGrantPermission(permit.build());
      }
      for (int i = 0; i < callers; i++) {
        AuthGrpc.newStub(client.channel())
            .roleGet(AuthRoleGetRequest.newBuilder().setRole("r").build(), new Sizes<>(sizes));
      }
      assertLarge(sizes, callers);
      for (int i = 0; i < callers; i++) {
        TenancyGrpc.newStub(client.channel())
            .accounts(AccountsRequest.getDefaultInstance(), new Sizes<>(sizes));
      }
      assertLarge(sizes, callers);

      client.put("e", MEGABYTE);
      var failedSwap = TxnRequest.newBuilder();
      failedSwap.addCompareBuilder().setKey(name);
      failedSwap.addSuccessBuilder().getRequestDeleteRangeBuilder().setKey(name);
      failedSwap.addFailureBuilder().getRequestRangeBuilder().setKey(name);
      for (int i = 0; i < callers; i++) {
        KVGrpc.newStub(client.channel()).txn(failedSwap.build(), new Sizes<>(sizes));
      }
      assertLarge(sizes, callers);
      assertThat(locks).noneMatch(Future::isDone);
      assertV2HistoryIsPaced(member);
    }
  }

  private void assertV2HistoryIsPaced(MemberProcess member) throws IOException {
    String key = "http://" + member.endpoint() + "/v2/keys/e";
    Path form = Files.writeString(directory.resolve("form"), "value=" + "v".repeat(200_000));
    int changes = 50;
    var _ =
        Program.command(
                "curl",
                "-s",
                "-XPUT",
                "-d@" + form,
                key + "?noValueOnSuccess=true&n=[1-" + changes + "]")
            .run(BOUND);
    var watches = new ArrayList<InputStream>();
    while (watches.size() < 8) {
      watches.add(URI.create(key + "?wait=true&stream=true&waitIndex=1").toURL().openStream());
    }
    for (InputStream watch : watches) {
      try (var events = new BufferedReader(new InputStreamReader(watch, StandardCharsets.UTF_8))) {
        assertThat(events.lines().limit(changes).count()).isEqualTo(changes);
      }
    }
  }

  private static void assertLarge(BlockingQueue<Integer> sizes, int count)
      throws InterruptedException {
    for (int i = 0; i < count; i++) {
      assertThat(sizes.poll(BOUND.toSeconds(), TimeUnit.SECONDS)).isGreaterThan(MEGABYTE.length());
    }
  }

  /// Records the size of each response, and -1 for a failure.
  private record Sizes<T extends MessageLite>(BlockingQueue<Integer> sizes)
      implements StreamObserver<T> {
    @Override
    public void onNext(T response) {
      sizes.add(response.getSerializedSize());
    }

    @Override
    public void onError(Throwable failure) {
      sizes.add(-1);
    }

    @Override
    public void onCompleted() {}
  }

  /// Every member keeps all leases in memory, also after a restart.
  @Test
  void leasesWithoutEnd_areRejected() throws Exception {
    try (var member = MemberProcess.named("infra0", directory, "localhost");
        var client = new StoreClient(member.endpoint(), BOUND)) {
      List<String> flags = member.flags("--", true, "infra0=" + member.peerUrl(), "new");
      member.start(
          member
              .launch()
              .environment("KVORUM_JAVA_OPTS", "-Xmx32m")
              .with(flags.toArray(String[]::new)));
      member.awaitHealthy();
      var leases = LeaseGrpc.newFutureStub(client.channel());
      var grant = LeaseGrantRequest.newBuilder().setTTL(100_000).build();

      assertThatThrownBy(
              () -> {
                while (true) {
                  for (var granted :
                      Stream.generate(() -> leases.leaseGrant(grant)).limit(500).toList()) {
                    granted.get();
                  }
                }
              })
          .hasMessageContaining("too many leases");
      assertThat(client.put("still", "here")).isPositive();
    }
  }
}
