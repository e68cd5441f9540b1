package io.kvorum.suite.faults;

import static io.kvorum.suite.faults.FaultyCluster.BOUND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.io.Closer;
import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.kvorum.node.proto.etcd.AuthGrpc;
import io.kvorum.node.proto.etcd.AuthenticateRequest;
import io.kvorum.node.proto.etcd.HashRequest;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.LeaseGrantRequest;
import io.kvorum.node.proto.etcd.LeaseGrpc;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.lock.LockGrpc;
import io.kvorum.node.proto.lock.LockRequest;
import io.kvorum.node.proto.lock.UnlockRequest;
import io.kvorum.suite.history.SteadyGoClient;
import io.kvorum.suite.history.StoreClient;
import io.kvorum.suite.members.MemberProcess;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Http;
import io.kvorum.testkit.Pacing;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Clients behind a load balancer leave a member that fails their calls, and nobody else is worse
/// off.
///
/// It runs alone, because its leases live for seconds, and because a member is slow only by
/// comparison with peers that have their CPU.
@Isolated
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("store")
final class DegradedMemberIT {
  private static final String DRAINS_CLIENTS = "drains its clients";
  private static final String IS_UNREADY = "is degraded, and is not ready";
  private static final String LONG_TIMEOUT = "--dial-timeout=10s";
  private static final LockRequest LOCK =
      LockRequest.newBuilder().setName(ByteString.copyFromUtf8("lock")).build();

