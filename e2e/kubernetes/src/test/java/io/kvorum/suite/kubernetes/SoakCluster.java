package io.kvorum.suite.kubernetes;

import static io.kvorum.suite.kubernetes.ClusterFixture.SETTLES;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.CharMatcher;
import com.google.protobuf.ByteString;
import io.kvorum.node.proto.etcd.DeleteRangeRequest;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.suite.day.Access;
import io.kvorum.suite.day.Application;
import io.kvorum.suite.day.Application.Habit;
import io.kvorum.suite.day.Applications;
import io.kvorum.suite.day.ClientLibrary;
import io.kvorum.suite.day.Harm;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.ProjectRoot;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;

/// A cluster of `production.yaml` with short periods, with its backups, its users and their
/// applications. The applications connect to the Service's address.
final class SoakCluster implements Closeable {

  /// The label that gives a node to one cluster. Its value is that cluster's name.
  static final String POOL = "kvorum.io/soak-pool";

  static final int MEMBERS = 3;

  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(15);
  private static final Duration SESSION_TTL = Duration.ofSeconds(30);
  private static final Map<String, Integer> PORTS_BY_PLANE = Map.of("client", 2379, "peer", 2380);

  final String name;
  private final Kubernetes kubernetes;
  private final List<ClientLibrary> libraries;
  private final Path directory;
  private final BlockingQueue<Harm> harms = new LinkedBlockingQueue<>();
  private final CheckedWriter writer;
  private Applications applications = new Applications();
  private int rotation;

  /// Returns when the cluster is ready and its writer runs.
  ///
  /// @param directory where the applications' certificates go
  /// @param losses is told of each acknowledged write that is lost
  SoakCluster(
      Kubernetes kubernetes,
      String name,
      List<ClientLibrary> libraries,
      Path directory,
      Consumer<String> losses)
      throws IOException {
    this.kubernetes = kubernetes;
    this.name = name;
    this.libraries = libraries;
    this.directory = directory;
    form();
    String user = "clusterRef: {name: %s}, permissions: [{prefix: /}]".formatted(name);
    kubernetes.apply("StoreUser", name + "-writer", user);
    kubernetes.apply("StoreUser", name + "-app", user + ", credentials: {overlap: 2m}");
    this.writer =
        new CheckedWriter(
            UserClient.awaitSecret(kubernetes, name + "-writer"),
            kubernetes.service(name),
            loss -> losses.accept(name + ": " + loss));
  }

  private void form() throws IOException {
    String sample =
        Files.readString(ProjectRoot.find().resolve("manifests/samples/production.yaml"))
            .split("---", 2)[0];
    // All that differs from the sample's StoreCluster, as a merge patch. The default compaction
    // would wait for gigabytes of history.
    String changes =
        """
        spec:
          bootstrap: null
          config: {auditLevel: null, autoCompaction: {mode: Periodic, retention: 3m}}
          failurePolicy: {replaceAfter: 45s, minTimeBetweenReplacements: 1m}
          maintenanceWindows: [{start: "00:00", duration: 24h}]
          podTemplate:
            spec:
              nodeSelector: {%s: %s}
              containers: [{name: store, env: [{name: ETCD_WARM_UP, value: 5s}]}]
        """
            .formatted(POOL, name);
    kubernetes.apply(
        Kubernetes.mustSucceed(
            kubernetes.launch(
                "patch", "--local", "-f", "-", "--type=merge", "-o", "yaml", "-p", changes),
            sample.replace("orders", name)));
    kubernetes.kubectl("wait", "--for=create", "service/" + name + "-client", "--timeout=100s");
    // This machine cannot resolve the Service's name.
    String address = kubernetes.service(name).replaceFirst(":\\d+$", "");
    kubernetes.patch(
        name, "{\"tls\":{\"client\":{\"extraIPAddresses\":[\"%s\"]}}}".formatted(address));
    awaitReady();
  }

  /// Schedules backups into a claim, with their Jobs on the nodes of a pool. The claim stands in
  /// for a bucket, so those nodes must not fail.
  void scheduleBackups(String claim, String pool) {
    kubernetes.apply(
        "StoreBackupSchedule",
        name,
        """
        clusterRef: {name: %1$s}, schedule: '* * * * *', deltas: {interval: 30s},
          verification: {schedule: '*/5 * * * *'}, retention: {keepLast: 3},
          destination: {volume: {claimName: %2$s, subPath: %1$s}},
          job: {resources: {requests: {cpu: 300m}, limits: {memory: 1Gi}},
            podTemplate: {spec: {nodeSelector: {%3$s: %4$s}}}}\
        """
            .formatted(name, claim, POOL, pool));
  }

  /// Starts a busy and an idle application of each library with the user's present Secret. Then it
  /// ends those that ran before.
  void restartApplications() throws IOException {
    Map<String, String> secret = UserClient.awaitSecret(kubernetes, name + "-app");
    var access =
        new Access(
            List.of(kubernetes.service(name)),
            new Access.Tls(
                save(secret, "ca.crt"), save(secret, "tls.crt"), save(secret, "tls.key")),
            Objects.requireNonNull(secret.get("username")),
            Objects.requireNonNull(secret.get("password")));
    try (Applications _ = applications) {
      applications = new Applications();
      for (ClientLibrary library : libraries) {
        Application busy = application(library, access, Habit.BUSY);
        applications.start(busy);
        applications.startIdle(application(library, access, Habit.IDLE), busy);
      }
    }
  }

