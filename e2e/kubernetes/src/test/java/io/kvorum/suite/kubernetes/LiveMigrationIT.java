package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.suite.members.StoreContents;
import io.kvorum.testkit.EtcdServer;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// What docs/run/migration.md says: an import from real etcd, its cut-over, and a standby.
@Disruptive
@Tag("kubernetes")
final class LiveMigrationIT {
  private static final Duration BOUND = BackupFixture.BOUND;
  private final LocalKubernetes kubernetes;
  private final BackupFixture trial;
  @TempDir private Path directory;

  LiveMigrationIT(LocalKubernetes kubernetes) {
    this.kubernetes = kubernetes;
    this.trial = new BackupFixture(kubernetes);
  }

  @AfterEach
  void deleteEverything() {
    kubernetes.kubectl("delete", "statefulset,kvo", "--all");
    trial.deleteEverything();
  }

  @Test
  void etcdWithAnApiServer_isImportedAndCutOver_whateverIsKilled() throws Exception {
    kubernetes.needsUpstreamEtcd();
    String address = startBoth();
    Map<String, String> root = new HashMap<>(UserClient.secret(kubernetes, "new-client-app"));
    root.putAll(Map.of("endpoints", "https://" + address, "username", "root", "password", "first"));
    try (var api = new ApiServerProcess(directory.resolve("registry"), root, address);
        var writer = new SteadyWriter(root, address);
        Program lock = etcdctl(address, "lock", "leader").start()) {
      lock.awaitLine("leader/", BOUND);
      Kubernetes.mustSucceed(api.kubectl("create", "configmap", "before"));
      kubernetes.awaitCondition("new", "Ready", "");
      try (var early = new UserClient(root, kubernetes.service("new"))) {
        Kubernetes.await(
            "the standby has the first write",
            BOUND,
            () -> early.get(writer.acknowledged.getFirst()).equals("v"));
        assertThat(early.put("other", "")).contains("is a standby");
      }
      Kubernetes.mustSucceed(etcdctl(address, "user", "add", "late:second"));
      Kubernetes.mustSucceed(etcdctl(address, "user", "grant-role", "late", "root"));
      kubernetes.signal(kubernetes.container(agents().getFirst()), "KILL");
      kubernetes.killOperator();
      kubernetes.signal(kubernetes.container("etcd-2"), "KILL");
      awaitCaughtUp(writer);
      assertThat(trial.operate("blind", cutOver("fence: None"))).startsWith("Failed SourceNotLost");
      assertThat(trial.operate("typo", cutOver("fence: Alarm, serviceRef: {name: ectd}")))
          .startsWith("Failed RequestRejected")
          .contains("ectd");
      assertThat(trial.operate("hasty", cutOver("fence: Alarm, maxPause: 1ms")))
          .startsWith("Failed RolledBack")
          .contains(" 1 ms");
      awaitCaughtUp(writer);
      String lists = cacheInitializations(api);

      String whole =
          cutOver(
              "fence: Alarm, maxPause: 1m, serviceRef: {name: etcd}, statefulSetRef: {name: etcd}");
      Program.Result check =
          kubernetes.plugin("preflight", "new", "--service=etcd", "--statefulset=etcd").run(BOUND);
      assertThat(check.output()).contains("would delete its volumes", "Service peers");
      assertThat(check.exitCode()).isOne();
      assertThat(trial.operate("lossy", whole))
          .startsWith("Failed RequestRejected")
          .contains("whenScaled");
      kubernetes.kubectl(
          "patch",
          "statefulset/etcd",
          "--patch={\"spec\": {\"persistentVolumeClaimRetentionPolicy\": {\"whenScaled\": \"Retain\"}}}");
      String end = trial.operate("whole", whole);
      System.out.println(end + "; writes paused for " + writer.awaitProgress());
      assertThat(end).startsWith("Succeeded").contains("the clients' pause");
      assertThat(kubernetes.kubectl("get", "pvc", "-o=name")).contains("data-etcd-0");
      assertThat(kubernetes.kubectl("get", "events", "--field-selector=reason=PreflightWarning"))
          .contains("Service peers");

      assertThat(kubernetes.kubectl("get", "pods", "-o=name")).doesNotContain("etcd-");
      var _ = writer.awaitProgress();
      List<String> acknowledged = List.copyOf(writer.acknowledged);
      assertThat(writer.stored()).containsAll(acknowledged);
      Kubernetes.mustSucceed(api.kubectl("create", "configmap", "after"));
      Kubernetes.await(
          "the watch cache has both",
          BOUND,
          () -> {
            String cached =
                Kubernetes.mustSucceed(
                    api.kubectl("get", "--raw=/api/v1/configmaps?resourceVersion=0"));
            return cached.contains("before") && cached.contains("after");
          });
      assertThat(cacheInitializations(api)).isNotEmpty().isEqualTo(lists);
      Kubernetes.await(
          "the agents have ended",
          BOUND,
          () -> !kubernetes.kubectl("get", "pods", "-o", "name").contains("new-agent"));
      assertThat(lock.isAlive()).isTrue();
      assertThat(
              Kubernetes.mustSucceed(
                  etcdctl(address, "get", "leader/", "--prefix", "--user=late:second")))
          .contains(lock.output().strip());
      assertThat(trial.operate("again", cutOver("fence: Alarm")))
          .startsWith("Failed RequestRejected")
          .contains("takes writes already");
    }
  }

