package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.node.proto.etcd.AuthGrpc;
import io.kvorum.node.proto.etcd.AuthUserChangePasswordRequest;
import io.kvorum.node.proto.etcd.AuthUserDeleteRequest;
import io.kvorum.node.proto.etcd.AuthUserRevokeRoleRequest;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Effort;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// What users.md, existing-users.md and tenants.md of docs/run promise.
@ExtendWith(SharedKubernetes.class)
@Tag("kubernetes")
final class UsersIT {
  private static final Duration BOUND = ClusterFixture.SETTLES;
  private static final String ETCD =
      "engine: Etcd, version: v3.6.18, image: {repository: quay.io/coreos/etcd, command: [etcd]}";
  private static final String DENIED = "etcdserver: permission denied";

  private final LocalKubernetes kubernetes;
  private final BackupFixture trial;

  UsersIT(LocalKubernetes kubernetes) {
    this.kubernetes = kubernetes;
    this.trial = new BackupFixture(kubernetes);
  }

  @AfterEach
  void deleteEverything() {
    trial.deleteEverything();
    kubernetes.kubectl(
        "delete",
        "--raw",
        "/apis/kvorum.io/v1beta1/namespaces/%s/storeusers".formatted(kubernetes.namespace()));
    kubernetes.kubectl(
        "delete", "--raw", "/api/v1/namespaces/%s/secrets".formatted(kubernetes.namespace()));
  }

  private UserClient client(String cluster, Map<String, String> secret) throws IOException {
    return new UserClient(secret, kubernetes.service(cluster));
  }

  private void applyUser(String cluster, String name, String fields) {
    kubernetes.apply("StoreUser", name, "clusterRef: {name: %s}, %s".formatted(cluster, fields));
  }

  private void applyPassword(String secret, String password) {
    kubernetes.apply(
        "---\n{apiVersion: v1, kind: Secret, metadata: {name: %s}, stringData: {password: '%s'}}"
            .formatted(secret, password));
  }

  private static void awaitAnswer(String wanted, Callable<String> call) {
    var last = new AtomicReference<>("");
    try {
      Kubernetes.await(
          wanted,
          BOUND,
          () -> {
            last.set(call.call());
            return wanted.equals(last.get());
          });
    } catch (AssertionError e) {
      throw new AssertionError("the answer is still: " + last.get(), e);
    }
  }

  /// The soak has all five.
  static Stream<Arguments> setUps() {
    return Stream.of(
            Arguments.of("Kvorum", "None", "Password"),
            Arguments.of("Etcd", "Required", "Password"),
            Arguments.of("Kvorum", "Optional", "Password"),
            Arguments.of("Kvorum", "Required", "Certificate"),
            Arguments.of("Etcd", "None", "Password"))
        .limit(Integer.getInteger("suite.users.setups", Effort.choose(2, 5)));
  }

