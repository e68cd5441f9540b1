package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.kvorum.node.proto.etcd.AlarmRequest;
import io.kvorum.node.proto.etcd.AlarmType;
import io.kvorum.node.proto.etcd.CompactionRequest;
import io.kvorum.node.proto.etcd.HashKVRequest;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.TxnRequest;
import io.kvorum.suite.history.FreshKeyWriters;
import io.kvorum.suite.history.StockGoClient;
import io.kvorum.suite.history.StoreClient;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.ControlGroup;
import io.kvorum.testkit.EtcdServer;
import io.kvorum.testkit.Pacing;
import io.kvorum.testkit.Program;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/// The life of a large cluster under the operator, with enforced memory limits. A client writes and
/// compacts throughout. It needs about six times `-Dsuite.megabytes` of disk.
@Tag("kubernetes")
@Isolated // Its members warm up and compile as shipped, which starves other classes.
final class LargeClusterIT {
  private static final int MEGABYTES = Integer.getInteger("suite.megabytes", 200);
  private static final String MEMORY = System.getProperty("suite.memory", "1Gi");
  private static final Duration WRITE_PAUSE =
      Duration.ofMillis(Integer.getInteger("suite.pauseMillis", 500));
  private static final int VALUE_BYTES = 4_000;
  private static final int KEYS_PER_TRANSACTION = 100;
  private static final int TRANSACTIONS =
      MEGABYTES * 1_000 / (VALUE_BYTES * KEYS_PER_TRANSACTION / 1_000);

  /// Above 8, so that the Jobs get the deadlines of a large store.
  private static final long QUOTA_GIBIBYTES = Math.max(9, MEGABYTES / 500);

  /// Kubernetes compacts every five minutes. The steps of a small store would see none of that.
  private static final long COMPACTION_SECONDS = Math.clamp(MEGABYTES / 30, 10, 300);

  private static final Duration BOUND = BackupFixture.BOUND.plusSeconds(MEGABYTES / 2);
  private static final String CLUSTER = "storeclusters/large";
  private static final Pattern PROGRESS =
      Pattern.compile("[^:;]+: \\d+%|(?<=is running:)[^;]+|\\d+ of \\d+ (done|are still hashing)");

  /// What a step promises to the client.
  private enum Writes {
    SUCCEED,
    MAY_FAIL,
    MAY_BE_LOST
  }

  private final Path directory;
  private final LocalKubernetes kubernetes;
  private final ScheduledExecutorService compactor = Executors.newSingleThreadScheduledExecutor();
  private final Set<String> progress = new LinkedHashSet<>();

  /// A failed write fails the test only at its end, so that a run of hours still shows all steps.
  private final SoftAssertions service = new SoftAssertions();

  /// The number of acknowledged keys, by prefix.
  private final Map<String, Integer> written = new HashMap<>();

  /// Of the store that takes the writes.
  private volatile String endpoint = "";

  private long revisionToCompact;
  private double quietMillis;

  LargeClusterIT(@TempDir Path directory) {
    Program.needs("etcd");
    ControlGroup.needsLimits();
    this.directory = directory;
    kubernetes =
        LocalKubernetes.start(directory.resolve("state"), up -> up.with("--no-sample").asShipped());
  }

  @AfterEach
  void stop() {
    compactor.shutdownNow();
    kubernetes.close();
  }

  @Test
  @Timeout(value = 12, unit = TimeUnit.HOURS)
  void largeCluster_livesItsLife_andLosesNoWrite() throws Exception {
    System.out.println(
        "| step | seconds | p99 ms | of quiet | writes | failed | free GB | progress seen |");
    moveIn();
    step("grow to three", Writes.SUCCEED, () -> edit("{\"replicas\": 3}"));
    quiet("quiet");
    step(
        "replace a member",
        Writes.SUCCEED,
        () -> operate("replace", "type: ReplaceMember, replaceMember: {member: large-1}", 3));
    step(
        "rolling restart",
        Writes.SUCCEED,
        () ->
            edit("{\"config\": {\"quotaBackendBytes\": \"%dGi\"}}".formatted(QUOTA_GIBIBYTES + 1)));
    step("backup", Writes.SUCCEED, () -> backUp("full", "Full"));
    Map<String, Integer> saved = Map.copyOf(written);
    step("verification", Writes.SUCCEED, () -> backUp("verified", "Verified"));
    step("compare hashes", Writes.SUCCEED, this::compareHashes);
    step("end an alarm CORRUPT", Writes.MAY_FAIL, this::raiseAlarm);
    assertThat(kubernetes.members("large")).containsExactly("large-2", "large-3", "large-4");
    assertKept(written);
    String restore =
        "type: Restore, restore: {backupRef: {name: verified}, confirmClusterID: '%s'}"
            .formatted(new BackupFixture(kubernetes).clusterId("large"));
    step("restore", Writes.MAY_BE_LOST, () -> operate("restore", restore, 3));
    assertKept(saved);
    service.assertAll();
  }