  @Test
  void kvorumAsSource_staysFenced_althoughItsOperatorEndsOtherAlarms() throws Exception {
    trial.applyCluster("old", "auth: {enabled: false}");
    kubernetes.apply("StoreUser", "app", "clusterRef: {name: old}, root: true");
    String address = trial.awaitEndpoint("old");
    trial.awaitReason("storeusers/app", "AsExpected");
    try (var source = new StoreContents(address)) {
      var _ = source.fill();
      trial.applyCluster(
          "new",
          "auth: {enabled: false}, bootstrap: {importFrom: {endpoints: ['http://%s']}}"
              .formatted(address));
      awaitCaughtUp();
      assertThat(
              trial.operate(
                  "back",
                  "clusterRef: {name: new}, type: Restore, restore: {confirmClusterID: '%s'}"
                      .formatted(trial.clusterId("new"))))
          .contains("Failed", "is a standby");
      assertThat(trial.operate("owned", cutOver("fence: Alarm, serviceRef: {name: old-client}")))
          .contains("Failed", "has a controller");
      assertThat(trial.operate("move", cutOver("fence: Alarm, maxPause: 1m")))
          .startsWith("Succeeded");
      trial.await(
          "storeclusters/old",
          "it names the fence",
          cluster -> cluster.toString().contains("a cut-over has fenced"));
      assertThatThrownBy(() -> source.put("late", "", 0)).hasMessageContaining("corrupt");

      // The operator has swept the accounts by the time that it has made this user.
      kubernetes.apply("StoreUser", "later", "clusterRef: {name: new}");
      trial.awaitReason("storeusers/later", "AsExpected");
      assertThat(
              Kubernetes.mustSucceed(
                  BackupFixture.etcdctl(trial.awaitEndpoint("new"), "user list")))
          .contains("app");
      kubernetes.apply("StoreUser", "heir", "clusterRef: {name: new}, username: app");
      assertThat(trial.awaitReason("storeusers/heir", "InvalidUser")).contains("Adopt");
      kubernetes.apply(
          "StoreUser", "heir", "clusterRef: {name: new}, username: app, existingUser: Adopt");
      trial.awaitReason("storeusers/heir", "AsExpected");
    }
  }