  @Test
  void clientOfACutOffFollower_goesOnElsewhere(@TempDir Path directory) throws IOException {
    try (var cluster = new FaultyCluster(directory, 3)) {
      var _ = cutOff(cluster, cluster.start().follower(), 60);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void partition_costsLessThanTenSeconds(boolean ofLeader, @TempDir Path directory)
      throws IOException {
    try (var cluster = new FaultyCluster(directory, 3)) {
      cluster.start();
      MemberProcess degraded = ofLeader ? cluster.leader() : cluster.follower();
      assertThat(cutOff(cluster, degraded, 15)).isLessThan(Duration.ofSeconds(10));
      cluster.heal();
    }
  }

  private static Duration cutOff(FaultyCluster cluster, MemberProcess degraded, int ttlSeconds)
      throws IOException {
    try (LoadBalancer balancer = preferring(cluster, degraded);
        var client = new SteadyGoClient(balancer.endpoint(), "--ttl=" + ttlSeconds)) {
      cluster.network().isolate(degraded.name());
      awaitWrites(cluster, cluster.member(cluster.indexOf(degraded) + 1));
      client.finish();
      assertThat(page(degraded, "/readyz"))
          .contains("this member is degraded: it has been cut off");
      assertThat(page(degraded, "/metrics"))
          .contains("kvorum_member_degraded{symptom=\"partitioned\"} 1");
      return client.timeWithoutWrites();
    }
  }

  @Test
  void waitingWrite_isRepeatedElsewhereBeforeItsTimeout(@TempDir Path directory)
      throws IOException {
    try (var cluster = new FaultyCluster(directory, 3);
        LoadBalancer balancer = preferring(cluster, cluster.start().follower())) {
      MemberProcess degraded = cluster.follower();
      cluster.network().isolate(degraded.name());
      // The load balancer needs two more seconds to notice.
      Await.until("it has no leader", BOUND, () -> cluster.status(degraded).getLeader() == 0);
      Program.Result put =
          Program.command(
                  "etcdctl",
                  "--endpoints=" + balancer.endpoint(),
                  "--command-timeout=7s",
                  "put",
                  "k",
                  "v")
              .run(BOUND);
      assertThat(put.exitCode()).as(put.errors()).isZero();
      assertThat(revision(cluster, cluster.leader())).isEqualTo(2);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void memberWithSlowSyncs_keepsItsClients_andDoesNotLead(boolean led, @TempDir Path directory)
      throws IOException {
    try (var cluster = new FaultyCluster(directory, 3)) {
      MemberProcess slow = led ? cluster.start().leader() : cluster.start().follower();
      try (LoadBalancer balancer = preferring(cluster, slow);
          var client = new SteadyGoClient(balancer.endpoint(), "--ttl=10");
          Program _ = slow.delaySyncs("150ms")) {
        slow.program().awaitLine(IS_UNREADY, BOUND);
        Pacing.pause(Duration.ofSeconds(15));
        assertThat(slow.program().errors()).doesNotContain(DRAINS_CLIENTS);
        assertThat(page(slow, "/metrics")).contains("mvcc_watcher_total 1");
        assertThat(client.finish()).contains("failed calls: 0 ");
        assertThat(cluster.leader()).isNotSameAs(slow);
        assertThat(page(slow, "/readyz")).contains("a sync of its log takes");
        assertThat(page(slow, "/health")).contains("true");
      }
    }
  }

  @Test
  void distantFollower_staysReady(@TempDir Path directory) throws IOException {
    try (var cluster = new FaultyCluster(directory, 3)) {
      MemberProcess distant = cluster.start().follower();
      try (var client = new SteadyGoClient(distant.endpoint())) {
        awaitWrites(cluster, distant);
        cluster.network().moveAway(distant.name(), Duration.ofMillis(200), 100);
        Pacing.pause(Duration.ofSeconds(40));
        assertThat(client.finish()).contains("failed calls: 0 ");
        assertThat(distant.program().errors()).doesNotContain(IS_UNREADY);
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"false, true, true", "false, false, true", "false, true, false", "true, true, true"})
  void memberThatLosesLargePackets_drainsItsClients(
      boolean leads, boolean inbound, boolean outbound, @TempDir Path directory)
      throws IOException {
    try (var cluster = new FaultyCluster(directory, 3)) {
      MemberProcess failing = leads ? cluster.start().leader() : cluster.start().follower();
      if (inbound) {
        cluster.network().inbound(failing.name(), way -> way.losePacketsOver(1_400));
      }
      if (outbound) {
        cluster.network().outbound(failing.name(), way -> way.losePacketsOver(1_400));
      }
      try (LoadBalancer balancer = preferring(cluster, leads ? cluster.follower() : failing)) {
        String[] put = {"--endpoints=" + balancer.endpoint(), "put", "k", "v".repeat(2_000)};
        assertThat(etcdctl(put)).isEmpty();
        failing.program().awaitLine(DRAINS_CLIENTS, Duration.ofSeconds(30));
        assertThat(etcdctl(put)).contains("OK");
        cluster.network().heal();
        Await.until("it is ready", BOUND, () -> page(failing, "/readyz").startsWith("ok"));
      }
    }
  }

  @Test
  void shortStallOfASlowMember_costsNoLock(@TempDir Path directory) throws IOException {
    try (var cluster = new FaultyCluster(directory, 3)) {
      MemberProcess degraded = cluster.start().follower();
      try (var client = new SteadyGoClient(degraded.endpoint(), "--ttl=5")) {
        try (Program _ = degraded.delaySyncs("300ms")) {
          degraded.program().awaitLine(IS_UNREADY, BOUND);
        }
        try (Program _ = degraded.delaySyncs("300s")) {
          Pacing.pause(Duration.ofSeconds(25));
        }
        awaitWrites(cluster, degraded);
        client.finish();
      }
    }
  }

  @Test
  void loneClientWithAPassword_keepsItsLeaseOnAHungDisk(@TempDir Path directory)
      throws IOException {
    try (var cluster = new FaultyCluster(directory, 3)) {
      MemberProcess degraded = cluster.start().follower();
      String only = "--endpoints=" + degraded.endpoint();
      String leader = "--endpoints=" + cluster.leader().endpoint();
      String root = "--user=root:old";
      String lease = etcdctl(only, "lease", "grant", "15").split(" ", 3)[1];
      var _ = etcdctl(only, "user", "add", "root:old");
      var _ = etcdctl(only, "auth", "enable");
      try (var writer =
              Program.command(
                      "sh",
                      "-c",
                      "while sleep 1; do etcdctl \"$@\" put a 1; done",
                      "sh",
                      leader,
                      root)
                  .start();
          var renewer =
              Program.command("etcdctl", LONG_TIMEOUT, only, root, "lease", "keep-alive", lease)
                  .start()) {
        renewer.awaitLine("keepalived", BOUND);
        try (Program _ = degraded.delaySyncs("300s")) {
          degraded.program().awaitLine(DRAINS_CLIENTS, BOUND);
          awaitRenewalsBeyondTheTtl(renewer);

          assertThat(etcdctl(leader, root, "lease", "list")).contains(lease);
          Program.Result read =
              Program.command("etcdctl", only, root, "get", "a", "--consistency=s", "-wjson")
                  .withLongTimeouts()
                  .run(BOUND);
          assertThat(read.output())
              .as("%s%s", read.errors(), degraded.program().errors())
              .contains("header");
          writer.kill();
          assertThat(etcdctl(leader, root, "role", "add", "missed")).contains("created");
          assertThat(etcdctl(only, root, "get", "a", "--consistency=s", "-wjson")).isNotEmpty();
          var _ =
              Program.command(
                      "etcdctl", leader, root, "user", "passwd", "root", "--interactive=false")
                  .run("new\n".getBytes(StandardCharsets.UTF_8), BOUND);
          assertThat(etcdctl(only, root, "get", "a", "--consistency=s", "-wjson")).isEmpty();
        }
      }
    }
  }

  @Test
  void loneClientWithAPassword_keepsItsLeaseBehindABlockedPort(@TempDir Path directory)
      throws IOException {
    try (var cluster = new FaultyCluster(directory, 3)) {
      MemberProcess degraded = cluster.start().follower();
      String only = "--endpoints=" + degraded.endpoint();
      String leader = "--endpoints=" + cluster.leader().endpoint();
      String root = "--user=root:secret";
      var _ = etcdctl(only, "user", "add", "root:secret");
      var _ = etcdctl(only, "auth", "enable");
      String lease = etcdctl(only, root, "lease", "grant", "15").split(" ", 3)[1];
      try (var renewer =
          Program.command("etcdctl", LONG_TIMEOUT, only, root, "lease", "keep-alive", lease)
              .start()) {
        renewer.awaitLine("keepalived", BOUND);
        cluster.network().blockPort(degraded.name());
        assertThat(etcdctl(leader, root, "role", "add", "missed")).contains("created");
        degraded.program().awaitLine(DRAINS_CLIENTS, BOUND);
        awaitRenewalsBeyondTheTtl(renewer);

        assertThat(etcdctl(leader, root, "lease", "list")).contains(lease);
        assertThat(etcdctl(only, "--user=root:guess", "get", "a", "--consistency=s", "-wjson"))
            .isEmpty();
        degraded.program().awaitLine("rejected login", BOUND);
      }
    }
  }

  @Test
  void needlessPassword_costsNoLease(@TempDir Path directory) throws IOException {
    try (var cluster = new FaultyCluster(directory, 3)) {
      MemberProcess degraded = cluster.start().follower();
      String only = "--endpoints=" + degraded.endpoint();
      String leader = "--endpoints=" + cluster.leader().endpoint();
      String root = "--user=root:secret";
      var _ = etcdctl(only, "user", "add", "root:secret");
      String lease = etcdctl(only, "lease", "grant", "15").split(" ", 3)[1];
      try (var renewer =
          Program.command("etcdctl", LONG_TIMEOUT, only, root, "lease", "keep-alive", lease)
              .start()) {
        renewer.awaitLine("keepalived", BOUND);
        cluster.network().blockPort(degraded.name());
        degraded.program().awaitLine(DRAINS_CLIENTS, BOUND);
        awaitRenewalsBeyondTheTtl(renewer);

        assertThat(etcdctl(leader, "lease", "list")).contains(lease);
        assertThat(etcdctl(leader, "auth", "enable")).contains("Enabled");
        assertThat(etcdctl(only, "--user=root:guess", "get", "a", "--consistency=s", "-wjson"))
            .isEmpty();
      }
    }
  }

  @Test
  void loneClientWithAPassword_keepsItsWatchInAPartition(@TempDir Path directory)
      throws IOException {
    try (var cluster = new FaultyCluster(directory, 3)) {
      MemberProcess degraded = cluster.start().follower();
      String only = "--endpoints=" + degraded.endpoint();
      String root = "--user=root:secret";
      var _ = etcdctl(only, "user", "add", "root:secret");
      var _ = etcdctl(only, "auth", "enable");
      try (var client = new SteadyGoClient(degraded.endpoint(), root, "--ttl=600")) {
        cluster.network().isolate(degraded.name());
        Program.Result login =
            Program.command("etcdctl", LONG_TIMEOUT, only, root, "get", "a").run(BOUND);
        degraded.program().awaitLine(DRAINS_CLIENTS, BOUND);
        // The fault outlasts the hundred attempts that the Go client makes for one call.
        Pacing.pause(Duration.ofSeconds(60));
        cluster.network().heal();
        Await.until("it is ready", BOUND, () -> page(degraded, "/readyz").startsWith("ok"));
        client.finish();
        assertThat(login.errors()).contains("cannot serve a login now");
      }
    }
  }

  @Test
  void staleAccounts_admitNoFormerRoot_andCostNoLease(@TempDir Path directory) throws IOException {
    try (var cluster = new FaultyCluster(directory, 3)) {
      MemberProcess degraded = cluster.start().follower();
      String only = "--endpoints=" + degraded.endpoint();
      String sound = cluster.leader().endpoint();
      String leader = "--endpoints=" + sound;
      String root = "--user=root:secret";
      var _ = etcdctl(only, "user", "add", "root:secret");
      var _ = etcdctl(only, "user", "add", "former:secret");
      var _ = etcdctl(only, "user", "grant-role", "former", "root");
      var _ = etcdctl(only, "auth", "enable");
      String lease = etcdctl(only, root, "lease", "grant", "15").split(" ", 3)[1];
      try (var renewer =
              Program.command(
                      "etcdctl",
                      LONG_TIMEOUT,
                      only,
                      "--user=former:secret",
                      "lease",
                      "keep-alive",
                      lease)
                  .start();
          var _ = new SteadyGoClient(sound, root);
          Program _ = degraded.delaySyncs("300s")) {
        degraded.program().awaitLine(DRAINS_CLIENTS, BOUND);
        assertThat(etcdctl(leader, root, "user", "revoke-role", "former", "root"))
            .contains("revoked");
        var _ =
            etcdctl(
                only,
                "--user=former:secret",
                "member",
                "add",
                "x",
                "--learner",
                "--peer-urls=http://added:1");
        assertThat(etcdctl(leader, root, "member", "list"))
            .contains(degraded.name())
            .doesNotContain("added");
        awaitRenewalsBeyondTheTtl(renewer);

        assertThat(etcdctl(leader, root, "auth", "disable")).contains("Disabled");
        awaitRenewalsBeyondTheTtl(renewer);
      }
    }
  }

  @Test
  void formerRoot_staysOutWhenAStaleMemberRecovers(@TempDir Path directory) throws IOException {
    try (var cluster = new FaultyCluster(directory, 3)) {
      MemberProcess degraded = cluster.start().follower();
      MemberProcess leader = cluster.leader();
      MemberProcess third = cluster.member(3 - cluster.indexOf(degraded) - cluster.indexOf(leader));
      String only = "--endpoints=" + degraded.endpoint();
      String sound = "--endpoints=" + leader.endpoint();
      String root = "--user=root:secret";
      var _ = etcdctl(only, "user", "add", "root:secret");
      var _ = etcdctl(only, "user", "add", "former:secret");
      var _ = etcdctl(only, "user", "grant-role", "former", "root");
      var _ = etcdctl(only, "auth", "enable");
      try (var client = new StoreClient(degraded.endpoint());
          var _ = new SteadyGoClient(leader.endpoint(), root);
          Program _ = degraded.delaySyncs("300s")) {
        degraded.program().awaitLine(DRAINS_CLIENTS, BOUND);
        assertThat(etcdctl(sound, root, "user", "revoke-role", "former", "root"))
            .contains("revoked");
        var login =
            AuthenticateRequest.newBuilder().setName("former").setPassword("secret").build();
        var headers = new Metadata();
        headers.put(
            Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER),
            AuthGrpc.newBlockingStub(client.channel()).authenticate(login).getToken());

        cluster.network().isolate(third.name());
        degraded.program().awaitLine("no longer counts as degraded", BOUND);

        var former =
            MaintenanceGrpc.newBlockingStub(client.channel())
                .withDeadlineAfter(BOUND)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
        assertThatThrownBy(() -> former.hash(HashRequest.getDefaultInstance()))
            .hasMessageContaining("request timed out");
      }
    }
  }

  /// Such a client logs in at one member, and opens its stream at the next.
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void clientsWithAPasswordAndTwoMembers_keepTheirLeases(boolean disables, @TempDir Path directory)
      throws IOException {
    try (var cluster = new FaultyCluster(directory, 3);
        var closer = Closer.create()) {
      MemberProcess degraded = cluster.start().follower();
      String sound = cluster.leader().endpoint();
      String both = "--endpoints=" + degraded.endpoint() + "," + sound;
      String root = "--user=root:secret";
      var _ = etcdctl(both, "user", "add", "root:secret");
      var _ = etcdctl(both, "auth", "enable");
      var renewers = new ArrayList<Program>();
      for (int i = 0; i < 40; i++) {
        String lease = etcdctl(both, root, "lease", "grant", "12").split(" ", 3)[1];
        var renewer =
            Program.command("etcdctl", LONG_TIMEOUT, both, root, "lease", "keep-alive", lease)
                .start();
        closer.register(renewer::close);
        renewer.awaitLine("keepalived", BOUND);
        renewers.add(renewer);
      }
      try (var _ = new SteadyGoClient(sound, root);
          Program _ = degraded.delaySyncs("300s")) {
        if (disables) {
          degraded.program().awaitLine("is degraded", BOUND);
          assertThat(etcdctl("--endpoints=" + sound, root, "auth", "disable")).contains("Disabled");
        }
        degraded.program().awaitLine(DRAINS_CLIENTS, BOUND);
        awaitRenewalsBeyondTheTtl(renewers.getFirst());
        awaitRenewalsBeyondTheTtl(renewers.getLast());
        assertThat(renewers).noneMatch(renewer -> renewer.output().contains("expired"));
      }
    }
  }

  @Test
  void slowMember_servesUsersWhoseRolesHaveJustChanged(@TempDir Path directory) throws IOException {
    try (var cluster = new FaultyCluster(directory, 3)) {
      MemberProcess degraded = cluster.start().follower();
      String only = "--endpoints=" + degraded.endpoint();
      String sound = cluster.leader().endpoint();
      String leader = "--endpoints=" + sound;
      String root = "--user=root:secret";
      var _ = etcdctl(leader, "user", "add", "root:secret");
      var _ = etcdctl(leader, "user", "add", "app:secret");
      var _ = etcdctl(leader, "role", "add", "app");
      var _ = etcdctl(leader, "user", "grant-role", "app", "app");
      var _ = etcdctl(leader, "auth", "enable");
      try (var _ = new SteadyGoClient(sound, root);
          Program _ = degraded.delaySyncs("1500ms")) {
        degraded.program().awaitLine(IS_UNREADY, BOUND);
        for (String key : List.of("a", "b", "c")) {
          var _ = etcdctl(leader, root, "put", key, "visible");
          var _ = etcdctl(leader, root, "role", "grant-permission", "app", "read", key);
          try (Program watch =
              Program.command(
                      "etcdctl", LONG_TIMEOUT, only, "--user=app:secret", "watch", "--rev=1", key)
                  .start()) {
            watch.awaitLine("visible", BOUND);
          }
        }
        var _ = etcdctl(leader, root, "user", "grant-role", "app", "root");
        assertThat(etcdctl(only, "--user=app:secret", "user", "add", "new:secret"))
            .contains("created");
      }
    }
  }

  /// The client renews after a third of the TTL. The first renewal may still use the old stream.
  private static void awaitRenewalsBeyondTheTtl(Program renewer) {
    LongSupplier renewals =
        () -> renewer.output().lines().filter(line -> line.contains("keepalived")).count();
    long before = renewals.getAsLong();
    renewer.awaitWhileAlive("five more renewals", BOUND, () -> renewals.getAsLong() >= before + 5);
  }

  private static String etcdctl(String... words) {
    return Program.command("etcdctl", LONG_TIMEOUT).with(words).run(BOUND).output();
  }

  @Test
  void idleWatch_resumesAlthoughItsRevisionIsCompacted(@TempDir Path directory) throws IOException {
    try (var cluster = new FaultyCluster(directory, 3)) {
      MemberProcess degraded = cluster.start().follower();
      String only = "--endpoints=" + degraded.endpoint();
      try (Program watch = Program.command("etcdctl", only, "watch", "--rev=1", "idle").start()) {
        var _ = Program.command("etcdctl", only, "put", "idle", "before").run(BOUND);
        watch.awaitLine("before", BOUND);
        try (var _ = new SteadyGoClient(cluster.leader().endpoint())) {
          awaitWrites(cluster, degraded);
          assertThat(Program.command("etcdctl", only, "compact", "9").run(BOUND).exitCode())
              .isZero();
          try (Program _ = degraded.delaySyncs("300s")) {
            degraded.program().awaitLine(DRAINS_CLIENTS, BOUND);
            // The fault outlasts two rounds of sending away.
            Pacing.pause(Duration.ofSeconds(4));
          }
        }
        var _ = Program.command("etcdctl", only, "put", "idle", "after").run(BOUND);
        watch.awaitLine("after", BOUND);
      }
    }
  }

  @Test
  void clientOfOnlyAMemberWithABlockedPort_keepsItsLock(@TempDir Path directory)
      throws IOException {
    try (var cluster = new FaultyCluster(directory, 3);
        var client = new SteadyGoClient(cluster.start().leader().endpoint(), "--ttl=10")) {
      cluster.network().blockPort(cluster.leader().name());
      Pacing.pause(Duration.ofSeconds(20));
      cluster.heal();
      client.finish();
    }
  }

  /// All clients share an address. One of them knows only the member that is cut off.
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void waitingLock_sitsOutOnlyAShortFault(boolean heals, @TempDir Path directory)
      throws IOException {
    try (var cluster = new FaultyCluster(directory, 3)) {
      MemberProcess degraded = cluster.start().follower();
      try (var holder = new StoreClient(cluster.leader().endpoint());
          var waiter = new StoreClient(degraded.endpoint());
          var _ = new SteadyGoClient(degraded.endpoint())) {
        var locks = LockGrpc.newBlockingStub(holder.channel());
        ByteString key = locks.lock(lockWithLease(holder, 600)).getKey();
        var patient = LockGrpc.newFutureStub(waiter.channel()).lock(lockWithLease(holder, 600));
        var brief = LockGrpc.newFutureStub(waiter.channel()).lock(lockWithLease(holder, 10));
        awaitWrites(cluster, degraded);
        cluster.network().isolate(degraded.name());
        degraded.program().awaitLine(DRAINS_CLIENTS, BOUND);
        Await.until("the call with a TTL of 10 s has ended", Duration.ofSeconds(3), brief::isDone);
        if (heals) {
          cluster.heal();
          var _ = locks.unlock(UnlockRequest.newBuilder().setKey(key).build());
          assertThat(patient).succeedsWithin(BOUND);
        } else {
          Await.until("the other call has ended", Duration.ofSeconds(10), patient::isDone);
        }
      }
    }
  }

  private static LockRequest lockWithLease(StoreClient client, long ttlSeconds) {
    var grant = LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).build();
    long lease = LeaseGrpc.newBlockingStub(client.channel()).leaseGrant(grant).getID();
    return LOCK.toBuilder().setLease(lease).build();
  }

  @Test
  void lockCallThatIsEnded_leavesTheLockThatItsClientGotElsewhere(@TempDir Path directory)
      throws IOException {
    try (var cluster = new FaultyCluster(directory, 3);
        var other = new StoreClient(cluster.start().leader().endpoint());
        var waiter = new StoreClient(cluster.follower().endpoint())) {
      MemberProcess degraded = cluster.follower();
      var locks = LockGrpc.newBlockingStub(other.channel());
      LockRequest request = lockWithLease(other, 600);
      ByteString first = locks.lock(LOCK).getKey();
      var waiting = LockGrpc.newFutureStub(waiter.channel()).lock(request);
      Await.until("it waits for the lock", BOUND, () -> revision(cluster, degraded) == 3);
      try (Program _ = degraded.delaySyncs("300s");
          var _ = new SteadyGoClient(cluster.leader().endpoint())) {
        degraded.program().awaitLine("is degraded", BOUND);
        var _ = locks.unlock(UnlockRequest.newBuilder().setKey(first).build());
        var held = RangeRequest.newBuilder().setKey(locks.lock(request).getKey()).build();
        assertThat(waiting).failsWithin(BOUND);
        awaitWrites(cluster, cluster.leader());
        assertThat(KVGrpc.newBlockingStub(other.channel()).range(held).getCount()).isOne();
      }
    }
  }

  @Test
  void waiterBehindABlockedPort_doesNotBlockTheLockForever(@TempDir Path directory)
      throws IOException {
    try (var cluster = new FaultyCluster(directory, 3);
        var other = new StoreClient(cluster.start().leader().endpoint())) {
      MemberProcess degraded = cluster.follower();
      var locks = LockGrpc.newBlockingStub(other.channel());
      ByteString key = locks.lock(LOCK).getKey();
      try (Program _ =
          Program.command("etcdctl", "--endpoints=" + degraded.endpoint(), "lock", "lock")
              .start()) {
        Await.until("it waits for the lock", BOUND, () -> revision(cluster, degraded) == 3);
        cluster.network().blockPort(degraded.name());
        var _ = locks.unlock(UnlockRequest.newBuilder().setKey(key).build());
        MemberProcess sound = cluster.leader();
        Await.until(
            "its lease has ended",
            Duration.ofMinutes(2),
            Duration.ofSeconds(1),
            () -> revision(cluster, sound) == 5);
      }
    }
  }

  @Test
  void waiterOnAStalledDisk_doesNotBlockTheLockForever(@TempDir Path directory) throws IOException {
    try (var cluster = new FaultyCluster(directory, 3);
        var other = new StoreClient(cluster.start().leader().endpoint())) {
      MemberProcess sound = cluster.leader();
      MemberProcess degraded = cluster.follower();
      var locks = LockGrpc.newBlockingStub(other.channel());
      ByteString key = locks.lock(LOCK).getKey();
      try (Program _ =
          Program.command("etcdctl", "--endpoints=" + degraded.endpoint(), "lock", "lock")
              .start()) {
        Await.until("it waits for the lock", BOUND, () -> revision(cluster, degraded) == 3);
        try (Program _ = degraded.delaySyncs("300s")) {
          try (var _ = new SteadyGoClient(sound.endpoint())) {
            degraded.program().awaitLine(DRAINS_CLIENTS, BOUND);
          }
          var _ = locks.unlock(UnlockRequest.newBuilder().setKey(key).build());
          var next =
              Program.command("etcdctl", "--endpoints=" + sound.endpoint(), "lock", "lock", "true");
          assertThat(next.run(Duration.ofMinutes(3)).exitCode()).isZero();
        }
      }
    }
  }

  @Test
  void lostQuorum_drainsNoClient_andLetsProbesWait(@TempDir Path directory) throws IOException {
    try (var cluster = new FaultyCluster(directory, 3);
        var client = new SteadyGoClient(cluster.start().member(0).endpoint())) {
      cluster.network().isolate(cluster.member(0).name());
      cluster.network().isolate(cluster.member(1).name());
      Pacing.pause(Duration.ofSeconds(8));
      // A probe that failed at once would empty the Service in seconds.
      long began = System.nanoTime();
      assertThat(page(cluster.member(0), "/readyz")).contains("[-]linearizable_read");
      assertThat(Duration.ofNanos(System.nanoTime() - began)).isGreaterThan(Duration.ofSeconds(6));
      assertThat(cluster.logTails()).doesNotContain("is degraded");
      cluster.heal();
      awaitWrites(cluster, cluster.member(0));
      client.finish();
      assertThat(cluster.logTails()).doesNotContain(DRAINS_CLIENTS);
    }
  }

  @Test
  void clientOfAllMembers_losesNothing(@TempDir Path directory) throws IOException {
    try (var cluster = new FaultyCluster(directory, 3)) {
      MemberProcess degraded = cluster.start().follower();
      var all = IntStream.range(0, 3).mapToObj(i -> cluster.member(i).endpoint()).toList();
      try (var client = new SteadyGoClient(String.join(",", all), "--ttl=10")) {
        try (Program _ = degraded.delaySyncs("300s")) {
          degraded.program().awaitLine(DRAINS_CLIENTS, BOUND);
          // The member is stuck for longer than the TTL.
          Pacing.pause(Duration.ofSeconds(80));
        }
        awaitWrites(cluster, degraded);
        client.finish();
      }
    }
  }

  private static LoadBalancer preferring(FaultyCluster cluster, MemberProcess first)
      throws IOException {
    return new LoadBalancer(
        IntStream.range(0, cluster.size())
            .mapToObj(i -> cluster.member(cluster.indexOf(first) + i))
            .toList());
  }

  private static void awaitWrites(FaultyCluster cluster, MemberProcess member) {
    long before = revision(cluster, member);
    Await.until(
        "the client writes again",
        Duration.ofMinutes(1),
        Duration.ofMillis(250),
        () -> revision(cluster, member) > before + 25);
  }

  private static long revision(FaultyCluster cluster, MemberProcess member) {
    return cluster.status(member).getHeader().getRevision();
  }

  private static String page(MemberProcess member, String path) throws IOException {
    return Http.get("http://" + member.endpoint() + path).body();
  }
}