  /// The cluster has one member until etcd's files are deleted.
  private void moveIn() throws Exception {
    Path source = Files.createDirectory(directory.resolve("etcd"));
    try (var etcd =
        new EtcdServer(
            source,
            "--quota-backend-bytes=" + ((2 * QUOTA_GIBIBYTES) << 30),
            "--unsafe-no-fsync",
            "--snapshot-count=500",
            "--snapshot-catchup-entries=10")) {
      endpoint = etcd.endpoint();
      load();
      var _ =
          compactor.scheduleWithFixedDelay(this::compact, 0, COMPACTION_SECONDS, TimeUnit.SECONDS);
      quiet("quiet etcd");
      step("import", Writes.SUCCEED, this::createStandby);
      step(
          "cut-over",
          Writes.MAY_FAIL,
          () -> {
            operate("move", "type: CutOver, cutOver: {accept: [SingleNode], fence: Alarm}", 1);
            endpoint = kubernetes.service("large");
          });
    }
    Kubernetes.mustSucceed(Program.command("rm", "-r", source.toString()));
    quiet("quiet single member");
  }

  private void load() {
    try (var client = new StoreClient(endpoint)) {
      IntStream.range(0, TRANSACTIONS)
          .boxed()
          .gather(Gatherers.mapConcurrent(4, number -> kv(client).txn(transaction(number))))
          .forEach(_ -> written.merge("objects/", KEYS_PER_TRANSACTION, Integer::sum));
    }
  }

  /// Each value compresses to a half.
  private static TxnRequest transaction(int number) {
    var random = new SplittableRandom(number);
    var half = new byte[VALUE_BYTES / 2];
    var txn = TxnRequest.newBuilder();
    for (int i = 0; i < KEYS_PER_TRANSACTION; i++) {
      random.nextBytes(half);
      txn.addSuccessBuilder()
          .getRequestPutBuilder()
          .setKey(ByteString.copyFromUtf8("objects/%07d/%02d".formatted(number, i)))
          .setValue(ByteString.copyFrom(Arrays.copyOf(half, VALUE_BYTES)));
    }
    return txn.build();
  }

  private synchronized void compact() {
    try (var client = new StoreClient(endpoint)) {
      long revision = revisionToCompact;
      revisionToCompact = client.get("any", false).getHeader().getRevision();
      if (revision > 0) {
        var _ = kv(client).compact(CompactionRequest.newBuilder().setRevision(revision).build());
      }
    } catch (StatusRuntimeException _) {
      // The store is fenced, or is being restored.
    }
  }

  private void quiet(String name) throws InterruptedException {
    quietMillis = 0;
    step(
        name,
        Writes.SUCCEED,
        () -> Pacing.pause(Duration.ofSeconds(Math.min(30, COMPACTION_SECONDS))));
  }

  /// Does the work while the client writes, and prints a row of the table.
  private void step(String name, Writes promise, Runnable work) throws InterruptedException {
    progress.clear();
    try (var client = new StockGoClient(List.of(endpoint))) {
      try (var warmUp = FreshKeyWriters.start(client, "warm-up/", WRITE_PAUSE)) {
        warmUp.awaitWrites(1);
        var _ = warmUp.finish(endpoint);
      }
      try (var writers = FreshKeyWriters.start(client, name + "/", WRITE_PAUSE)) {
        writers.awaitWrites(1);
        long beganNanos = System.nanoTime();
        work.run();
        double seconds = (System.nanoTime() - beganNanos) / 1e9;
        FreshKeyWriters.Tally tally = writers.finish(endpoint);
        double millis = writers.p99Millis();
        quietMillis = quietMillis == 0 ? millis : quietMillis;
        System.out.printf(
            "| %s | %.0f | %.1f | %.1f | %d | %d | %.1f | %s |%n",
            name,
            seconds,
            millis,
            millis / quietMillis,
            tally.acknowledged(),
            tally.failed(),
            directory.toFile().getUsableSpace() / 1e9,
            String.join("; ", progress));
        written.put(name + "/", tally.acknowledged());
        service
            .assertThat(promise != Writes.SUCCEED || tally.failed() == 0)
            .as("%s: %s", name, tally)
            .isTrue();
        assertThat(promise == Writes.MAY_BE_LOST || tally.isSafe())
            .as("%s: %s", name, tally)
            .isTrue();
      }
    }
    assertThat(kubernetes.get("/api/v1/events?fieldSelector=reason%3DOOMKilling").path("items"))
        .isEmpty();
    assertThat(kubernetes.get("/api/v1/namespaces/default/pods").findValuesAsText("restartCount"))
        .isSubsetOf("0");
  }

