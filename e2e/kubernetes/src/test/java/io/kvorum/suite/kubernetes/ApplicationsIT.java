package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.BiFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/// What docs/use/applications.md says.
@ExtendWith(SharedKubernetes.class)
@Tag("kubernetes")
final class ApplicationsIT {
  private static final Duration BOUND = ClusterFixture.SETTLES;

  /// Takes and keeps the leader's lock with Patroni's own code, which needs no PostgreSQL.
  private static final String PATRONI =
      """
      from patroni.config import Config
      from patroni.dcs import get_dcs
      dcs = get_dcs(Config('', validator=None))
      dcs.get_cluster()
      dcs.initialize(sysid='1') or exit(1)
      dcs.touch_member({'state': 'running', 'role': 'master', 'conn_url': 'postgres://first:5432/postgres'}) or exit(1)
      dcs.attempt_to_acquire_leader() or exit(1)
      while not dcs.get_cluster().leader:
          dcs.watch(None, 1)
      dcs.update_leader(1) or exit(1)
      print('leader:', dcs.get_cluster().leader.name)
      """;

  private final LocalKubernetes kubernetes;
  private final BackupFixture trial;
  @TempDir private Path directory;

  ApplicationsIT(LocalKubernetes kubernetes) {
    this.kubernetes = kubernetes;
    this.trial = new BackupFixture(kubernetes);
  }

  @AfterEach
  void deleteEverything() {
    trial.deleteEverything();
  }

  @Test
  void twoApiServers_shareACluster_andOneThatIsFullStopsNoOther() throws Exception {
    try (var red = kubernetes.withNamespace("red");
        var blue = kubernetes.withNamespace("blue")) {
      String user =
          "clusterRef: {name: planes, namespace: %s}, credentials: {type: Certificate}"
              .formatted(kubernetes.namespace());
      trial.applyCluster(
          "planes",
          "tls: {client: {source: Operator}}",
          "auth: {tenants: [{namespace: red, prefix: /red/, quotaBytes: 1Mi}]}");
      red.apply("StoreUser", "apiserver", user);
      blue.apply("StoreUser", "apiserver", user);
      new BackupFixture(blue).awaitReason("storeusers/apiserver", "InvalidTenant");
      trial.awaitEndpoint("planes");
      String address = kubernetes.service("planes");
      kubernetes.patch(
          "planes",
          """
          {"tls": {"client": {"extraIPAddresses": ["%s"]}}, "auth": {"tenants": [
            {"namespace": "red", "prefix": "/red/", "quotaBytes": "1Mi"}, {"namespace": "blue", "prefix": "/blue/"}]}}\
          """
              .formatted(address.substring(0, address.indexOf(':'))));
      kubernetes.awaitCondition("planes", "Ready", "");
      try (var first = apiServer(red, address);
          var second = apiServer(blue, address);
          var hostile = new UserClient(UserClient.awaitSecret(red, "apiserver"), address)) {
        Kubernetes.mustSucceed(first.kubectl("create", "configmap", "only-red"));
        assertThat(Kubernetes.mustSucceed(second.kubectl("get", "configmaps")))
            .doesNotContain("only-red");
        assertThat(hostile.get("/blue/namespaces/default"))
            .isEqualTo("etcdserver: permission denied");

        for (int size = 100_000, key = 0; size > 0; key++) {
          size = hostile.put("/red/" + key, "v".repeat(size)).equals("OK") ? size : size / 10;
        }
        assertThat(first.kubectl("create", "configmap", "more").run(BOUND).errors())
            .contains("the tenant has reached its quota");
        Kubernetes.mustSucceed(second.kubectl("create", "configmap", "more"));
        new BackupFixture(red)
            .await(
                "storeusers/apiserver",
                "it is full",
                object ->
                    object.at("/status/bytes").asLong() > 1_040_000
                        && object.at("/status/keys").asLong() > 10);
        Kubernetes.mustSucceed(first.kubectl("delete", "configmap", "only-red"));
        assertThat(second.program.errors()).doesNotContain("permission denied");

        kubernetes.patch("planes", "{\"auth\": {\"tenants\": null}}");
        new BackupFixture(red).awaitReason("storeusers/apiserver", "InvalidTenant");
        assertThat(hostile.get("/red/0")).isEqualTo("etcdserver: permission denied");
      }
    }
  }

  /// It fills its cache with one page of up to 10,000 objects, here larger than a member's heap.
  @Test
  void apiServerWithLargeSecrets_restarts_andServesWatches() throws Exception {
    int secrets = Integer.getInteger("suite.secrets", 1_000);
    kubernetes.applyCluster("large", "");
    kubernetes.awaitSettled("large", 3, BOUND);
    try (var api =
        new ApiServerProcess(
            directory.resolve("registry"), Map.of(), kubernetes.service("large"))) {
      byte[] value = new byte[500_000];
      new SplittableRandom(1).nextBytes(value);
      Path file =
          Files.writeString(
              directory.resolve("secret.json"),
"""
{"metadata": {"generateName": "s"}, "data": {"v": "%s"}}
"""
                  .formatted(Base64.getEncoder().encodeToString(value)));
      String path = "/api/v1/namespaces/default/secrets";
      Kubernetes.mustSucceed(api.kubectl("create", "secret", "generic", "small"));
      for (int i = 0; i < secrets; i++) {
        Kubernetes.mustSucceed(api.post(path, file));
      }

      api.restart();

      // Only the cache serves a watch from version 0.
      try (Program watch =
          api.kubectl(
                  "get",
                  "--raw=" + path + "?watch=1&resourceVersion=0&fieldSelector=metadata.name=small")
              .start()) {
        watch.awaitLine("ADDED", BOUND);
        Kubernetes.mustSucceed(api.kubectl("delete", "secret", "small"));
        watch.awaitLine("DELETED", BOUND);
      }
      assertThat(Kubernetes.mustSucceed(api.kubectl("get", "secrets", "--no-headers")).lines())
          .hasSize(secrets);
      assertThat(api.program.errors()).doesNotContain("ResourceExhausted");
    } finally {
      kubernetes.patch("large", "{\"storage\": {\"retention\": {\"whenDeleted\": \"Delete\"}}}");
    }
  }

