package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.suite.members.EtcdRollback;
import io.kvorum.testkit.Certificates;
import io.kvorum.testkit.Program;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Cuts over from etcd with TLS and a password, follows docs/run/migration-rollback.md, and
/// migrates again.
@Disruptive
@Tag("kubernetes")
final class MigrationRollbackIT {
  private final LocalKubernetes kubernetes;
  private final BackupFixture trial;
  @TempDir private Path directory;

  MigrationRollbackIT(LocalKubernetes kubernetes) {
    this.kubernetes = kubernetes;
    this.trial = new BackupFixture(kubernetes);
  }

  @AfterEach
  void deleteEverything() {
    kubernetes.kubectl("delete", "pods", "-l=kvorum.io/rollback");
    kubernetes.kubectl("delete", "statefulset,kvo", "--all");
    trial.deleteEverything();
  }

  @Test
  void goClient_keepsItsWritesItsWatchAndItsLock() throws Exception {
    kubernetes.needsUpstreamEtcd();
    String host = startEtcd();
    try (var terminal = new Terminal(kubernetes, directory);
        Program client = client(host, "goclient steady --user=root:first --ttl=300").start()) {
      EtcdRollback.awaitCluster(client, 1);
      cutOver("store");
      EtcdRollback.awaitCluster(client, 2);

      String commands =
          EtcdRollback.commands("Rolling back on Kubernetes")
              .replace("default", kubernetes.namespace());
      Terminal.Result mistaken = terminal.run(commands.strip() + " --data-dir /data");
      assertThat(mistaken.output()).contains("leave out --data-dir");
      Kubernetes.mustSucceed(client(host, "etcdctl --user=root:first put still open"));

      String template = template();
      terminal.mustSucceed(commands);
      EtcdRollback.awaitCluster(client, 3);
      assertThat(template()).as("what a sync would put back").isEqualTo(template);
      assertThat(kubernetes.dataDirectory("data-etcd-0").getParent())
          .isDirectoryRecursivelyContaining("glob:**/before-rollback-*/etcd/member/snap/db");
      assertThat(kubernetes.dataDirectory("store-1")).isNotEmptyDirectory();
      assertThat(terminal.run(commands).output())
          .contains("etcd is back")
          .doesNotContain("Fencing");

      cutOver("again");
      EtcdRollback.awaitCluster(client, 4);
      EtcdRollback.assertNothingLost(client);
    }
  }

  private String template() {
    return kubernetes.kubectl("get", "statefulset/etcd", "-o=jsonpath={.spec.template}");
  }

  /// Returns the address of its Service. Both stores share one certificate.
  private String startEtcd() throws Exception {
    String namespace = kubernetes.namespace();
    kubernetes.apply(
        Files.readString(Path.of("src/test/resources/source-etcd.yaml"))
            .replace("NAMESPACE", namespace));
    String host = kubernetes.kubectl("get", "service/etcd", "-o=jsonpath={.spec.clusterIP}");
    var certificates = new Certificates(directory);
    certificates.issue(
        "tls",
        "IP:%s,DNS:*.etcd-headless.%s.svc,DNS:*.store-peer.%2$s.svc,DNS:*.again-peer.%2$s.svc,DNS:etcd,DNS:etcd.%2$s,DNS:etcd.%2$s.svc,DNS:etcd.%2$s.svc.cluster.local"
            .formatted(host, namespace));
    Kubernetes.mustSucceed(
        kubernetes
            .launch("create", "secret", "generic", "etcd-tls", "--from-file=ca.crt,tls.crt,tls.key")
            .in(directory));
    Kubernetes.await(
        "etcd serves",
        EtcdRollback.BOUND,
        () -> client(host, "etcdctl get any").run(EtcdRollback.BOUND).exitCode() == 0);
    for (String line : List.of("user add root:first", "user grant-role root root", "auth enable")) {
      Kubernetes.mustSucceed(client(host, "etcdctl " + line));
    }
    return host;
  }

  private void cutOver(String name) {
    assertThat(Kubernetes.mustSucceed(kubernetes.plugin("convert", "etcd")))
        .contains("maxRequestBytes: 2000000", "ETCD_ROOT_TOKEN")
        .doesNotContain("hunter2");
    trial.applyCluster(
        name,
        "config: {maxRequestBytes: 2000000}",
        "tls: {client: {source: Secret, secretRef: {name: etcd-tls}, clientAuth: None}}",
        """
        bootstrap: {importFrom: {endpoints: ['https://etcd-0.etcd-headless.%s.svc:2379'], \
        passwordSecretRef: {name: etcd, key: PASSWORD}, caSecretRef: {name: etcd-tls, key: ca.crt}}}\
        """
            .formatted(kubernetes.namespace()));
    kubernetes.awaitCondition(name, "Ready", "");
    assertThat(
            trial.operate(
                name + "-cut-over",
                "clusterRef: {name: %s}, type: CutOver, cutOver: {fence: Alarm, maxPause: 1m, accept: [SingleNode], serviceRef: {name: etcd}, statefulSetRef: {name: etcd}}"
                    .formatted(name)))
        .startsWith("Succeeded");
    kubernetes.kubectl(
        "wait", "statefulset/etcd", "--for=jsonpath={.status.replicas}=0", "--timeout=2m");
    trial.await(
        "storeclusters/" + name,
        "it is not a standby",
        cluster -> !cluster.path("status").has("standby"));
  }

  private Program.Launch client(String host, String command) {
    return Program.command(command.split(" ", -1))
        .with("--endpoints=https://" + host + ":2379", "--cacert=ca.crt")
        .withLongTimeouts()
        .in(directory);
  }
}
