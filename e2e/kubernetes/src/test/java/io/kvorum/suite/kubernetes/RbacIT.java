package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kvorum.suite.charts.Chart;
import io.kvorum.suite.members.StoreContents;
import io.kvorum.testkit.EtcdServer;
import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `manifests/rbac.yaml` grants exactly the permissions that the operator uses.
///
/// The test makes the operator use each permission, and the API server logs its requests. A new
/// permission needs a new scenario here.
@Disruptive
@Tag("kubernetes")
final class RbacIT {

  private static final Duration BOUND = ClusterFixture.SETTLES;
  private static final String SYSTEM = "--namespace=kvorum-system";
  private static final String ACCOUNT = "system:serviceaccount:kvorum-system:kvorum-operator";
  private static final ObjectMapper JSON = new ObjectMapper();

  private final LocalKubernetes kubernetes;
  private final RandomAccessFile audit;

  /// Each as `verb group:resource`.
  private final Set<String> asked = new TreeSet<>();

  RbacIT(LocalKubernetes kubernetes) throws IOException {
    this.kubernetes = kubernetes;
    this.audit = new RandomAccessFile(kubernetes.auditLog().toFile(), "r");
  }

  @AfterEach
  void startTheOperator() throws IOException {
    audit.close();
    kubernetes.kubectl("scale", "deployment/kvorum-operator", SYSTEM, "--replicas=1");
    kubernetes.kubectl("rollout", "status", "deployment/kvorum-operator", SYSTEM);
  }

  @Test
  void rbacYaml_isWhatTheOperatorAsksFor(@TempDir Path directory) throws IOException {
    // The operator looks for Events only when a Pod has been starting for a while.
    kubernetes.applyCluster(
        "stuck",
        "replicas: 1, podTemplate: {spec: {initContainers:"
            + " [{name: slow, image: busybox, command: [sleep, 1h]}]}}");
    askCertManager();
    followAnEtcd(directory);
    liveALife();
    awaitAsked("list :events");
    stopTheOperator();
    awaitAsked("update coordination.k8s.io:leases");
    assertThat(asked).containsExactlyInAnyOrderElementsOf(granted());
  }

  private void askCertManager() {
    kubernetes.apply(Chart.openDefinition("cert-manager.io", "Certificate"));
    kubernetes.kubectl("wait", "--for=condition=Established", "crd/certificates.cert-manager.io");
    String issuer = "{\"peer\": {\"source\": \"CertManager\", \"issuerRef\": {\"name\": \"%s\"}}}";
    kubernetes.applyCluster("issued", "tls: " + issuer.formatted("first"));
    LocalKubernetes.await(
        "the Certificate is there",
        BOUND,
        () -> !kubernetes.kubectl("get", "certificates", "-o", "name").isBlank());
    kubernetes.patch("issued", "{\"tls\": %s}".formatted(issuer.formatted("second")));
    awaitAsked("update cert-manager.io:certificates");
  }

  private void followAnEtcd(Path directory) {
    var trial = new BackupFixture(kubernetes);
    try (var etcd = new EtcdServer(directory);
        var source = new StoreContents(etcd.endpoint())) {
      var _ = source.put("any", "", 0);
      trial.applyCluster(
          "standby",
          "bootstrap: {importFrom: {endpoints: ['http://%s']}}".formatted(etcd.endpoint()));
      kubernetes.awaitCondition("standby", "Ready", "");
      var _ =
          trial.operate(
              "cut",
              "clusterRef: {name: standby}, type: CutOver, cutOver: {fence: Alarm, statefulSetRef: {name: none}}");
      trial.outrun("standby", etcd);
      awaitAsked("create kvorum.io:storeoperations");
      kubernetes.kubectl("delete", "kvc/standby");
    }
  }

  private void liveALife() throws IOException {
    kubernetes.applyCluster(
        "demo",
        "replicas: 2, storage: {size: 10Gi, retention: {whenDeleted: Delete}}, config: {quotaBackendBytes: 9Gi}");
    kubernetes.awaitSettled("demo", 2, BOUND);
    kubernetes.apply(
        """
        apiVersion: kvorum.io/v1beta1
        kind: StoreOperation
        metadata: {name: move}
        spec: {clusterRef: {name: demo}, type: MoveLeader, ttlSecondsAfterFinished: 0}
        """);
    awaitAsked("delete kvorum.io:storeoperations");
    kubernetes.kubectl("label", "kvm", "demo-1", "kvorum.io/cluster-uid-");
    awaitAsked("patch kvorum.io:storemembers");
    kubernetes.kubectl("label", "storestate", "demo", "kvorum.io/cluster-uid-");
    awaitAsked("patch kvorum.io:storestates");
    kubernetes.patch("demo", "{\"service\": {\"name\": \"store\"}}");
    awaitAsked("delete :services");
    kubernetes.patch("demo", "{\"replicas\": 1, \"storage\": {\"size\": \"11Gi\"}}");
    kubernetes.awaitSettled("demo", 1, BOUND);
    awaitAsked("patch :persistentvolumeclaims");
    awaitAsked("delete :persistentvolumeclaims");
    awaitAsked("delete kvorum.io:storemembers");
    backUp();
    showAJobsProgress();
    kubernetes.apply("StoreUser", "app", "clusterRef: {name: demo}");
    awaitAsked("get kvorum.io:storeusers");
    awaitAsked("update kvorum.io:storeusers/status");
    kubernetes.kubectl("delete", "kvu", "app");
    kubernetes.kubectl("delete", "secret", "demo-peer-ca");
    awaitAsked("update :secrets");
  }