  private void createStandby() {
    kubernetes.applyCluster(
        "large",
        "replicas: 1, storage: {size: %dGi}, config: {quotaBackendBytes: %dGi}, resources: {limits: {memory: %s}}, bootstrap: {importFrom: {endpoints: ['http://%s']}}"
            .formatted(3 * QUOTA_GIBIBYTES, QUOTA_GIBIBYTES, MEMORY, endpoint));
    awaitReady(1);
    assertThat(Path.of("/proc", kubernetes.container("large-1").id(), "cgroup"))
        .content()
        .as("the limit is enforced")
        .containsPattern(":(memory)?:.*/kvorum-");
  }

  private void edit(String spec) {
    kubernetes.patch("large", spec);
    awaitReady(3);
  }

  private void operate(String name, String fields, int replicas) {
    kubernetes.apply("StoreOperation", name, "clusterRef: {name: large}, " + fields);
    awaitSuccess("storeoperations/" + name);
    awaitReady(replicas);
  }

  private void backUp(String name, String type) {
    kubernetes.apply(
        "StoreBackup",
        name,
        "clusterRef: {name: large}, type: %s, %s"
            .formatted(type, BackupFixture.claim(kubernetes, "archive")));
    awaitSuccess("storebackups/" + name);
  }

  /// It excludes [#compact], because only hashes of one compact revision can be equal.
  private synchronized void compareHashes() {
    try (var client = new StoreClient(endpoint)) {
      long revision = client.put("hashed", "");
      List<Integer> hashes =
          kubernetes.endpoints("large").stream()
              .gather(Gatherers.mapConcurrent(3, member -> hash(member, revision)))
              .toList();
      assertThat(hashes).hasSize(3).containsOnly(hashes.getFirst());
    }
  }

  private static int hash(String member, long revision) {
    try (var client = new StoreClient(member)) {
      var _ = client.get("hashed", false);
      return maintenance(client)
          .hashKV(HashKVRequest.newBuilder().setRevision(revision).build())
          .getHash();
    }
  }

  /// The alarm blocks all writes until the operator has compared the voters.
  private void raiseAlarm() {
    try (var client = new StoreClient(kubernetes.endpoints("large").getFirst())) {
      var _ =
          maintenance(client)
              .alarm(
                  AlarmRequest.newBuilder()
                      .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                      .setAlarm(AlarmType.CORRUPT)
                      .setMemberID(1)
                      .build());
      await(
          CLUSTER,
          _ -> maintenance(client).alarm(AlarmRequest.getDefaultInstance()).getAlarmsCount() == 0);
    }
    awaitReady(3);
  }

  private void awaitSuccess(String path) {
    await(
        path,
        object -> {
          assertThat(object.at("/status/phase").asText())
              .as("%s", object.path("status"))
              .isNotEqualTo("Failed");
          return object.at("/status/phase").asText().equals("Succeeded");
        });
  }

  private void awaitReady(int replicas) {
    await(
        CLUSTER,
        cluster ->
            cluster.at("/status/observedGeneration").equals(cluster.at("/metadata/generation"))
                && Kubernetes.condition(cluster, "Ready").path("status").asText().equals("True")
                && cluster.at("/status/members").size() == replicas
                && kubernetes.endpoints("large").size() == replicas);
  }

  /// Notes the progress that the object and the cluster show meanwhile.
  private void await(String path, Predicate<JsonNode> isDone) {
    try {
      Await.until(
          path,
          BOUND,
          Duration.ofSeconds(1),
          () -> {
            JsonNode object = kubernetes.custom(path);
            Stream.of(object, kubernetes.custom(CLUSTER))
                .flatMap(each -> each.path("status").findValuesAsText("message").stream())
                .flatMap(message -> PROGRESS.matcher(message).results())
                .forEach(found -> progress.add(found.group().strip()));
            return isDone.test(object);
          });
    } catch (AssertionError e) {
      throw kubernetes.explain("large", e);
    }
  }

  private void assertKept(Map<String, Integer> keys) {
    try (var client = new StoreClient(endpoint)) {
      keys.forEach((prefix, count) -> {
        var range =
            RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(prefix))
                .setRangeEnd(ByteString.copyFromUtf8(prefix + "~"))
                .setCountOnly(true);
        assertThat(kv(client).range(range.build()).getCount())
            .as(prefix)
            .isGreaterThanOrEqualTo(count);
      });
    }
  }

  private static KVGrpc.KVBlockingStub kv(StoreClient client) {
    return KVGrpc.newBlockingStub(client.channel()).withDeadlineAfter(BOUND);
  }

  private static MaintenanceGrpc.MaintenanceBlockingStub maintenance(StoreClient client) {
    return MaintenanceGrpc.newBlockingStub(client.channel()).withDeadlineAfter(BOUND);
  }
}