  @Test
  void lostAgents_leaveOneSideThatTakesWrites_andOneHolderOfALock() throws Exception {
    Program.needs("etcd");
    try (var etcd = new EtcdServer(directory);
        Program holder = BackupFixture.etcdctl(etcd.endpoint(), "lock leader").start()) {
      holder.awaitLine("leader/", BOUND);
      trial.applyCluster(
          "new", "bootstrap: {importFrom: {endpoints: ['http://%s']}}".formatted(etcd.endpoint()));
      awaitCaughtUp();
      kubernetes.patch(
          "new",
          "{\"job\": {\"podTemplate\": {\"spec\": {\"nodeSelector\": {\"fits\": \"none\"}}}}}");
      trial.awaitReason("storeclusters/new", "AgentUnavailable");
      kubernetes.apply("StoreOperation", "blind", cutOver("fence: None"));
      trial.await(
          "storeoperations/blind",
          "it waits for an agent",
          operation ->
              Kubernetes.condition(operation, "Ready").toString().contains("does not run"));
      kubernetes.kubectl("delete", "kvo", "blind");
      kubernetes.patch("new", "{\"job\": null}");
      awaitCaughtUp();

      List<Kubernetes.Container> both = agents().stream().map(kubernetes::container).toList();
      assertThat(both).map(Kubernetes.Container::node).doesNotHaveDuplicates();
      both.forEach(lost -> loseAtTheFence(lost, both, etcd));

      assertThat(trial.operate("move", cutOver("fence: Alarm, maxPause: 1m")))
          .startsWith("Succeeded")
          .contains("lasts until");
      kubernetes.kubectl("delete", "pods", "-l=kvorum.io/agent-of=new");
      String target = trial.awaitEndpoint("new");
      // This lease outlasts the lock's TTL of 10 seconds.
      String timer =
          Kubernetes.mustSucceed(BackupFixture.etcdctl(target, "lease grant 25")).split(" ", -1)[1];
      Kubernetes.await(
          "a later lease expires",
          BOUND,
          () ->
              Kubernetes.mustSucceed(BackupFixture.etcdctl(target, "lease timetolive " + timer))
                  .contains("expired"));
      assertThat(Kubernetes.mustSucceed(BackupFixture.etcdctl(target, "get leader/ --prefix")))
          .contains(holder.output().strip());
      assertThat(agents()).hasSize(2);
    }
  }

  /// The operator is frozen too, so only the other agent can lift the fence.
  private void loseAtTheFence(
      Kubernetes.Container lost, List<Kubernetes.Container> both, EtcdServer etcd) {
    String name = "lose-" + lost.node();
    Kubernetes.Container operator = Kubernetes.Container.of(kubernetes.podOfOperator());
    try {
      both.forEach(agent -> kubernetes.signal(agent, "STOP"));
      kubernetes.apply("StoreOperation", name, cutOver("fence: Alarm, maxPause: 5s"));
      trial.await(
          "storeoperations/" + name,
          "it has begun",
          each -> each.toString().contains("comparing keys"));
      kubernetes.signal(operator, "STOP");
      both.forEach(agent -> kubernetes.signal(agent, "CONT"));
      Kubernetes.await("the source is fenced", BOUND, () -> !takesWrites(etcd));
      kubernetes.signal(lost, "STOP");
      Kubernetes.await("the source takes writes", Duration.ofSeconds(25), () -> takesWrites(etcd));
    } finally {
      Stream.concat(both.stream(), Stream.of(operator))
          .forEach(each -> kubernetes.signal(each, "CONT"));
    }
    assertThat(trial.awaitEnd(name)).startsWith("Failed RolledBack");
    awaitCaughtUp();
  }

  private static boolean takesWrites(EtcdServer etcd) {
    return BackupFixture.etcdctl(etcd.endpoint(), "put probe 1").run(BOUND).exitCode() == 0;
  }

