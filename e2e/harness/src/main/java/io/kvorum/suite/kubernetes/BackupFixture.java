package io.kvorum.suite.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.kvorum.suite.members.StoreContents;
import io.kvorum.testkit.EtcdServer;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.s3.S3Server;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// The steps that the tests of backups and recoveries share.
final class BackupFixture {

  /// A step may wait for a schedule, and for the back-off after a failure.
  static final Duration BOUND = Duration.ofMinutes(10);

  private final Kubernetes kubernetes;

  BackupFixture(Kubernetes kubernetes) {
    this.kubernetes = kubernetes;
  }

  /// Applies a cluster of one member, whose volume goes with it.
  void applyCluster(String name, String... fields) {
    var spec =
        new StringJoiner(", ")
            .add("replicas: 1, storage: {size: 1Gi, retention: {whenDeleted: Delete}}");
    List.of(fields).forEach(spec::add);
    kubernetes.applyCluster(name, spec.toString());
  }

  /// Waits until a cluster of one member serves, and returns its endpoint.
  String awaitEndpoint(String cluster) {
    kubernetes.awaitSettled(cluster, 1, BOUND);
    Kubernetes.await(
        cluster + " has a ready Pod", BOUND, () -> !kubernetes.endpoints(cluster).isEmpty());
    return kubernetes.endpoints(cluster).getFirst();
  }

  /// Creates or changes the Secret `s3`, which [#bucket] names.
  void applyCredentials(String secretKey) {
    kubernetes.apply(
        """
        apiVersion: v1
        kind: Secret
        metadata: {name: s3}
        stringData: {AWS_ACCESS_KEY_ID: %s, AWS_SECRET_ACCESS_KEY: %s}
        """
            .formatted(S3Server.ACCESS_KEY, secretKey));
  }

  /// The field `destination` for a bucket.
  static String bucket(S3Server s3, String bucket) {
    return "destination: {s3: {bucket: %s, prefix: prod, endpoint: '%s', addressingStyle: Path, credentialsSecretRef: {name: s3}}}"
        .formatted(bucket, s3.endpoint());
  }

  /// Creates a claim, and returns the field `destination` for it.
  static String claim(Kubernetes kubernetes, String name) {
    kubernetes.apply(
        """
        apiVersion: v1
        kind: PersistentVolumeClaim
        metadata: {name: %s}
        spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
        """
            .formatted(name));
    return "destination: {volume: {claimName: %s, subPath: prod}}".formatted(name);
  }

  /// Waits until an object such as `storebackups/first` fits, and returns it.
  JsonNode await(String path, String what, Predicate<JsonNode> fits) {
    var last = new AtomicReference<JsonNode>(MissingNode.getInstance());
    try {
      Kubernetes.await(
          path + ": " + what,
          BOUND,
          () -> {
            JsonNode object = kubernetes.custom(path);
            last.set(object);
            return fits.test(object);
          });
    } catch (AssertionError e) {
      throw new AssertionError(
          String.join(
              "\n",
              e.getMessage(),
              last.get().toPrettyString(),
              kubernetes.kubectl("get", "kvc,kvbs,kvb,kvo,jobs,pods,pvc", "-o", "wide"),
              kubernetes.tryKubectl("", "logs", "-l", "job-name", "--tail=20").output()),
          e);
    }
    return last.get();
  }

  /// Waits until one of an object's conditions has this reason, and returns its message.
  String awaitReason(String path, String reason) {
    return withReason(await(path, reason, object -> withReason(object, reason).isPresent()), reason)
        .orElseThrow();
  }

  private static Optional<String> withReason(JsonNode object, String reason) {
    return object
        .at("/status/conditions")
        .valueStream()
        .filter(condition -> condition.path("reason").asText().equals(reason))
        .map(condition -> condition.path("message").asText())
        .findFirst();
  }

  /// Creates a StoreOperation, and returns its phase, reason and message when it has ended.
  String operate(String name, String spec) {
    kubernetes.apply("StoreOperation", name, spec);
    return awaitEnd(name);
  }

  String awaitEnd(String operation) {
    JsonNode ended =
        await(
            "storeoperations/" + operation,
            "it has ended",
            object -> object.at("/status/phase").asText().matches("Succeeded|Failed"));
    JsonNode ready = Kubernetes.condition(ended, "Ready");
    return "%s %s: %s"
        .formatted(
            ended.at("/status/phase").asText(),
            ready.path("reason").asText(),
            ready.path("message").asText());
  }

  /// Compacts the source of a standby past the revision that the standby has.
  void outrun(String standby, EtcdServer etcd) {
    kubernetes.patch(standby, "{\"paused\": true}");
    awaitReason("storeclusters/" + standby, "Paused");
    kubernetes.kubectl("delete", "pods", "-l=kvorum.io/agent-of=" + standby);
    try (var source = new StoreContents(etcd.endpoint())) {
      long last =
          Stream.of("1", "2", "3")
              .mapToLong(value -> source.put("missed", value, 0))
              .max()
              .orElseThrow();
      Kubernetes.mustSucceed(etcdctl(etcd.endpoint(), "compact " + last));
    }
    kubernetes.patch(standby, "{\"paused\": false}");
  }

  String clusterId(String cluster) {
    return kubernetes.storeCluster(cluster).at("/status/clusterID").asText();
  }

  /// Waits until a schedule is Ready and has saved this revision.
  void awaitSaved(String schedule, long revision) {
    await(
        "storebackupschedules/" + schedule,
        "revision " + revision + " is saved",
        object ->
            object.at("/status/lastBackup/revision").asLong() >= revision
                && Kubernetes.condition(object, "Ready").path("status").asText().equals("True"));
  }

  /// Leaves nothing of the clusters, their backups and their volumes in Kubernetes.
  void deleteEverything() {
    kubernetes.kubectl("delete", "kvc", "--all");
    kubernetes.kubectl("delete", "kvbs,kvb", "--all");
    Kubernetes.await(
        "no object is left",
        BOUND,
        () -> {
          // The Job that cleans up after a schedule has no owner, and may be created late.
          kubernetes.kubectl("delete", "jobs,pvc", "--all", "--wait=false");
          return kubernetes.kubectl("get", "kvm,kvb,jobs,pods,pvc", "-o", "name").isBlank()
              && !kubernetes
                  .get("/api/v1/persistentvolumes")
                  .findValuesAsText("namespace")
                  .contains(kubernetes.namespace());
        });
  }

  /// Stock etcdctl, to be started. The command's words are separated by blanks.
  static Program.Launch etcdctl(String endpoint, String command) {
    return Program.command(
            "etcdctl", "--endpoints=" + endpoint, "--dial-timeout=60s", "--command-timeout=60s")
        .with(command.split(" ", -1));
  }

  /// The files below a directory whose names end so.
  static List<Path> files(Path directory, String ending) throws IOException {
    try (Stream<Path> all = Files.walk(directory)) {
      return all.filter(file -> Files.isRegularFile(file) && file.toString().endsWith(ending))
          .sorted()
          .toList();
    }
  }
}