  @ParameterizedTest
  @MethodSource("setUps")
  void clusterWithUsers_isScaledHealedUpgradedAndSaved(
      String engine, String clientAuth, String type) throws IOException {
    boolean isEtcd = engine.equals("Etcd");
    trial.applyCluster(
        "safe",
        isEtcd ? ETCD : "engine: Kvorum",
        "auth: {}",
        "tls: {client: {source: %s, clientAuth: %s}}"
            .formatted(clientAuth.equals("None") ? "None" : "Operator", clientAuth));
    applyUser(
        "safe", "app", "permissions: [{prefix: /app/}], credentials: {type: %s}".formatted(type));
    kubernetes.awaitCondition("safe", "Ready", "");
    if (isEtcd) {
      assertThat(trial.awaitReason("storeusers/app", "InvalidUser")).contains("engine Kvorum");
    }
    Map<String, String> secret =
        isEtcd
            ? UserClient.secret(kubernetes, "safe-root")
            : UserClient.awaitSecret(kubernetes, "app");
    try (var app = client("safe", secret);
        var root = client("safe", UserClient.secret(kubernetes, "safe-root"))) {
      awaitAnswer("OK", () -> app.put("/app/kept", "value"));
      assertThat(app.put("/other", "value")).isEqualTo(isEtcd ? "OK" : DENIED);
      // Root tries to lock the operator out.
      assertThat(
              root.call(
                  AuthGrpc.getUserDeleteMethod(),
                  AuthUserDeleteRequest.newBuilder().setName("kvorum-operator").build(),
                  _ -> "OK"))
          .isEqualTo(isEtcd ? "OK" : "etcdserver: user name not found");

      kubernetes.patch("safe", "{\"replicas\": 3}");
      kubernetes.awaitSettled("safe", 3, BOUND);
      kubernetes.kubectl("delete", "pod/safe-2", "pvc/safe-2");
      Kubernetes.await(
          "safe-2 is replaced", BOUND, () -> kubernetes.members("safe").contains("safe-4"));
      kubernetes.awaitSettled("safe", 3, BOUND);
      kubernetes.patch("safe", "{\"version\": \"%s\"}".formatted(isEtcd ? "v3.6.19" : "0.1.1"));
      kubernetes.awaitCondition("safe", "Ready", "");
      String destination = BackupFixture.claim(kubernetes, "archive");
      for (String backup : List.of("Full", "Verified")) {
        String name = backup.toLowerCase(Locale.ROOT);
        kubernetes.apply(
            "StoreBackup",
            name,
            "clusterRef: {name: safe}, type: %s, %s".formatted(backup, destination));
        JsonNode done =
            trial.await(
                "storebackups/" + name,
                "it has ended",
                object -> object.at("/status/phase").asText().matches("Succeeded|Failed"));
        assertThat(done.at("/status/phase").asText())
            .as(done.toPrettyString())
            .isEqualTo("Succeeded");
      }

      awaitAnswer("value", () -> app.get("/app/kept"));
      assertThat(kubernetes.kubectl("get", "jobs,kvb,kvc,kvu,events,pods", "-o", "yaml"))
          .doesNotContain(UserClient.secret(kubernetes, "safe-root").get("password"));
    }
  }

  @Test
  void authUnderLoad_rootsNewPassword_andRotations_failNoRequest() throws Exception {
    applyPassword("chart", "first");
    trial.applyCluster(
        "busy",
        "tls: {client: {source: Operator, clientAuth: Optional}}",
        "auth: {enabled: false, rootPasswordSecretRef: {name: chart}}");
    List<String> users = List.of("password", "certificate");
    applyUser("busy", "password", "permissions: [{prefix: /app/}]");
    applyUser(
        "busy", "certificate", "permissions: [{prefix: /app/}], credentials: {type: Certificate}");
    trial.awaitEndpoint("busy");
    JsonNode pod = kubernetes.pod("busy-1").at("/metadata/uid");
    var clients = new ConcurrentHashMap<String, UserClient>();
    for (String user : users) {
      clients.put(user, client("busy", UserClient.awaitSecret(kubernetes, user)));
      awaitAnswer("OK", () -> Objects.requireNonNull(clients.get(user)).put("/app/key", "value"));
    }
    List<UserClient> former = List.copyOf(clients.values());
    var answers = new ConcurrentHashMap<String, Integer>();
    var ends = new AtomicBoolean();
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      users.forEach(user ->
          threads.execute(() -> {
            while (!ends.get()) {
              UserClient client = Objects.requireNonNull(clients.get(user));
              answers.merge(client.put("/app/key", "OK"), 1, Integer::sum);
              answers.merge(client.get("/app/key"), 1, Integer::sum);
            }
          }));
      try {
        kubernetes.patch("busy", "{\"auth\": {\"enabled\": true}}");
        kubernetes.awaitCondition("busy", "Ready", "");
        applyPassword("chart", "second");
        awaitAnswer(
            "second",
            () -> UserClient.secret(kubernetes, "busy-root").getOrDefault("password", ""));
        for (String user : users) {
          kubernetes.kubectl(
              "patch",
              "kvu",
              user,
              "--type=merge",
              "-p",
              "{\"spec\": {\"credentials\": {\"rotation\": 1}}}");
          clients.put(user, client("busy", UserClient.awaitSecret(kubernetes, user)));
        }
        assertThat(
                Kubernetes.mustSucceed(
                    kubernetes.plugin("ctl", "--cluster=busy", "user", "list").withLongTimeouts()))
            .isEqualTo("certificate\ncertificate~1\npassword\npassword~1\nroot\n");
        assertThat(trial.awaitReason("storeusers/password", "AsExpected"))
            .contains("those of password still work until 2");
        users.forEach(user ->
            kubernetes.kubectl(
                "patch",
                "kvu",
                user,
                "--type=merge",
                "-p",
                "{\"spec\": {\"credentials\": {\"overlap\": \"0s\"}}}"));
        for (UserClient old : former) {
          Kubernetes.await(
              "the old credentials end", BOUND, () -> !old.put("/app/old", "value").equals("OK"));
        }
      } finally {
        ends.set(true);
      }
    }
    System.out.println("answers under load: " + answers);
    assertThat(answers).containsOnlyKeys("OK");