  private String save(Map<String, String> secret, String key) throws IOException {
    Path file = directory.resolve(name + "-" + rotation + "-" + key);
    return Files.writeString(file, Objects.requireNonNull(secret.get(key), key)).toString();
  }

  private Application application(ClientLibrary library, Access access, Habit habit) {
    var plan = new Application.Plan(library.name() + "-" + habit, habit, CALL_TIMEOUT, SESSION_TTL);
    return new Application(library, access, plan, harms::add);
  }

  /// Gives the applications a new user and password, and deletes the keys of the old user.
  void rotatePassword() throws IOException {
    String user = name + "-app";
    String old = UserClient.secret(kubernetes, user + "-credentials").get("username");
    String patch = "{\"spec\":{\"credentials\":{\"rotation\":%d}}}".formatted(++rotation);
    kubernetes.kubectl("patch", "kvu", user, "--type=merge", "-p", patch);
    restartApplications();
    Map<String, String> secret = UserClient.secret(kubernetes, user + "-credentials");
    assertThat(secret.get("username")).isNotEqualTo(old);
    var keys =
        DeleteRangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("/" + old + "/"))
            .setRangeEnd(ByteString.copyFromUtf8("/" + old + "0"))
            .build();
    try (var client = new UserClient(secret, kubernetes.service(name))) {
      assertThat(client.call(KVGrpc.getDeleteRangeMethod(), keys, _ -> "OK")).isEqualTo("OK");
    }
  }

  /// Has the operator issue the members' certificates again. No setting shortens their 90 days, so
  /// it deletes their Secrets. It does not wait for the kubelets, which need a minute or more.
  void renewCertificates() {
    awaitCertificatesServed();
    List<String> planes = List.copyOf(PORTS_BY_PLANE.keySet());
    List<String> old = planes.stream().map(this::certificate).toList();
    kubernetes.kubectl("delete", "secret", name + "-client-members", name + "-peer-members");
    Kubernetes.await(
        name + " has new certificates",
        SETTLES,
        () -> planes.stream().map(this::certificate).noneMatch(old::contains));
  }

  /// Waits until every member presents the newest certificates.
  void awaitCertificatesServed() {
    for (String member : kubernetes.members(name)) {
      String address = kubernetes.pod(member).at("/status/podIP").asText();
      PORTS_BY_PLANE.forEach((plane, port) -> {
        String wanted = certificate(plane);
        Program.Launch handshake =
            Program.command("openssl", "s_client", "-connect", address + ":" + port);
        Await.until(
            "%s presents the newest %s certificate".formatted(member, plane),
            SETTLES,
            Duration.ofSeconds(2),
            () -> withoutSpaces(handshake.run(SETTLES).output()).contains(wanted));
      });
    }
  }

  private String certificate(String plane) {
    Map<String, String> bundle = UserClient.secret(kubernetes, name + "-" + plane + "-bundle");
    return withoutSpaces(Objects.requireNonNull(bundle.get("tls.crt")));
  }

  private static String withoutSpaces(String pem) {
    return CharMatcher.whitespace().removeFrom(pem);
  }

  /// Edits the Pod template, and waits for the rolling restart. Each member has the usual bound.
  void restartMembers() {
    List<String> old = podUids();
    long generation = kubernetes.storeCluster(name).at("/metadata/generation").asLong();
    kubernetes.patch(
        name,
        "{\"podTemplate\":{\"metadata\":{\"annotations\":{\"edit\":\"%d\"}}}}"
            .formatted(generation));
    kubernetes.awaitSettled(name, MEMBERS, SETTLES.multipliedBy(MEMBERS));
    awaitReady();
    assertThat(podUids()).as("the Pods after a rolling restart").doesNotContainAnyElementsOf(old);
  }

  private List<String> podUids() {
    return pods().stream().map(pod -> pod.at("/metadata/uid").asText()).toList();
  }

  List<JsonNode> pods() {
    return kubernetes.members(name).stream().map(kubernetes::pod).toList();
  }

  void awaitReady() {
    kubernetes.awaitSettled(name, MEMBERS, SETTLES);
    kubernetes.awaitCondition(name, "Ready", "");
  }

  /// Waits for a write, and returns the longest pause between two since the last call.
  Duration awaitWrites() {
    return writer.awaitProgress();
  }

  /// Has every application do a round, and returns the harm that they saw since the last call.
  List<Harm> takeHarms() {
    applications.settle();
    var seen = new ArrayList<Harm>();
    harms.drainTo(seen);
    return seen;
  }

  /// Ends the writer, and checks its last writes. Returns how many were acknowledged.
  long finishWrites() {
    return writer.finish();
  }

  @Override
  public void close() {
    try (writer) {
      applications.close();
    }
  }
}
