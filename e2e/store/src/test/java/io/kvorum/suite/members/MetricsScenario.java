package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.node.proto.etcd.AlarmRequest;
import io.kvorum.node.proto.etcd.AlarmType;
import io.kvorum.node.proto.etcd.DeleteRangeRequest;
import io.kvorum.node.proto.etcd.HashRequest;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.LeaseGrantRequest;
import io.kvorum.node.proto.etcd.LeaseGrpc;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.RequestOp;
import io.kvorum.node.proto.etcd.TxnRequest;
import io.kvorum.suite.history.StoreClient;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Http;
import io.kvorum.testkit.Pacing;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// What a cluster lives through in [MetricValuesIT]. `infra0` leads between the steps.
final class MetricsScenario implements AutoCloseable {
  private static final Duration BOUND = Duration.ofMinutes(2);
  private static final Pattern SAMPLE = Pattern.compile("(?m)^(\\w\\S*) (\\S+)$");
  private static final String[] FLAGS = {
    "--metrics=extensive",
    "--election-timeout=3000",
    "--strict-reconfig-check=false",
    "--warning-apply-duration=1us",
    "--quota-backend-bytes=100000000",
    "--snapshot-count=10",
    "--snapshot-catchup-entries=5",
    "--bcrypt-cost=4"
  };

  /// @param polls whether it repeats calls or restarts a member, so that counts cannot be compared
  record Step(String name, boolean polls, Consumer<MetricsScenario> action) {}

  static final List<Step> STEPS =
      List.of(
          new Step("start", true, MetricsScenario::start),
          new Step("watch", false, MetricsScenario::watch),
          new Step("keys", false, MetricsScenario::useKeys),
          new Step("leases", false, MetricsScenario::useLeases),
          new Step("maintenance", false, MetricsScenario::maintain),
          new Step("alarm", false, story -> story.alarm(AlarmRequest.AlarmAction.ACTIVATE)),
          new Step("disarm", false, story -> story.alarm(AlarmRequest.AlarmAction.DEACTIVATE)),
          new Step("move 1", false, story -> story.moveLeader(0, 1)),
          new Step("move 2", false, story -> story.moveLeader(1, 0)),
          new Step("move 3", false, story -> story.moveLeader(0, 1)),
          new Step("move 4", false, story -> story.moveLeader(1, 0)),
          new Step("pause", false, MetricsScenario::pauseLeader),
          new Step("kill", false, story -> story.kill(2)),
          new Step("restart", true, story -> story.launch(story.cluster.member(2))),
          new Step("learner", true, MetricsScenario::addLearner),
          new Step("keys with a learner", false, MetricsScenario::useKeys),
          new Step("removal", true, MetricsScenario::removeLearner),
          new Step("lost quorum", false, MetricsScenario::loseQuorum));

  private final Product product;
  private final MemberCluster cluster;
  private final Path directory;
  private final Map<String, String> ids = new TreeMap<>();
  private final List<Program> clients = new ArrayList<>();

  MetricsScenario(Product product, Path directory) {
    this.product = product;
    this.cluster = MemberCluster.plain(product, directory, 3, false);
    this.directory = directory;
  }

  private void start() {
    cluster.start(FLAGS);
    cluster.members().forEach(this::learnId);
    cluster.succeed("move-leader", id(0));
    cluster.members().forEach(MemberProcess::awaitHealthy);
  }

  private void watch() {
    clients.add(
        Program.command(
                "etcdctl", "--endpoints=" + cluster.member(0).endpoint(), "watch", "--prefix", "k")
            .withLongTimeouts()
            .start());
    awaitValue("etcd_debugging_mvcc_watcher_total", 1);
  }