    kubernetes.kubectl("delete", "kvu/certificate");
    applyUser(
        "busy", "certificate", "permissions: [{prefix: /app/}], credentials: {type: Certificate}");
    try (var successor = client("busy", UserClient.awaitSecret(kubernetes, "certificate"))) {
      assertThat(successor.put("/app/key", "value")).isEqualTo("OK");
      assertThat(former).noneMatch(old -> old.put("/app/old", "value").equals("OK"));
    }

    kubernetes.patch("busy", "{\"auth\": {\"enabled\": false}}");
    awaitAnswer("OK", () -> former.getFirst().put("/other", "value"));
    assertThat(kubernetes.pod("busy-1").at("/metadata/uid")).isEqualTo(pod);
    Stream.concat(former.stream(), clients.values().stream()).forEach(UserClient::close);
  }

  @Test
  void badInput_isNamed_andChangesByHand_arePutBack() throws Exception {
    applyUser(
        "late",
        "app",
        "permissions: [{prefix: /app/}], credentials: {passwordSecretRef: {name: given}}");
    assertThat(trial.awaitReason("storeusers/app", "ClusterNotFound"))
        .contains("StoreCluster late");
    trial.applyCluster("late", "auth: {rootPasswordSecretRef: {name: chart}}");
    kubernetes.awaitObstacle("late", "Secret chart does not exist");
    // The Service has no endpoint while the members are closed.
    try (var anybody =
        new UserClient(
            Map.of("endpoints", "http://late-client:2379"), podAddress("late-1") + ":2379")) {
      assertThat(anybody.put("/open", "value")).contains("until authentication is set up");
      checkAdminPort();
      applyPassword("chart", "roots");
      applyPassword("given", "");
      assertThat(trial.awaitReason("storeusers/app", "InvalidSecret")).contains("Secret given");
      kubernetes.awaitCondition("late", "Ready", "");
      assertThat(anybody.put("/open", "value")).isEqualTo("etcdserver: user name is empty");
    }
    applyPassword("given", "mine");
    try (var app = client("late", UserClient.awaitSecret(kubernetes, "app"));
        var root = client("late", UserClient.secret(kubernetes, "late-root"))) {
      assertThat(app.put("/app/key", "value")).isEqualTo("OK");
      applyUser("late", "twin", "username: app");
      assertThat(trial.awaitReason("storeusers/twin", "InvalidUser")).contains("StoreUser app");
      kubernetes.kubectl("delete", "kvu", "twin");

      for (String user : List.of("app", "root")) {
        assertThat(
                root.call(
                    AuthGrpc.getUserChangePasswordMethod(),
                    AuthUserChangePasswordRequest.newBuilder()
                        .setName(user)
                        .setPassword("other")
                        .build(),
                    _ -> "OK"))
            .isEqualTo("OK");
      }
      awaitAnswer("OK", () -> app.put("/app/key", "value"));
      awaitAnswer(
          "OK",
          () ->
              root.call(
                  AuthGrpc.getUserRevokeRoleMethod(),
                  AuthUserRevokeRoleRequest.newBuilder()
                      .setName("app")
                      .setRole("kvorum:user:app")
                      .build(),
                  _ -> "OK"));
      awaitAnswer("OK", () -> app.put("/app/key", "value"));

      try (Program watch =
          kubernetes.plugin("ctl", "--as=app", "watch", "/app/key").withLongTimeouts().start()) {
        watch.awaitWhileAlive(
            "it watches",
            BOUND,
            () -> app.put("/app/key", "seen").equals("OK") && watch.output().contains("seen"));
        kubernetes.kubectl("delete", "kvu", "app");
        assertThat(watch.awaitExit(BOUND)).isNotZero();
      }
      assertThat(app.get("/app/key")).contains("authentication failed");
      assertThat(root.get("/app/key")).isEqualTo("seen");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"Kvorum", "Etcd"})
  void restore_neverAcceptsARevokedPassword_notEvenAtThePodsAddress(String engine)
      throws IOException {
    applyPassword("chart", "first");
    String spec = engine.equals("Etcd") ? ETCD : "engine: Kvorum";
    trial.applyCluster("back", spec, "auth: {rootPasswordSecretRef: {name: chart}}");
    kubernetes.awaitCondition("back", "Ready", "");
    Map<String, String> oldRoot = UserClient.secret(kubernetes, "back-root");
    List.of("kept", "gone")
        .forEach(name -> applyUser("back", name, "permissions: [{prefix: /app/}]"));
    // Upstream etcd has only root.
    var newRoot = new HashMap<>(oldRoot);
    newRoot.put("password", "second");
    boolean isEtcd = engine.equals("Etcd");
    Map<String, String> kept = isEtcd ? newRoot : UserClient.awaitSecret(kubernetes, "kept");
    Map<String, String> gone = isEtcd ? oldRoot : UserClient.awaitSecret(kubernetes, "gone");
    kubernetes.apply(
        "StoreBackup",
        "before",
        "clusterRef: {name: back}, type: Full, " + BackupFixture.claim(kubernetes, "archive"));
    trial.await(
        "storebackups/before",
        "it has succeeded",
        object -> object.at("/status/phase").asText().equals("Succeeded"));
    kubernetes.kubectl("delete", "kvu", "gone");
    applyPassword("chart", "second");

    kubernetes.apply(
        "StoreOperation",
        "restore-" + engine.toLowerCase(Locale.ROOT),
        "clusterRef: {name: back}, type: Restore, restore: {confirmClusterID: '%s', backupRef: {name: before}}"
            .formatted(trial.clusterId("back")));
    var address = new AtomicReference<>("");
    Kubernetes.await(
        "the restored member has an address",
        BackupFixture.BOUND,
        () -> {
          address.set(
              kubernetes
                      .kubectl(
                          "get",
                          "pod/back-2",
                          "--ignore-not-found",
                          "-o",
                          "jsonpath={.status.podIP}")
                      .strip()
                  + ":2379");
          return !":2379".equals(address.get());
        });
    var answers = new HashSet<String>();
    awaitAnswer(
        "OK",
        () -> {
          answers.add(putOnce(gone, String.valueOf(address.get())));
          answers.add(putOnce(oldRoot, String.valueOf(address.get())));
          return putOnce(kept, String.valueOf(address.get()));
        });
    assertThat(answers).doesNotContain("OK");
    assertThat(putOnce(oldRoot, String.valueOf(address.get()))).contains("authentication failed");
    assertThat(putOnce(gone, String.valueOf(address.get()))).contains("authentication failed");

    trial.applyCluster(
        "copy", spec, "auth: {}", "bootstrap: {restore: {backupRef: {name: before}}}");
    String copy = trial.awaitEndpoint("copy");
    kubernetes.awaitCondition("copy", "Ready", "");
    assertThat(putOnce(UserClient.secret(kubernetes, "copy-root"), copy)).isEqualTo("OK");
    assertThat(putOnce(kept, copy)).contains("authentication failed");
  }

  @Test
  void wakingCluster_neverAcceptsARevokedPassword_notEvenAtThePodsAddress() throws IOException {
    applyPassword("chart", "first");
    trial.applyCluster("sleepy", "engine: Kvorum", "auth: {rootPasswordSecretRef: {name: chart}}");
    kubernetes.awaitCondition("sleepy", "Ready", "");
    Map<String, String> oldRoot = UserClient.secret(kubernetes, "sleepy-root");
    applyUser("sleepy", "gone", "permissions: [{prefix: /app/}]");
    Map<String, String> gone = UserClient.awaitSecret(kubernetes, "gone");
    kubernetes.kubectl("scale", "kvc/sleepy", "--replicas=0");
    Kubernetes.await("the member has stopped", BOUND, () -> podAddress("sleepy-1").isEmpty());
    kubernetes.kubectl("delete", "kvu", "gone");
    applyPassword("chart", "second");
    var newRoot = new HashMap<>(oldRoot);
    newRoot.put("password", "second");

    kubernetes.kubectl("scale", "kvc/sleepy", "--replicas=1");

    Kubernetes.await("the member has an address", BOUND, () -> !podAddress("sleepy-1").isEmpty());
    String address = podAddress("sleepy-1") + ":2379";
    var answers = new HashSet<String>();
    awaitAnswer(
        "OK",
        () -> {
          answers.add(putOnce(oldRoot, address));
          answers.add(putOnce(gone, address));
          return putOnce(newRoot, address);
        });
    assertThat(answers).doesNotContain("OK");
    assertThat(putOnce(gone, address)).contains("authentication failed");
    assertThat(kubernetes.kubectl("get", "pod/sleepy-1", "-o", "jsonpath={.metadata.annotations}"))
        .contains("kvorum.io/awaited-accounts");
    kubernetes.awaitCondition("sleepy", "Ready", "");
  }

  /// Empty if the Pod has none, or does not exist.
  private String podAddress(String name) {
    return kubernetes
        .kubectl("get", "pod/" + name, "--ignore-not-found", "-o", "jsonpath={.status.podIP}")
        .strip();
  }

  /// A new connection has no backoff.
  private static String putOnce(Map<String, String> secret, String address) throws IOException {
    try (var client = new UserClient(secret, address)) {
      return client.put("/app/key", "value");
    }
  }

  @Test
  void tenant_survivesAHostileSecretAndAnInvalidEdit_andIsDeletedAfterItsCluster()
      throws Exception {
    try (var team = kubernetes.withNamespace("team")) {
      String tenants =
          "{\"tenants\": [{\"namespace\": \"team\", \"prefix\": \"%s\"}, {\"namespace\": \"b\", \"prefix\": \"/b/\"}]}";
      trial.applyCluster(
          "shared", "tls: {client: {source: Operator}}", "auth: " + tenants.formatted("/app/"));
      team.apply(
          "StoreUser",
          "app",
          "clusterRef: {name: shared, namespace: %s}".formatted(kubernetes.namespace()));
      Map<String, String> secret = UserClient.awaitSecret(team, "app");
      Kubernetes.mustSucceed(
          team.launch("patch", "secret", "app-credentials", "--patch-file=/dev/stdin"),
          "{\"stringData\": {\"tls.crt\": \"%s\"}}"
              .formatted("a:-----BEGIN A-----\\n".repeat(50_000)));

      kubernetes.patch("shared", "{\"auth\": %s}".formatted(tenants.formatted("/b/a/")));

      kubernetes.awaitCondition("shared", "Stalled", "overlaps that of b");
      Kubernetes.await(
          "the certificate is issued again",
          BOUND,
          () ->
              UserClient.secret(team, "app-credentials")
                  .getOrDefault("tls.crt", "")
                  .startsWith("-----BEGIN CERTIFICATE"));
      awaitAnswer("OK", () -> putOnce(secret, kubernetes.service("shared")));
      kubernetes.patch(
          "shared", "{\"auth\": {\"tenants\": [{\"namespace\": \"b\", \"prefix\": \"/app/k\"}]}}");
      kubernetes.awaitCondition("shared", "Stalled", "the keys that are under /app/k already");
      kubernetes.patch("shared", "{\"auth\": %s}".formatted(tenants.formatted("/app/")));
      kubernetes.awaitCondition("shared", "Ready", "");
      awaitAnswer("OK", () -> putOnce(secret, kubernetes.service("shared")));
      kubernetes.kubectl("delete", "kvc", "shared");
      new BackupFixture(team).awaitReason("storeusers/app", "ClusterNotFound");
      team.kubectl("delete", "kvu", "app");
    }
  }

  /// While authentication is off, it admits nobody but a Job, and that only to read.
  private void checkAdminPort() throws IOException {
    Map<String, String> bundle = UserClient.secret(kubernetes, "late-peer-bundle");
    String address = kubernetes.pod("late-1").at("/status/podIP").asText() + ":2382";
    for (String password : List.of("wrong", bundle.getOrDefault("backup-password", ""))) {
      try (var job =
          new UserClient(
              Map.of(
                  "endpoints",
                  "https://late-1.late-peer.%s.svc:2382".formatted(kubernetes.namespace()),
                  "ca.crt",
                  bundle.getOrDefault("ca.crt", ""),
                  "username",
                  "any",
                  "password",
                  password),
              address)) {
        assertThat(job.get("/open")).isEqualTo(password.equals("wrong") ? DENIED : "");
        assertThat(job.put("/open", "value")).isEqualTo(DENIED);
      }
    }
  }

  @Test
  void manyUsers_becomeReady_andThenCostOnlyReads() throws Exception {
    int count = Integer.getInteger("suite.users.count", Effort.choose(20, 500));
    trial.applyCluster("many", "auth: {}");
    trial.awaitEndpoint("many");
    long began = System.nanoTime();
    Kubernetes.mustSucceed(
        kubernetes.launch("create", "-f-"),
        IntStream.range(0, count)
            .mapToObj(i ->
                "---\n{apiVersion: kvorum.io/v1beta1, kind: StoreUser, metadata: {name: u%d}, spec: {clusterRef: {name: many}, permissions: [{prefix: /%1$d/}]}}\n"
                    .formatted(i))
            .collect(Collectors.joining()));
    Await.until(
        "all are Ready",
        BackupFixture.BOUND,
        Duration.ofSeconds(2),
        () ->
            kubernetes
                    .custom("storeusers")
                    .path("items")
                    .valueStream()
                    .filter(user ->
                        Kubernetes.condition(user, "Ready").path("status").asText().equals("True"))
                    .count()
                == count);
    long ready = System.nanoTime();
    int before = requests().size();

    Await.until(
        "the operator has read many Secrets again",
        BOUND,
        Duration.ofSeconds(2),
        () -> requests().size() >= before + 40);

    List<String> since = requests().stream().skip(before).toList();
    System.out.printf(
        "%d users were Ready after %d s; then %d requests a minute%n",
        count,
        TimeUnit.NANOSECONDS.toSeconds(ready - began),
        since.size() * TimeUnit.MINUTES.toNanos(1) / (System.nanoTime() - ready));
    assertThat(since)
        .filteredOn(line ->
            line.matches(".*\"resource\":\"(secrets|storeusers)\".*")
                && !line.contains("\"verb\":\"get\""))
        .hasSizeLessThan(2);
  }

  /// Those of the operator in this namespace.
  private List<String> requests() throws IOException {
    try (Stream<String> lines = Files.lines(kubernetes.auditLog(), StandardCharsets.ISO_8859_1)) {
      return lines
          .filter(line ->
              line.contains("kvorum-system:kvorum-operator")
                  && line.contains("/namespaces/" + kubernetes.namespace() + "/"))
          .toList();
    }
  }
}