  @Test
  void patroni_andTheCallsOfApisix_workWithPasswords() throws Exception {
    trial.applyCluster("demo", "auth: {}");
    kubernetes.apply(
        "StoreUser", "patroni", "clusterRef: {name: demo}, permissions: [{prefix: /service/}]");
    kubernetes.apply(
        "StoreUser", "apisix", "clusterRef: {name: demo}, permissions: [{prefix: /apisix}]");
    trial.awaitEndpoint("demo");
    patroni(UserClient.awaitSecret(kubernetes, "patroni"));
    apisix("http");

    kubernetes.patch("demo", "{\"tls\": {\"client\": {\"source\": \"Operator\"}}}");
    kubernetes.awaitCondition("demo", "Ready", "");
    Kubernetes.await(
        "the Secret has a certificate",
        BOUND,
        () -> UserClient.secret(kubernetes, "apisix-credentials").containsKey("tls.key"));
    apisix("https");
  }

  /// An unpacked package has its modules beside its programs.
  private void patroni(Map<String, String> secret) {
    Program.needs("patronictl");
    String script =
        "usr=$(dirname $(command -v patronictl))/..; PYTHONPATH=$usr/lib/python3/dist-packages exec $(command -v $usr/bin/python3 /usr/bin/python3 | head -1) -";
    assertThat(
            Kubernetes.mustSucceed(
                Program.command("bash", "-c", script)
                    .environment("PATRONI_SCOPE", "db")
                    .environment("PATRONI_NAME", "first")
                    .environment("PATRONI_ETCD3_HOSTS", kubernetes.service("demo"))
                    .environment("PATRONI_ETCD3_USE_PROXIES", "true")
                    .environment("PATRONI_ETCD3_USERNAME", secret.getOrDefault("username", ""))
                    .environment("PATRONI_ETCD3_PASSWORD", secret.getOrDefault("password", "")),
                PATRONI))
        .contains("leader: first");
  }

  /// It logs in, lists, watches over HTTP/1.1, and logs in again when its token has ended.
  private void apisix(String scheme) throws IOException {
    Map<String, String> secret = UserClient.awaitSecret(kubernetes, "apisix");
    for (var file : secret.entrySet()) {
      Files.writeString(directory.resolve(file.getKey()), file.getValue());
    }
    BiFunction<String, String, Program.Launch> post =
        (path, body) ->
            Program.command(
                    "curl",
                    "-sSN",
                    "--http1.1",
                    "--retry-all-errors",
                    "--retry",
                    "8",
                    "--connect-to",
                    "::" + kubernetes.service("demo"),
                    "-d",
                    body,
                    scheme + "://demo-client:2379/v3/" + path)
                .with(
                    scheme.equals("https")
                        ? "--cacert ca.crt --cert tls.crt --key tls.key".split(" ", -1)
                        : new String[0])
                .in(directory);
    String login = "{\"name\": \"apisix\", \"password\": \"%s\"}".formatted(secret.get("password"));
    String token =
        "Authorization: "
            + new ObjectMapper()
                .readTree(Kubernetes.mustSucceed(post.apply("auth/authenticate", login)))
                .path("token")
                .asText();
    String range = "{\"key\": \"L2FwaXNpeA==\", \"range_end\": \"L2FwaXNpeQ==\"}";
    try (Program watch =
        post.apply("watch", "{\"create_request\": %s}".formatted(range))
            .with("-H", token)
            .start()) {
      watch.awaitLine("\"created\":true", BOUND);
      Kubernetes.mustSucceed(post.apply("kv/put", "{\"key\": \"L2FwaXNpeC9h\"}").with("-H", token));
      watch.awaitLine("L2FwaXNpeC9h", BOUND);
    }
    assertThat(Kubernetes.mustSucceed(post.apply("kv/range", range).with("-H", token)))
        .contains("L2FwaXNpeC9h");
    assertThat(
            Kubernetes.mustSucceed(
                post.apply("kv/range", range)
                    .with("-H", "Authorization: endedendedendedx-1", "-w", "%{http_code}")))
        .contains("invalid auth token")
        .endsWith("401");
    assertThat(
            Kubernetes.mustSucceed(
                post.apply("auth/authenticate", login)
                    .with("-H", "Authorization: endedendedendedx-1")))
        .contains("\"token\"");
  }

  private ApiServerProcess apiServer(Kubernetes tenant, String store) throws IOException {
    return new ApiServerProcess(
        directory.resolve(tenant.namespace()), UserClient.awaitSecret(tenant, "apiserver"), store);
  }
}
