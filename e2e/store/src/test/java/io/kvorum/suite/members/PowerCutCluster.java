package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.node.proto.etcd.CompactionRequest;
import io.kvorum.node.proto.etcd.DefragmentRequest;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.StatusRequest;
import io.kvorum.node.proto.etcd.StatusResponse;
import io.kvorum.node.proto.etcd.TxnRequest;
import io.kvorum.node.proto.etcd.TxnResponse;
import io.kvorum.suite.history.StoreClient;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Pacing;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.Future;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Three members that lose their power in the middle of some work.
final class PowerCutCluster implements AutoCloseable {
  private static final Duration BOUND = Duration.ofMinutes(2);

  /// A compaction of this many changes takes twenty steps.
  private static final int KEYS = 20_000;

  /// A snapshot has at least this many files, and each is synced.
  private static final int TRANSFER_SYNCS = 4;

  /// About how many syncs an installation takes, up to the reset of the log.
  private static final int INSTALLATION_SYNCS = 20;

  enum Activity {
    WRITES,
    COMPACTION,
    DEFRAGMENTATION,
    SNAPSHOT_TRANSFER,
    SNAPSHOT_INSTALLATION;

    /// The leader has no part in an installation.
    List<Victims> victims() {
      return this == SNAPSHOT_INSTALLATION
          ? List.of(Victims.FOLLOWER, Victims.ALL)
          : List.of(Victims.values());
    }
  }

  enum Victims {
    FOLLOWER,
    LEADER,
    ALL
  }

  private final List<PowerCutHost> hosts = new ArrayList<>();
  private final RandomGenerator random;

  PowerCutCluster(RandomGenerator random) {
    this.random = random;
  }

  void create(Path directory) throws IOException {
    for (int i = 0; i < 3; i++) {
      hosts.add(new PowerCutHost(directory, "infra" + i));
    }
    start(hosts);
  }

  List<PowerCutHost> hosts() {
    return hosts;
  }

  List<String> endpoints() {
    return hosts.stream().map(host -> host.member().endpoint()).toList();
  }

  /// Starts these members, and waits until all serve.
  void start(List<PowerCutHost> stopped) throws IOException {
    for (PowerCutHost host : stopped) {
      host.startMember(peers());
    }
    hosts.forEach(host -> host.member().awaitHealthy());
  }

  private String peers() {
    return hosts.stream().map(PowerCutHost::peer).collect(Collectors.joining(","));
  }

  /// Cuts the power and restarts the victims. Returns whether the cut interrupted the activity. The
  /// caller must keep writing.
  boolean cutDuring(Activity activity, Victims victims) throws Exception {
    PowerCutHost leader = leader();
    PowerCutHost follower = hosts.get((hosts.indexOf(leader) + random.nextInt(1, 3)) % 3);
    List<PowerCutHost> cut =
        switch (victims) {
          case FOLLOWER -> List.of(follower);
          case LEADER -> List.of(leader);
          case ALL -> hosts;
        };
    boolean hit =
        switch (activity) {
          case WRITES -> cutWrites(cut);
          case COMPACTION -> cutCompaction(cut);
          case DEFRAGMENTATION -> cutDefragmentation(cut);
          case SNAPSHOT_TRANSFER -> cutTransfer(cut, follower);
          case SNAPSHOT_INSTALLATION -> cutInstallation(cut, follower);
        };
    start(cut);
    return hit;
  }

  /// A hit: a sync of the log has not returned.
  private boolean cutWrites(List<PowerCutHost> cut) throws Exception {
    PowerCutHost host = cut.getFirst();
    int wanted = host.syncs().size() + random.nextInt(1, 50);
    host.awaitSyncs(syncs -> syncs.size() >= wanted);
    PowerCutHost.cut(cut, random.nextBoolean());
    return host.diedInSyncOf("/member/log/");
  }