  /// Three members of etcd with a password, which share the new cluster's CA. Returns their
  /// Service.
  private String startBoth() throws IOException {
    kubernetes.apply(
        """
        {apiVersion: v1, kind: Service, metadata: {name: etcd}, spec: {selector: {app: etcd}, ports: [{name: client, port: 2379}]}}
        ---
        {apiVersion: v1, kind: Service, metadata: {name: peers}, spec: {selector: {app: etcd}, clusterIP: None, publishNotReadyAddresses: true}}
        ---
        {apiVersion: v1, kind: Secret, metadata: {name: etcd}, stringData: {password: first}}
        """);
    String host = kubernetes.kubectl("get", "service/etcd", "-o=jsonpath={.spec.clusterIP}");
    kubernetes.applyCluster(
        "new",
        """
        storage: {size: 1Gi, retention: {whenDeleted: Delete}}, tls: {client: {source: Operator, extraIPAddresses: ['%s'], extraDNSNames: ['*.peers.%s.svc', etcd, etcd.%2$s, etcd.%2$s.svc, etcd.%2$s.svc.cluster.local]}}, \
        bootstrap: {importFrom: {endpoints: ['https://etcd-0.peers.%2$s.svc:2379', 'https://etcd-1.peers.%2$s.svc:2379', 'https://etcd-2.peers.%2$s.svc:2379'], passwordSecretRef: {name: etcd}, caSecretRef: {name: new-client-app, key: ca.crt}, \
        certSecretRef: {name: new-client-app, key: tls.crt}, keySecretRef: {name: new-client-app, key: tls.key}}}\
        """
            .formatted(host, kubernetes.namespace()));
    assertThat(trial.awaitReason("storeclusters/new", "RestoreFailed"))
        .contains("SourceUnavailable", "etcd-0.peers");
    kubernetes.apply(
        """
        apiVersion: apps/v1
        kind: StatefulSet
        metadata: {name: etcd}
        spec:
          replicas: 3
          serviceName: peers
          podManagementPolicy: Parallel
          selector: {matchLabels: {app: etcd}}
          volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]
          persistentVolumeClaimRetentionPolicy: {whenScaled: Delete, whenDeleted: Delete}
          template:
            metadata: {labels: {app: etcd}}
            spec:
              terminationGracePeriodSeconds: 1
              volumes: [{name: tls, secret: {secretName: new-client-bundle}}]
              containers:
                - name: etcd
                  image: quay.io/coreos/etcd:v3.6.18
                  env: [{name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
                  volumeMounts: [{name: data, mountPath: /data}, {name: tls, mountPath: /tls}]
                  ports: [{containerPort: 2379}]
                  args:
                    - --name=$(POD)
                    - --data-dir=/data/etcd
                    - --listen-peer-urls=http://0.0.0.0:2380
                    - --listen-client-urls=https://0.0.0.0:2379
                    - --initial-advertise-peer-urls=http://$(POD).peers.%s.svc:2380
                    - --advertise-client-urls=https://$(POD).peers.%1$s.svc:2379
                    - --initial-cluster=etcd-0=http://etcd-0.peers.%1$s.svc:2380,etcd-1=http://etcd-1.peers.%1$s.svc:2380,etcd-2=http://etcd-2.peers.%1$s.svc:2380
                    - --cert-file=/tls/tls.crt
                    - --key-file=/tls/tls.key
                    - --trusted-ca-file=/tls/ca.crt
                    - --client-cert-auth
        """
            .formatted(kubernetes.namespace()));
    for (var file : UserClient.secret(kubernetes, "new-client-app").entrySet()) {
      Files.writeString(directory.resolve(file.getKey()), file.getValue());
    }
    String address = host + ":2379";
    Kubernetes.await(
        "etcd serves", BOUND, () -> etcdctl(address, "get", "any").run(BOUND).exitCode() == 0);
    for (String line :
        List.of(
            "user add root:first",
            "user grant-role root root",
            "user add app:none",
            "user grant-role app root",
            "auth enable")) {
      Kubernetes.mustSucceed(etcdctl(address, line.split(" ", -1)));
    }
    assertThat(Kubernetes.mustSucceed(kubernetes.plugin("convert", "etcd")))
        .contains("https://etcd-2.peers.", "replicas: 3", "new-client-bundle");
    return address;
  }

