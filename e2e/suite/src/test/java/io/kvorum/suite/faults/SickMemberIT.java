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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Clients behind a load balancer leave a member that is half alive, and nobody else is worse off.
/// Only the nightly tests judge how long that takes.
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("store")
final class SickMemberIT {
  private static final String DRAINS_CLIENTS = "sends its clients away";
  private static final String PATIENT = "--dial-timeout=10s";
  private static final LockRequest LOCK =
      LockRequest.newBuilder().setName(ByteString.copyFromUtf8("lock")).build();

  @Test
  void clientOfACutOffFollower_goesOnElsewhere(@TempDir Path folder) throws IOException {
    try (var cluster = new FaultyCluster(folder, 3)) {
      var _ = cutOff(cluster, cluster.start().follower(), 60);
    }
  }

  @Tag("nightly")
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void partition_costsLessThanTenSeconds(boolean ofLeader, @TempDir Path folder)
      throws IOException {
    try (var cluster = new FaultyCluster(folder, 3)) {
      cluster.start();
      MemberProcess sick = ofLeader ? cluster.leader() : cluster.follower();
      assertThat(cutOff(cluster, sick, 15)).isLessThan(Duration.ofSeconds(10));
      cluster.heal();
    }
  }

  private static Duration cutOff(FaultyCluster cluster, MemberProcess sick, int ttlSeconds)
      throws IOException {
    try (LoadBalancer balancer = preferring(cluster, sick);
        var client = new SteadyGoClient(balancer.endpoint(), "--ttl=" + ttlSeconds)) {
      cluster.network().isolate(sick.name());
      awaitWrites(cluster, cluster.member(cluster.indexOf(sick) + 1));
      client.finish();
      assertThat(page(sick, "/readyz")).contains("this member is sick: it has been cut off");
      assertThat(page(sick, "/metrics")).contains("kvorum_member_degraded{symptom=\"partitioned\"} 1");
      return client.timeWithoutWrites();
    }
  }