  /// A hit: the member has applied the compaction, and has not reported the history as removed.
  private boolean cutCompaction(List<PowerCutHost> cut) throws Exception {
    try (var client = client(cut.getFirst())) {
      rewriteKeys(client);
      long revision = rewriteKeys(client);
      Future<?> call =
          KVGrpc.newFutureStub(client.channel())
              .compact(
                  CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
      Await.until("the compaction is applied", BOUND, () -> isCompacted(client, revision - 1));
      Pacing.pause(Duration.ofMillis(random.nextInt(100)));
      return cutCall(cut, call);
    }
  }

  private static boolean isCompacted(StoreClient client, long revision) {
    try {
      var _ =
          KVGrpc.newBlockingStub(client.channel())
              .range(
                  RangeRequest.newBuilder()
                      .setKey(ByteString.copyFromUtf8("any"))
                      .setRevision(revision)
                      .setSerializable(true)
                      .build());
      return false;
    } catch (StatusRuntimeException e) {
      return e.getStatus().getCode() == Status.Code.OUT_OF_RANGE;
    }
  }

  /// A hit: RocksDB has begun to flush and merge its files, and the call has no answer.
  private boolean cutDefragmentation(List<PowerCutHost> cut) throws Exception {
    PowerCutHost host = cut.getFirst();
    try (var client = client(host)) {
      rewriteKeys(client);
      int before = host.syncs().size();
      // A flush and a merge each sync at least a table, its directory and the manifest.
      int wanted = random.nextInt(1, 7);
      Future<?> call = defragment(client);
      host.awaitSyncs(syncs ->
          call.isDone()
              || syncs.stream().skip(before).filter(sync -> sync.contains("/member/state/")).count()
                  >= wanted);
      return cutCall(cut, call);
    }
  }

  private boolean cutCall(List<PowerCutHost> cut, Future<?> call) throws IOException {
    boolean wasRunning = !call.isDone();
    PowerCutHost.cut(cut, random.nextBoolean());
    Await.until("the call ends", BOUND, call::isDone);
    return wasRunning && call.state() == Future.State.FAILED;
  }

  /// A hit: the receiver has not begun to install, or the sender still has its checkpoint.
  private boolean cutTransfer(List<PowerCutHost> cut, PowerCutHost receiver) throws Exception {
    awaitSnapshot(receiver, "/fetched-", TRANSFER_SYNCS);
    PowerCutHost.cut(cut, random.nextBoolean());
    return cut.contains(receiver)
        ? receiver.syncs().stream().noneMatch(sync -> sync.contains("/INSTALLED"))
        : !cut.getFirst().files(".*/sending-.*").isEmpty();
  }

  /// A hit: the marker of an installation is on the disk.
  private boolean cutInstallation(List<PowerCutHost> cut, PowerCutHost receiver) throws Exception {
    awaitSnapshot(receiver, "/INSTALLED", INSTALLATION_SYNCS);
    PowerCutHost.cut(cut, random.nextBoolean());
    return !receiver.files(".*/INSTALLED").isEmpty();
  }

  /// Makes a member need a snapshot. Returns at one of the `count` syncs that begin with `file`.
  private void awaitSnapshot(PowerCutHost receiver, String file, int count) throws Exception {
    PowerCutHost.cut(List.of(receiver), random.nextBoolean());
    releaseLogs(hosts.stream().filter(host -> host != receiver).toList());
    int skipped = random.nextInt(count);
    receiver.startMember(peers());
    receiver.awaitSyncs(
        syncs -> syncs.stream().dropWhile(sync -> !sync.contains(file)).count() > skipped);
  }

  /// Writes and flushes until these members have none of their present segments.
  private void releaseLogs(List<PowerCutHost> running) throws Exception {
    var segments = new ArrayList<Path>();
    for (PowerCutHost host : running) {
      try (Stream<Path> files = Files.list(host.member().dataDirectory().resolve("member/log"))) {
        files.filter(file -> file.toString().endsWith(".log")).forEach(segments::add);
      }
    }
    try (var first = client(running.getFirst());
        var second = client(running.getLast())) {
      Await.until(
          "the old segments are released",
          BOUND,
          () -> {
            var _ =
                KVGrpc.newBlockingStub(first.channel())
                    .compact(
                        CompactionRequest.newBuilder().setRevision(rewriteKeys(first)).build());
            defragment(first).get();
            defragment(second).get();
            return segments.stream().noneMatch(Files::exists);
          });
    }
  }

  /// Writes more than a segment of the log, and returns the revision.
  private static long rewriteKeys(StoreClient client) throws Exception {
    var calls = new ArrayList<Future<TxnResponse>>();
    ByteString value = ByteString.copyFromUtf8("v".repeat(250));
    for (int first = 0; first < KEYS; first += 100) {
      var txn = TxnRequest.newBuilder();
      for (int key = first; key < first + 100; key++) {
        txn.addSuccessBuilder()
            .getRequestPutBuilder()
            .setKey(ByteString.copyFromUtf8("many/" + key))
            .setValue(value);
      }
      calls.add(KVGrpc.newFutureStub(client.channel()).txn(txn.build()));
      if (calls.size() == 20) {
        calls.removeFirst().get();
      }
    }
    for (Future<TxnResponse> call : calls) {
      call.get();
    }
    return client.put("rewritten", "");
  }

  private static Future<?> defragment(StoreClient client) {
    return MaintenanceGrpc.newFutureStub(client.channel())
        .defragment(DefragmentRequest.getDefaultInstance());
  }

  private PowerCutHost leader() {
    var leaders = new ArrayList<PowerCutHost>();
    Await.until(
        "a member leads",
        BOUND,
        () -> leaders.addAll(hosts.stream().filter(PowerCutCluster::leads).toList()));
    return leaders.getFirst();
  }

  private static boolean leads(PowerCutHost host) {
    try (var client = client(host)) {
      StatusResponse status =
          MaintenanceGrpc.newBlockingStub(client.channel())
              .status(StatusRequest.getDefaultInstance());
      return status.getLeader() == status.getHeader().getMemberId();
    }
  }

  void assertEqualHashes() {
    long revision = Long.MAX_VALUE;
    var hashes = new HashSet<Integer>();
    for (String endpoint : endpoints()) {
      try (var contents = new StoreContents(endpoint)) {
        // The read is linearizable, so the first revision is the lowest, and each member has it.
        revision = Math.min(revision, contents.revision());
        hashes.add(contents.hash(revision));
      }
    }
    assertThat(hashes).as("the members' hashes at revision %d", revision).hasSize(1);
  }

  private static StoreClient client(PowerCutHost host) {
    return new StoreClient(host.member().endpoint(), BOUND);
  }

  @Override
  public void close() {
    hosts.forEach(PowerCutHost::close);
  }
}
