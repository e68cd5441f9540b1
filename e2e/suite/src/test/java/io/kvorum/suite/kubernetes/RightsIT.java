package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.suite.charts.Chart;
import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `manifests/rbac.yaml` grants exactly the permissions that the operator uses.
///
/// The test makes the operator use each permission, and the embedded Kubernetes logs its requests.
/// A new permission needs a new scenario here.
@Tag("kubernetes")
final class RightsIT {

  private static final Duration BOUND = TrialCluster.SETTLES;
  private static final String SYSTEM = "--namespace=kvorum-system";
  private static final String ACCOUNT = "system:serviceaccount:kvorum-system:kvorum-operator ";

  /// Everybody may ask what they may do.
  private static final String REVIEWS = "create authorization.k8s.io:";

  @Test
  void rbacYaml_isWhatTheOperatorAsksFor(@TempDir Path folder) throws IOException {
    Path state = folder.resolve("state");
    try (var kubernetes = new LocalKubernetes(state, false)) {
      // The operator looks for Events only when a Pod has been starting for a while.
      kubernetes.applyCluster(
          "stuck",
          "version: 0.1.0, replicas: 1, podTemplate: {spec: {initContainers:"
              + " [{name: slow, image: busybox, command: [sleep, 1h]}]}}");
      askCertManager(kubernetes, state);
      liveALife(kubernetes, state);
      awaitAsked(state, "list :events");
      stopTheOperator(kubernetes);

      assertThat(asked(state)).containsExactlyInAnyOrderElementsOf(granted());
    }
  }

  private static void askCertManager(LocalKubernetes kubernetes, Path state) {
    kubernetes.apply(Chart.openDefinition("cert-manager.io", "Certificate"));
    String issuer = "{\"peer\": {\"source\": \"CertManager\", \"issuerRef\": {\"name\": \"%s\"}}}";
    kubernetes.applyCluster("issued", "version: 0.1.0, tls: " + issuer.formatted("first"));
    LocalKubernetes.await(
        "the Certificate is there",
        BOUND,
        () -> !kubernetes.kubectl("get", "certificates", "-o", "name").isBlank());
    kubernetes.patch("issued", "{\"tls\": %s}".formatted(issuer.formatted("second")));
    awaitAsked(state, "update cert-manager.io:certificates");
  }

  private static void liveALife(LocalKubernetes kubernetes, Path state) {
    kubernetes.applyCluster(
        "demo",
        "version: 0.1.0, replicas: 2, storage: {size: 1Gi, retention: {onClusterDelete: Delete}}");
    kubernetes.awaitSettled("demo", 2, BOUND);
    kubernetes.apply(
        """
        apiVersion: kvorum.io/v1alpha1
        kind: StoreOperation
        metadata: {name: move}
        spec: {clusterRef: {name: demo}, type: MoveLeader, ttlSecondsAfterFinished: 0}
        """);
    awaitAsked(state, "delete kvorum.io:storeoperations");
    kubernetes.kubectl("label", "kvm", "demo-1", "kvorum.io/cluster-uid-");
    awaitAsked(state, "patch kvorum.io:storemembers");
    kubernetes.patch("demo", "{\"replicas\": 1, \"storage\": {\"size\": \"2Gi\"}}");
    kubernetes.awaitSettled("demo", 1, BOUND);
    awaitAsked(state, "patch :persistentvolumeclaims");
    awaitAsked(state, "delete :persistentvolumeclaims");
    awaitAsked(state, "delete kvorum.io:storemembers");
    backUp(kubernetes, state);
    kubernetes.kubectl("delete", "secret", "demo-peer-ca");
    awaitAsked(state, "update :secrets");
  }

  private static void backUp(LocalKubernetes kubernetes, Path state) {
    String spec =
        "clusterRef: {name: demo}, onDelete: Delete, " + BackupTrial.claim(kubernetes, "archive");
    kubernetes.apply("StoreBackup", "once", spec + ", ttlSecondsAfterFinished: 0");
    awaitAsked(state, "delete kvorum.io:storebackups");
    kubernetes.apply(
        "StoreBackupSchedule",
        "daily",
        spec + ", schedule: '0 0 * * *', immediate: true, verification: {enabled: false}");
    awaitAsked(state, "create kvorum.io:storebackups");
    kubernetes.kubectl("delete", "kvbs", "daily");
    awaitAsked(state, "delete batch:jobs");
  }

  /// It gives up its Lease, so that a successor need not wait.
  private static void stopTheOperator(LocalKubernetes kubernetes) {
    String[] holder = {
      "get", "lease/kvorum-operator", SYSTEM, "--output=jsonpath={.spec.holderIdentity}"
    };
    assertThat(kubernetes.kubectl(holder)).startsWith("kvorum-operator-");
    kubernetes.kubectl("delete", "deployment/kvorum-operator", SYSTEM);
    LocalKubernetes.await("the Lease is free", BOUND, () -> kubernetes.kubectl(holder).isEmpty());
  }

  private static void awaitAsked(Path state, String right) {
    LocalKubernetes.await(
        "the operator asks to " + right, BOUND, () -> asked(state).contains(right));
  }

  /// Each as `verb group:resource`.
  private static Set<String> asked(Path state) throws IOException {
    var rights = new TreeSet<String>();
    for (String line : Files.readAllLines(state.resolve("logs/access.log"))) {
      if (line.startsWith(ACCOUNT) && !line.contains(REVIEWS)) {
        rights.add(line.substring(ACCOUNT.length()));
      }
    }
    return rights;
  }

  /// The rules of the roles that are the operator's, in the same form.
  private static Set<String> granted() throws IOException {
    var rights = new TreeSet<String>();
    Chart.objects(Files.readString(ProjectRoot.find().resolve("manifests/rbac.yaml"))).stream()
        .filter(role -> role.at("/metadata/name").asText().startsWith("kvorum-operator"))
        .flatMap(role -> role.path("rules").valueStream())
        .forEach(rule -> addRights(rule, rights));
    return rights;
  }

  private static void addRights(JsonNode rule, Set<String> rights) {
    for (JsonNode verb : rule.path("verbs")) {
      for (JsonNode group : rule.path("apiGroups")) {
        for (JsonNode resource : rule.path("resources")) {
          rights.add("%s %s:%s".formatted(verb.asText(), group.asText(), resource.asText()));
        }
      }
    }
  }
}