  private void useKeys() {
    ctl(
        1,
        "put k1 one",
        "put k2 two",
        "put k1 three --prev-kv",
        "get k --prefix",
        "del k2",
        "del none");
    try (var client = new StoreClient(cluster.member(1).endpoint(), BOUND)) {
      var kv = KVGrpc.newBlockingStub(client.channel());
      var put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k3"));
      var delete = DeleteRangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("k1"));
      var _ =
          kv.txn(
              TxnRequest.newBuilder()
                  .addSuccess(RequestOp.newBuilder().setRequestPut(put))
                  .addSuccess(RequestOp.newBuilder().setRequestDeleteRange(delete))
                  .build());
      assertThatThrownBy(() -> kv.put(put.setLease(99).build()))
          .hasMessageContaining("lease not found");
      assertThatThrownBy(() ->
              kv.range(RangeRequest.newBuilder().setKey(put.getKey()).setRevision(999).build()))
          .hasMessageContaining("future revision");
    }
  }

  private void useLeases() {
    try (var client = new StoreClient(cluster.member(1).endpoint(), BOUND)) {
      var leases = LeaseGrpc.newBlockingStub(client.channel());
      var _ = leases.leaseGrant(LeaseGrantRequest.newBuilder().setID(1).setTTL(100).build());
      ctl(1, "put k4 v --lease=1", "put k5 v --lease=1");
      assertThat(client.renew(1, BOUND)).isEqualTo(100);
      ctl(1, "lease revoke 1");
      var _ = leases.leaseGrant(LeaseGrantRequest.newBuilder().setID(2).setTTL(6).build());
      ctl(1, "put k6 v --lease=2");
      awaitValue("etcd_debugging_server_lease_expired_total", 1);
    }
  }

  private void maintain() {
    ctl(
        0,
        "compact 5 --physical",
        "defrag",
        "endpoint hashkv",
        "snapshot save " + directory.resolve("backup"),
        "user add a:a",
        "role add a");
    try (var client = new StoreClient(cluster.member(0).endpoint(), BOUND)) {
      var _ =
          MaintenanceGrpc.newBlockingStub(client.channel()).hash(HashRequest.getDefaultInstance());
    }
    Stream.of("health", "livez", "readyz").forEach(path -> page(cluster.member(0), path));
  }

  private void alarm(AlarmRequest.AlarmAction action) {
    try (var client = new StoreClient(cluster.member(0).endpoint(), BOUND)) {
      var _ =
          MaintenanceGrpc.newBlockingStub(client.channel())
              .alarm(
                  AlarmRequest.newBuilder()
                      .setAction(action)
                      .setAlarm(AlarmType.NOSPACE)
                      .setMemberID(Long.parseUnsignedLong(id(1), 16))
                      .build());
    }
  }

  private void moveLeader(int from, int to) {
    ctl(from, "move-leader " + id(to));
  }

  private void pauseLeader() {
    cluster.member(0).program().signal("STOP");
    Pacing.pause(Duration.ofMillis(400));
    cluster.member(0).program().signal("CONT");
  }

  private void kill(int member) {
    cluster.member(member).close();
    ctl(0, "put k7 v");
  }

  private void addLearner() {
    MemberProcess learner = cluster.newMember("infra3");
    ctl(0, "member add infra3 --learner --peer-urls=" + learner.peerUrl());
    ctl(1, "get k");
    ctl(2, "get k");
    launch(learner);
    learnId(learner);
  }

  private void removeLearner() {
    ctl(0, "member remove " + id(3));
    cluster.member(3).program().awaitExit(BOUND);
  }

  private void launch(MemberProcess member) {
    member.start(cluster.initialCluster(), "existing", FLAGS);
    Http.awaitOk(member.program(), member.clientUrl() + "/health?serializable=true", BOUND);
  }

  private void loseQuorum() {
    cluster.member(1).close();
    cluster.member(2).close();
    try (var client = new StoreClient(cluster.member(0).endpoint(), BOUND);
        var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      Future<?> put = threads.submit(() -> client.put("k8", "v"));
      Future<?> get = threads.submit(() -> client.get("k8", false));
      awaitValue("etcd_server_proposals_pending", 1);
      assertThatThrownBy(put::get).hasMessageContaining("etcdserver");
      assertThatThrownBy(get::get).hasMessageContaining("etcdserver");
    }
    awaitValue("etcd_debugging_mvcc_watcher_total", 0);
  }

  private void ctl(int member, String... commands) {
    for (String command : commands) {
      cluster.succeedAt(cluster.member(member).endpoint(), command.split(" ", -1));
    }
  }

  private void awaitValue(String metric, int value) {
    String line = "\n%s %d\n".formatted(metric, value);
    Await.until(line, BOUND, () -> page(cluster.member(0), "metrics").contains(line));
  }

  private void learnId(MemberProcess member) {
    Matcher id =
        Pattern.compile("etcd_server_id\\{server_id=\"(\\w+)").matcher(page(member, "metrics"));
    assertThat(id.find()).isTrue();
    ids.put(member.name(), id.group(1));
  }

  private String id(int member) {
    return Objects.requireNonNull(ids.get(cluster.member(member).name()));
  }

  /// The samples of all running members, by `metric{labels} member`. Names replace the members'
  /// IDs.
  Map<String, Double> samples() {
    var samples = new TreeMap<String, Double>();
    for (MemberProcess member : cluster.members()) {
      String page = member.program().isAlive() ? page(member, "metrics") : "";
      for (Map.Entry<String, String> id : ids.entrySet()) {
        page = page.replace(id.getValue(), id.getKey());
      }
      SAMPLE
          .matcher(page)
          .results()
          .forEach(sample ->
              samples.put(sample.group(1) + " " + member.name(), Double.valueOf(sample.group(2))));
    }
    if (product == Product.ETCD) {
      // etcd does not count down a peer that it stops, for a snapshot or a removal. So we cap the
      // count: 1 for a known peer, and 0 for a removed one. Other series do not change.
      samples.replaceAll((series, value) -> {
        String known = series.replace("etcd_network_active_peers{", "etcd_network_known_peers{");
        return Math.min(value, samples.getOrDefault(known, 0.0));
      });
    }
    return samples;
  }

  private static String page(MemberProcess member, String path) {
    try {
      return Http.get(member.clientUrl() + "/" + path).body();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    clients.forEach(Program::close);
    cluster.close();
  }
}