  private Program.Launch etcdctl(String address, String... words) {
    return Program.command(
            "etcdctl",
            "--endpoints=https://" + address,
            "--cacert=ca.crt",
            "--cert=tls.crt",
            "--key=tls.key",
            "--command-timeout=30s",
            "--dial-timeout=30s")
        .with(words)
        .in(directory);
  }

  private static String cutOver(String fields) {
    return "clusterRef: {name: new}, type: CutOver, cutOver: {accept: [SingleNode], "
        + fields
        + "}";
  }

  private static String cacheInitializations(ApiServerProcess api) {
    return Kubernetes.mustSucceed(api.kubectl("get", "--raw=/metrics"))
        .lines()
        .filter(line -> line.startsWith("apiserver_watch_cache_initializations_total"))
        .collect(Collectors.joining("\n"));
  }

  private List<String> agents() {
    Supplier<List<String>> running =
        () ->
            kubernetes
                .kubectl(
                    "get",
                    "pods",
                    "-l=kvorum.io/agent-of=new",
                    "--field-selector=status.phase=Running",
                    "-o=name")
                .lines()
                .map(name -> name.replace("pod/", ""))
                .toList();
    Kubernetes.await("two agents run", BOUND, () -> running.get().size() == 2);
    return running.get();
  }

  private void awaitCaughtUp(SteadyWriter writer) {
    var _ = writer.awaitProgress();
    awaitCaughtUp();
  }

  private void awaitCaughtUp() {
    Instant now = Instant.now();
    trial.await(
        "storeclusters/new",
        "it has caught up",
        cluster ->
            cluster.at("/status/standby").has("time")
                && Instant.parse(cluster.at("/status/standby/time").asText()).isAfter(now)
                && Kubernetes.condition(cluster, "Ready").path("status").asText().equals("True"));
  }

  @Test
  void standby_startsOverAfterACompaction_andIsPromotedWithoutItsSource() throws Exception {
    Program.needs("etcd");
    long last;
    try (var etcd = new EtcdServer(directory);
        var source = new StoreContents(etcd.endpoint())) {
      var _ = source.fill();
      trial.applyCluster(
          "new", "bootstrap: {importFrom: {endpoints: ['http://%s']}}".formatted(etcd.endpoint()));
      awaitCaughtUp();
      String first = trial.clusterId("new");
      trial.outrun("new", etcd);
      assertThat(trial.awaitEnd("new-reimport-" + first)).startsWith("Succeeded");

      // The end of this lease is one revision with more keys than a transaction may have.
      String lease =
          Kubernetes.mustSucceed(BackupFixture.etcdctl(etcd.endpoint(), "lease grant 600"))
              .split(" ", -1)[1];
      IntStream.range(0, 600)
          .forEach(i -> {
            var _ =
                source.put("wide/%03d".formatted(i), "", i % 2 * Long.parseUnsignedLong(lease, 16));
          });
      Kubernetes.mustSucceed(BackupFixture.etcdctl(etcd.endpoint(), "lease revoke " + lease));
      last = source.revision();
      awaitCaughtUp();
      try (var standby = new StoreContents(trial.awaitEndpoint("new"))) {
        assertThat(standby.keys(last)).isEqualTo(source.keys(last));
      }
    }
    trial.awaitReason("storeclusters/new", "SourceUnavailable");
    assertThat(trial.operate("promote", cutOver("fence: None")))
        .startsWith("Succeeded")
        .contains("with all writes before");
    try (var promoted = new StoreContents(trial.awaitEndpoint("new"))) {
      assertThat(promoted.put("mine", "", 0)).isGreaterThan(last);
    }
  }
}