  @Test
  @Tag("nightly")
  void waitingWrite_isRepeatedElsewhereBeforeItsTimeout(@TempDir Path folder) throws IOException {
    try (var cluster = new FaultyCluster(folder, 3);
        LoadBalancer balancer = preferring(cluster, cluster.start().follower())) {
      MemberProcess sick = cluster.follower();
      cluster.network().isolate(sick.name());
      // The load balancer needs two more seconds to notice.
      Await.until("it has no leader", BOUND, () -> cluster.status(sick).getLeader() == 0);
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

  @Test
  @Tag("nightly")
  void leaderWithSlowSyncs_losesLeadershipAndClients(@TempDir Path folder) throws IOException {
    try (var cluster = new FaultyCluster(folder, 3)) {
      MemberProcess sick = cluster.start().leader();
      MemberProcess sound = cluster.follower();
      try (LoadBalancer balancer = preferring(cluster, sick);
          var client = new SteadyGoClient(balancer.endpoint(), "--ttl=10");
          Program _ = delaySyncs(sick, "300ms")) {
        long began = System.nanoTime();
        sick.program().awaitLine(DRAINS_CLIENTS, BOUND);
        Await.until(
            "the client has left",
            BOUND,
            Duration.ofMillis(500),
            () -> page(sick, "/metrics").contains("mvcc_watcher_total 0"));
        Duration took = Duration.ofNanos(System.nanoTime() - began);
        awaitWrites(cluster, sound);
        assertThat(page(sick, "/metrics")).contains("mvcc_watcher_total 0");
        assertThat(client.finish()).contains("failed calls: 0 ");
        assertThat(cluster.leader()).isNotSameAs(sick);
        assertThat(page(sick, "/readyz")).contains("a sync of its log takes");
        assertThat(took).isLessThan(Duration.ofSeconds(30));
      }
    }
  }

  @Test
  @Tag("nightly")
  void clientsOfOnlyTheSlowMember_loseNothing(@TempDir Path folder) throws IOException {
    try (var cluster = new FaultyCluster(folder, 3)) {
      MemberProcess sick = cluster.start().follower();
      try (var client = new SteadyGoClient(sick.endpoint(), "--ttl=5");
          Program _ = delaySyncs(sick, "300ms")) {
        sick.program().awaitLine(DRAINS_CLIENTS, BOUND);
        assertThat(page(sick, "/health")).contains("true");
        // The fault outlasts four rounds of sending away.
        Pacing.pause(Duration.ofSeconds(16));
        assertThat(client.finish()).contains("failed calls: 0 ");
      }
    }
  }

  @Test
  @Tag("nightly")
  void shortStallOfASlowMember_costsNoLock(@TempDir Path folder) throws IOException {
    try (var cluster = new FaultyCluster(folder, 3)) {
      MemberProcess sick = cluster.start().follower();
      try (var client = new SteadyGoClient(sick.endpoint(), "--ttl=5")) {
        try (Program _ = delaySyncs(sick, "300ms")) {
          sick.program().awaitLine(DRAINS_CLIENTS, BOUND);
          // The stall begins just before the last round of sending away.
          Pacing.pause(Duration.ofSeconds(58));
        }
        try (Program _ = delaySyncs(sick, "300s")) {
          Pacing.pause(Duration.ofSeconds(25));
        }
        awaitWrites(cluster, sick);
        client.finish();
      }
    }
  }

  @Test
  @Tag("nightly")
  void loneClientWithAPassword_keepsItsLeaseOnAHungDisk(@TempDir Path folder) throws IOException {
    try (var cluster = new FaultyCluster(folder, 3)) {
      MemberProcess sick = cluster.start().follower();
      String only = "--endpoints=" + sick.endpoint();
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
              Program.command("etcdctl", PATIENT, only, root, "lease", "keep-alive", lease)
                  .start()) {
        renewer.awaitLine("keepalived", BOUND);
        try (Program _ = delaySyncs(sick, "300s")) {
          sick.program().awaitLine(DRAINS_CLIENTS, BOUND);
          awaitRenewalsBeyondTheTtl(renewer);

          assertThat(etcdctl(leader, root, "lease", "list")).contains(lease);
          Program.Result read =
              Program.command("etcdctl", only, root, "get", "a", "--consistency=s", "-wjson")
                  .patient()
                  .run(BOUND);
          assertThat(read.output())
              .as("%s%s", read.errors(), sick.program().errors())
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
  @Tag("nightly")
  void loneClientWithAPassword_keepsItsLeaseBehindABlockedPort(@TempDir Path folder)
      throws IOException {
    try (var cluster = new FaultyCluster(folder, 3)) {
      MemberProcess sick = cluster.start().follower();
      String only = "--endpoints=" + sick.endpoint();
      String leader = "--endpoints=" + cluster.leader().endpoint();
      String root = "--user=root:secret";
      var _ = etcdctl(only, "user", "add", "root:secret");
      var _ = etcdctl(only, "auth", "enable");
      String lease = etcdctl(only, root, "lease", "grant", "15").split(" ", 3)[1];
      try (var renewer =
          Program.command("etcdctl", PATIENT, only, root, "lease", "keep-alive", lease).start()) {
        renewer.awaitLine("keepalived", BOUND);
        cluster.network().blockPort(sick.name());
        assertThat(etcdctl(leader, root, "role", "add", "missed")).contains("created");
        sick.program().awaitLine(DRAINS_CLIENTS, BOUND);
        awaitRenewalsBeyondTheTtl(renewer);

        assertThat(etcdctl(leader, root, "lease", "list")).contains(lease);
        assertThat(etcdctl(only, "--user=root:guess", "get", "a", "--consistency=s", "-wjson"))
            .isEmpty();
        sick.program().awaitLine("rejected login", BOUND);
      }
    }
  }

  @Test
  @Tag("nightly")
  void needlessPassword_costsNoLease(@TempDir Path folder) throws IOException {
    try (var cluster = new FaultyCluster(folder, 3)) {
      MemberProcess sick = cluster.start().follower();
      String only = "--endpoints=" + sick.endpoint();
      String leader = "--endpoints=" + cluster.leader().endpoint();
      String root = "--user=root:secret";
      var _ = etcdctl(only, "user", "add", "root:secret");
      String lease = etcdctl(only, "lease", "grant", "15").split(" ", 3)[1];
      try (var renewer =
          Program.command("etcdctl", PATIENT, only, root, "lease", "keep-alive", lease).start()) {
        renewer.awaitLine("keepalived", BOUND);
        cluster.network().blockPort(sick.name());
        sick.program().awaitLine(DRAINS_CLIENTS, BOUND);
        awaitRenewalsBeyondTheTtl(renewer);

        assertThat(etcdctl(leader, "lease", "list")).contains(lease);
        assertThat(etcdctl(leader, "auth", "enable")).contains("Enabled");
        assertThat(etcdctl(only, "--user=root:guess", "get", "a", "--consistency=s", "-wjson"))
            .isEmpty();
      }
    }
  }

  @Test
  @Tag("nightly")
  void loneClientWithAPassword_keepsItsWatchInAPartition(@TempDir Path folder) throws IOException {
    try (var cluster = new FaultyCluster(folder, 3)) {
      MemberProcess sick = cluster.start().follower();
      String only = "--endpoints=" + sick.endpoint();
      String root = "--user=root:secret";
      var _ = etcdctl(only, "user", "add", "root:secret");
      var _ = etcdctl(only, "auth", "enable");
      try (var client = new SteadyGoClient(sick.endpoint(), root, "--ttl=600")) {
        cluster.network().isolate(sick.name());
        sick.program().awaitLine(DRAINS_CLIENTS, BOUND);
        // The fault outlasts four rounds of sending away, and then a login's timeout.
        Pacing.pause(Duration.ofSeconds(25));
        Program.Result login =
            Program.command("etcdctl", PATIENT, only, root, "get", "a").run(BOUND);
        cluster.network().heal();
        Await.until("it is ready", BOUND, () -> page(sick, "/readyz").startsWith("ok"));
        client.finish();
        assertThat(login.errors()).contains("cannot serve a login now");
      }
    }
  }

  @Test
  @Tag("nightly")
  void staleAccounts_admitNoFormerRoot_andCostNoLease(@TempDir Path folder) throws IOException {
    try (var cluster = new FaultyCluster(folder, 3)) {
      MemberProcess sick = cluster.start().follower();
      String only = "--endpoints=" + sick.endpoint();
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
                      PATIENT,
                      only,
                      "--user=former:secret",
                      "lease",
                      "keep-alive",
                      lease)
                  .start();
          var _ = new SteadyGoClient(sound, root);
          Program _ = delaySyncs(sick, "300s")) {
        sick.program().awaitLine(DRAINS_CLIENTS, BOUND);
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
            .contains(sick.name())
            .doesNotContain("added");
        awaitRenewalsBeyondTheTtl(renewer);

        assertThat(etcdctl(leader, root, "auth", "disable")).contains("Disabled");
        awaitRenewalsBeyondTheTtl(renewer);
      }
    }
  }

  @Test
  @Tag("nightly")
  void formerRoot_staysOutWhenAStaleMemberLeavesTheLadder(@TempDir Path folder) throws IOException {
    try (var cluster = new FaultyCluster(folder, 3)) {
      MemberProcess sick = cluster.start().follower();
      MemberProcess leader = cluster.leader();
      MemberProcess third = cluster.member(3 - cluster.indexOf(sick) - cluster.indexOf(leader));
      String only = "--endpoints=" + sick.endpoint();
      String sound = "--endpoints=" + leader.endpoint();
      String root = "--user=root:secret";
      var _ = etcdctl(only, "user", "add", "root:secret");
      var _ = etcdctl(only, "user", "add", "former:secret");
      var _ = etcdctl(only, "user", "grant-role", "former", "root");
      var _ = etcdctl(only, "auth", "enable");
      try (var client = new StoreClient(sick.endpoint());
          var _ = new SteadyGoClient(leader.endpoint(), root);
          Program _ = delaySyncs(sick, "300s")) {
        sick.program().awaitLine(DRAINS_CLIENTS, BOUND);
        assertThat(etcdctl(sound, root, "user", "revoke-role", "former", "root"))
            .contains("revoked");
        var login =
            AuthenticateRequest.newBuilder().setName("former").setPassword("secret").build();
        var headers = new Metadata();
        headers.put(
            Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER),
            AuthGrpc.newBlockingStub(client.channel()).authenticate(login).getToken());

        cluster.network().isolate(third.name());
        sick.program().awaitLine("no longer counts as sick", BOUND);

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
  @Tag("nightly")
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void clientsWithAPasswordAndTwoMembers_keepTheirLeases(boolean disables, @TempDir Path folder)
      throws IOException {
    try (var cluster = new FaultyCluster(folder, 3);
        var closer = Closer.create()) {
      MemberProcess sick = cluster.start().follower();
      String sound = cluster.leader().endpoint();
      String both = "--endpoints=" + sick.endpoint() + "," + sound;
      String root = "--user=root:secret";
      var _ = etcdctl(both, "user", "add", "root:secret");
      var _ = etcdctl(both, "auth", "enable");
      var renewers = new ArrayList<Program>();
      for (int i = 0; i < 40; i++) {
        String lease = etcdctl(both, root, "lease", "grant", "12").split(" ", 3)[1];
        var renewer =
            Program.command("etcdctl", PATIENT, both, root, "lease", "keep-alive", lease).start();
        closer.register(renewer::close);
        renewer.awaitLine("keepalived", BOUND);
        renewers.add(renewer);
      }
      try (var _ = new SteadyGoClient(sound, root);
          Program _ = delaySyncs(sick, "300s")) {
        if (disables) {
          sick.program().awaitLine("is sick", BOUND);
          assertThat(etcdctl("--endpoints=" + sound, root, "auth", "disable")).contains("Disabled");
        }
        sick.program().awaitLine(DRAINS_CLIENTS, BOUND);
        awaitRenewalsBeyondTheTtl(renewers.getFirst());
        awaitRenewalsBeyondTheTtl(renewers.getLast());
        assertThat(renewers).noneMatch(renewer -> renewer.output().contains("expired"));
      }
    }
  }

  @Test
  @Tag("nightly")
  void slowMember_servesUsersWhoseRolesHaveJustChanged(@TempDir Path folder) throws IOException {
    try (var cluster = new FaultyCluster(folder, 3)) {
      MemberProcess sick = cluster.start().follower();
      String only = "--endpoints=" + sick.endpoint();
      String sound = cluster.leader().endpoint();
      String leader = "--endpoints=" + sound;
      String root = "--user=root:secret";
      var _ = etcdctl(leader, "user", "add", "root:secret");
      var _ = etcdctl(leader, "user", "add", "app:secret");
      var _ = etcdctl(leader, "role", "add", "app");
      var _ = etcdctl(leader, "user", "grant-role", "app", "app");
      var _ = etcdctl(leader, "auth", "enable");
      try (var _ = new SteadyGoClient(sound, root);
          Program _ = delaySyncs(sick, "1500ms")) {
        sick.program().awaitLine(DRAINS_CLIENTS, BOUND);
        for (String key : List.of("a", "b", "c")) {
          var _ = etcdctl(leader, root, "put", key, "visible");
          var _ = etcdctl(leader, root, "role", "grant-permission", "app", "read", key);
          try (Program watch =
              Program.command(
                      "etcdctl", PATIENT, only, "--user=app:secret", "watch", "--rev=1", key)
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
    return Program.command("etcdctl", PATIENT).with(words).run(BOUND).output();
  }

  @Test
  @Tag("nightly")
  void idleWatch_resumesAlthoughItsRevisionIsCompacted(@TempDir Path folder) throws IOException {
    try (var cluster = new FaultyCluster(folder, 3)) {
      MemberProcess sick = cluster.start().follower();
      String only = "--endpoints=" + sick.endpoint();
      try (Program watch = Program.command("etcdctl", only, "watch", "--rev=1", "idle").start()) {
        var _ = Program.command("etcdctl", only, "put", "idle", "before").run(BOUND);
        watch.awaitLine("before", BOUND);
        try (var _ = new SteadyGoClient(cluster.leader().endpoint())) {
          awaitWrites(cluster, sick);
          assertThat(Program.command("etcdctl", only, "compact", "9").run(BOUND).exitCode())
              .isZero();
          try (Program _ = delaySyncs(sick, "300ms")) {
            sick.program().awaitLine(DRAINS_CLIENTS, BOUND);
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
  @Tag("nightly")
  void clientOfOnlyAMemberWithABlockedPort_keepsItsLock(@TempDir Path folder) throws IOException {
    try (var cluster = new FaultyCluster(folder, 3);
        var client = new SteadyGoClient(cluster.start().leader().endpoint(), "--ttl=10")) {
      cluster.network().blockPort(cluster.leader().name());
      Pacing.pause(Duration.ofSeconds(20));
      cluster.heal();
      client.finish();
    }
  }

  @Tag("nightly")
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void waitingLock_endsOnlyIfItsClientHasLeft(boolean leaves, @TempDir Path folder)
      throws IOException {
    try (var cluster = new FaultyCluster(folder, 3)) {
      MemberProcess sick = cluster.start().follower();
      MemberProcess sound = cluster.leader();
      try (LoadBalancer balancer = preferring(cluster, sick);
          var holder = new StoreClient(sound.endpoint());
          var waiter = new StoreClient(sick.endpoint());
          var _ = new SteadyGoClient(leaves ? balancer.endpoint() : sick.endpoint())) {
        var locks = LockGrpc.newBlockingStub(holder.channel());
        ByteString key = locks.lock(LOCK).getKey();
        var waiting = LockGrpc.newFutureStub(waiter.channel()).lock(LOCK);
        awaitWrites(cluster, sick);
        cluster.network().isolate(sick.name());
        sick.program().awaitLine(DRAINS_CLIENTS, BOUND);
        // The fault outlasts three rounds of sending away.
        Pacing.pause(Duration.ofSeconds(9));
        assertThat(waiting.isDone()).isEqualTo(leaves);
        if (!leaves) {
          cluster.heal();
          var _ = locks.unlock(UnlockRequest.newBuilder().setKey(key).build());
          assertThat(waiting).succeedsWithin(BOUND);
        }
      }
    }
  }

  @Test
  @Tag("nightly")
  void lockCallThatIsEnded_leavesTheLockThatItsClientGotElsewhere(@TempDir Path folder)
      throws IOException {
    try (var cluster = new FaultyCluster(folder, 3);
        var other = new StoreClient(cluster.start().leader().endpoint());
        var waiter = new StoreClient(cluster.follower().endpoint())) {
      MemberProcess sick = cluster.follower();
      var locks = LockGrpc.newBlockingStub(other.channel());
      var grant = LeaseGrantRequest.newBuilder().setTTL(600).build();
      long lease = LeaseGrpc.newBlockingStub(other.channel()).leaseGrant(grant).getID();
      var request = LOCK.toBuilder().setLease(lease).build();
      ByteString first = locks.lock(LOCK).getKey();
      var waiting = LockGrpc.newFutureStub(waiter.channel()).lock(request);
      Await.until("it waits for the lock", BOUND, () -> revision(cluster, sick) == 3);
      try (Program _ = delaySyncs(sick, "300s");
          var _ = new SteadyGoClient(cluster.leader().endpoint())) {
        sick.program().awaitLine("is sick", BOUND);
        var _ = locks.unlock(UnlockRequest.newBuilder().setKey(first).build());
        var held = RangeRequest.newBuilder().setKey(locks.lock(request).getKey()).build();
        assertThat(waiting).failsWithin(BOUND);
        awaitWrites(cluster, cluster.leader());
        assertThat(KVGrpc.newBlockingStub(other.channel()).range(held).getCount()).isOne();
      }
    }
  }

  @Test
  @Tag("nightly")
  void waiterBehindABlockedPort_doesNotBlockTheLockForever(@TempDir Path folder)
      throws IOException {
    try (var cluster = new FaultyCluster(folder, 3);
        var other = new StoreClient(cluster.start().leader().endpoint())) {
      MemberProcess sick = cluster.follower();
      var locks = LockGrpc.newBlockingStub(other.channel());
      ByteString key = locks.lock(LOCK).getKey();
      try (Program _ =
          Program.command("etcdctl", "--endpoints=" + sick.endpoint(), "lock", "lock").start()) {
        Await.until("it waits for the lock", BOUND, () -> revision(cluster, sick) == 3);
        cluster.network().blockPort(sick.name());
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
  @Tag("nightly")
  void waiterOnAStalledDisk_doesNotBlockTheLockForever(@TempDir Path folder) throws IOException {
    try (var cluster = new FaultyCluster(folder, 3);
        var other = new StoreClient(cluster.start().leader().endpoint())) {
      MemberProcess sound = cluster.leader();
      MemberProcess sick = cluster.follower();
      var locks = LockGrpc.newBlockingStub(other.channel());
      ByteString key = locks.lock(LOCK).getKey();
      try (Program _ =
          Program.command("etcdctl", "--endpoints=" + sick.endpoint(), "lock", "lock").start()) {
        Await.until("it waits for the lock", BOUND, () -> revision(cluster, sick) == 3);
        try (Program _ = delaySyncs(sick, "300s")) {
          try (var _ = new SteadyGoClient(sound.endpoint())) {
            sick.program().awaitLine(DRAINS_CLIENTS, BOUND);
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
  @Tag("nightly")
  void waitingLock_endsIfASlowMemberIsCutOffLater(@TempDir Path folder) throws IOException {
    try (var cluster = new FaultyCluster(folder, 3)) {
      MemberProcess sick = cluster.start().follower();
      try (var client = new StoreClient(sick.endpoint());
          Program _ = delaySyncs(sick, "300ms")) {
        var leases = LeaseGrpc.newBlockingStub(client.channel());
        var grant = LeaseGrantRequest.newBuilder().setTTL(600).build();
        var first = LOCK.toBuilder().setLease(leases.leaseGrant(grant).getID()).build();
        var second = LOCK.toBuilder().setLease(leases.leaseGrant(grant).getID()).build();
        var _ = LockGrpc.newBlockingStub(client.channel()).lock(first);
        var waiting = LockGrpc.newFutureStub(client.channel()).lock(second);
        try (var _ = new SteadyGoClient(cluster.leader().endpoint())) {
          sick.program().awaitLine(DRAINS_CLIENTS, BOUND);
        }
        // The slowdown outlasts all rounds of sending away.
        Pacing.pause(Duration.ofSeconds(72));
        assertThat(waiting.isDone()).isFalse();
        cluster.network().isolate(sick.name());
        Await.until("the call has ended", Duration.ofSeconds(40), waiting::isDone);
      }
    }
  }

  @Test
  @Tag("nightly")
  void lostQuorum_sendsNobodyAway_andLetsProbesWait(@TempDir Path folder) throws IOException {
    try (var cluster = new FaultyCluster(folder, 3);
        var client = new SteadyGoClient(cluster.start().member(0).endpoint())) {
      cluster.network().isolate(cluster.member(0).name());
      cluster.network().isolate(cluster.member(1).name());
      Pacing.pause(Duration.ofSeconds(8));
      // A probe that failed at once would empty the Service in seconds.
      long began = System.nanoTime();
      assertThat(page(cluster.member(0), "/readyz")).contains("[-]linearizable_read");
      assertThat(Duration.ofNanos(System.nanoTime() - began)).isGreaterThan(Duration.ofSeconds(6));
      assertThat(cluster.logTails()).doesNotContain("is sick");
      cluster.heal();
      awaitWrites(cluster, cluster.member(0));
      client.finish();
      assertThat(cluster.logTails()).doesNotContain(DRAINS_CLIENTS);
    }
  }

  @Test
  @Tag("nightly")
  void waitingLockOnASlowMember_survivesALostQuorum(@TempDir Path folder) throws IOException {
    try (var cluster = new FaultyCluster(folder, 3);
        var client = new StoreClient(cluster.start().follower().endpoint())) {
      MemberProcess sick = cluster.follower();
      MemberProcess leader = cluster.leader();
      var leases = LeaseGrpc.newBlockingStub(client.channel());
      var grant = LeaseGrantRequest.newBuilder().setTTL(600).build();
      var first = LOCK.toBuilder().setLease(leases.leaseGrant(grant).getID()).build();
      var second = LOCK.toBuilder().setLease(leases.leaseGrant(grant).getID()).build();
      var _ = LockGrpc.newBlockingStub(client.channel()).lock(first);
      var waiting = LockGrpc.newFutureStub(client.channel()).lock(second);
      try (Program _ = delaySyncs(sick, "900ms")) {
        try (var _ = new SteadyGoClient(leader.endpoint())) {
          sick.program().awaitLine(DRAINS_CLIENTS, BOUND);
        }
        // The quorum is lost just before the last round of sending away.
        Pacing.pause(Duration.ofMillis(61_500));
        assertThat(page(sick, "/readyz")).contains("is sick");
        assertThat(waiting).isNotDone();
        cluster.network().isolate(sick.name());
        cluster.network().isolate(leader.name());
        Pacing.pause(Duration.ofSeconds(18));
        assertThat(waiting).as("without a quorum").isNotDone();
      }
    }
  }

  @Test
  @Tag("nightly")
  void clientOfAllMembers_losesNothing(@TempDir Path folder) throws IOException {
    try (var cluster = new FaultyCluster(folder, 3)) {
      MemberProcess sick = cluster.start().follower();
      var all = IntStream.range(0, 3).mapToObj(i -> cluster.member(i).endpoint()).toList();
      try (var client = new SteadyGoClient(String.join(",", all), "--ttl=10")) {
        try (Program _ = delaySyncs(sick, "300s")) {
          sick.program().awaitLine(DRAINS_CLIENTS, BOUND);
          // The member is stuck for longer than the TTL.
          Pacing.pause(Duration.ofSeconds(80));
        }
        awaitWrites(cluster, sick);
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

  private static Program delaySyncs(MemberProcess member, String delay) {
    return Program.command(
            "strace",
            "-fqq",
            "-o/dev/null",
            "--trace=fdatasync",
            "--inject=fdatasync:delay_enter=" + delay,
            "-p" + member.program().pid())
        .start();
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