  private void backUp() {
    String spec =
        "clusterRef: {name: demo}, whenDeleted: Delete, "
            + BackupFixture.claim(kubernetes, "archive");
    kubernetes.apply("StoreBackup", "once", spec + ", ttlSecondsAfterFinished: 0");
    awaitAsked("get storage.k8s.io:storageclasses");
    awaitAsked("delete kvorum.io:storebackups");
    kubernetes.apply(
        "StoreBackupSchedule",
        "daily",
        spec + ", schedule: '0 0 * * *', firstBackup: Immediate, verification: {mode: Disabled}");
    awaitAsked("create kvorum.io:storebackups");
    kubernetes.kubectl("delete", "kvbs", "daily");
    awaitAsked("delete batch:jobs");
  }

  /// The Job waits for an S3 server that never answers, so the operator sees it run.
  private void showAJobsProgress() throws IOException {
    try (var silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      new BackupFixture(kubernetes).applyCredentials("any");
      kubernetes.apply(
          "StoreBackup",
          "slow",
          "clusterRef: {name: demo}, destination: {s3: {bucket: any, endpoint: 'http://127.0.0.1:%d', addressingStyle: Path, credentialsSecretRef: {name: s3}}}"
              .formatted(silent.getLocalPort()));
      awaitAsked("get :pods/log");
      kubernetes.kubectl("delete", "storebackup", "slow");
    }
  }

  /// It gives up its Lease, so that a successor need not wait.
  private void stopTheOperator() {
    String[] holder = {
      "get", "lease/kvorum-operator", SYSTEM, "--output=jsonpath={.spec.holderIdentity}"
    };
    assertThat(kubernetes.kubectl(holder)).startsWith("kvorum-operator-");
    kubernetes.kubectl("scale", "deployment/kvorum-operator", SYSTEM, "--replicas=0");
    LocalKubernetes.await("the Lease is free", BOUND, () -> kubernetes.kubectl(holder).isEmpty());
  }

  private void awaitAsked(String right) {
    Kubernetes.await(
        "the operator asks to " + right,
        BOUND,
        () -> {
          readNewRequests();
          return asked.contains(right);
        });
  }

  private void readNewRequests() throws IOException {
    long start = audit.getFilePointer();
    var bytes = new byte[Math.toIntExact(audit.length() - start)];
    audit.readFully(bytes);
    String text = new String(bytes, StandardCharsets.ISO_8859_1);
    int whole = text.lastIndexOf('\n') + 1;
    audit.seek(start + whole);
    for (String line : text.substring(0, whole).lines().toList()) {
      note(JSON.readTree(line));
    }
  }

  /// Leaves out what the operator did for other tests, and the reviews, which everybody may create.
  private void note(JsonNode request) {
    JsonNode object = request.path("objectRef");
    String group = object.path("apiGroup").asText();
    if (!request.at("/user/username").asText().equals(ACCOUNT)
        || object.isMissingNode()
        || group.equals("authorization.k8s.io")
        || !List.of("", Kubernetes.OPERATOR_NAMESPACE, kubernetes.namespace())
            .contains(object.path("namespace").asText())) {
      return;
    }
    String part = object.has("subresource") ? "/" + object.path("subresource").asText() : "";
    String resource = group + ":" + object.path("resource").asText() + part;
    asked.add(request.path("verb").asText() + " " + resource);
    // An apply that creates its object needs both verbs.
    if (request.at("/responseStatus/code").asInt() == HttpURLConnection.HTTP_CREATED) {
      asked.add("create " + resource);
    }
  }

  /// The rules of the roles that are the operator's, in the same form.
  private static Set<String> granted() throws IOException {
    var permissions = new TreeSet<String>();
    Chart.objects(Files.readString(ProjectRoot.find().resolve("manifests/rbac.yaml"))).stream()
        .filter(role -> role.at("/metadata/name").asText().startsWith("kvorum-operator"))
        .flatMap(role -> role.path("rules").valueStream())
        .forEach(rule -> addPermissions(rule, permissions));
    return permissions;
  }

  private static void addPermissions(JsonNode rule, Set<String> permissions) {
    for (JsonNode verb : rule.path("verbs")) {
      for (JsonNode group : rule.path("apiGroups")) {
        for (JsonNode resource : rule.path("resources")) {
          permissions.add("%s %s:%s".formatted(verb.asText(), group.asText(), resource.asText()));
        }
      }
    }
  }
}
