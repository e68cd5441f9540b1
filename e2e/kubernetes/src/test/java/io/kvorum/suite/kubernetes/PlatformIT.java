package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.suite.charts.Chart;
import io.kvorum.suite.history.StoreClient;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/// A cluster lives on somebody else's platform. That demands a label on every object and limits on
/// every container, its volumes need an init container, and its clients keep their address.
@ExtendWith(SharedKubernetes.class)
@Tag("kubernetes")
final class PlatformIT {

  private static final Duration BOUND = ClusterFixture.SETTLES;

  /// The init container prints the name of every Pod in which it has seen this volume.
  private static final String SETTINGS =
      """
      resources: {limits: {cpu: 2, memory: 1Gi}, requests: {cpu: 100m}},
        podTemplate: {spec: {initContainers: [{
          name: prepare,
          image: busybox,
          command: [sh, -c, 'echo $(POD) >> /volume/prepared; cat /volume/prepared'],
          env: [{name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}],
          resources: {limits: {cpu: 100m, memory: 64Mi}},
          volumeMounts: [{name: data, mountPath: /volume}]}]}}\
      """;

  private static final String TEAM = "inheritedMetadata: {labels: {team: a}}";
  private static final String KINDS = "pods,services,secrets,pvc,configmaps,pdb,kvm,storestates";

  private final LocalKubernetes kubernetes;
  private final BackupFixture trial;
  private final Path directory;

  PlatformIT(LocalKubernetes kubernetes, @TempDir Path directory) {
    this.kubernetes = kubernetes;
    this.trial = new BackupFixture(kubernetes);
    this.directory = directory;
  }

  @AfterEach
  void deleteThePolicy() {
    kubernetes.kubectl(
        "delete", "validatingadmissionpolicybinding,validatingadmissionpolicy", "team");
  }

  @Test
  void cluster_fitsIn_andSoDoItsJobs() throws IOException {
    String archive = BackupFixture.claim(kubernetes, "archive");
    kubernetes.kubectl("label", "pvc/archive", "team=a");
    makeDemands();

    formWithTheLabel();
    connectByOutsideNames();
    renameTheService();
    editTheMetadata();
    backUpAndRestore(archive);
    recover();
  }

  /// Both take effect a moment after they are created.
  private void makeDemands() {
    kubernetes.apply(
        """
        apiVersion: admissionregistration.k8s.io/v1
        kind: ValidatingAdmissionPolicy
        metadata: {name: team}
        spec:
          matchConstraints:
            resourceRules:
              - apiGroups: ["", batch, policy]
                apiVersions: [v1]
                operations: [CREATE, UPDATE]
                resources: [pods, services, secrets, persistentvolumeclaims, jobs, poddisruptionbudgets]
          validations:
            - expression: has(object.metadata.labels) && 'team' in object.metadata.labels
              message: the label team is missing
        ---
        apiVersion: admissionregistration.k8s.io/v1
        kind: ValidatingAdmissionPolicyBinding
        metadata: {name: team}
        spec:
          policyName: team
          validationActions: [Deny]
          matchResources: {namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: %s}}}
        ---
        apiVersion: v1
        kind: ResourceQuota
        metadata: {name: limits}
        spec: {hard: {limits.cpu: 100, limits.memory: 100Gi}}
        """
            .formatted(kubernetes.namespace()));
    awaitRejection("other=a", "the label team is missing");
    awaitRejection("team=a", "must specify limits.cpu");
  }

  private void awaitRejection(String label, String words) {
    Kubernetes.await(
        "a Pod is rejected: " + words,
        BOUND,
        () ->
            kubernetes
                .tryKubectl("", "run", "probe", "--image=busybox", "--dry-run=server", "-l", label)
                .errors()
                .contains(words));
  }

  private void formWithTheLabel() {
    String spec =
        SETTINGS
            + """
            , replicas: 1,
              service: {name: etcd, metadata: {labels: {team: network}}},
              tls: {client: {
                source: Operator,
                extraDNSNames: [etcd.example.org],
                applicationSecretMetadata: {annotations: {reflect: apps}}}}\
            """;
    kubernetes.applyCluster("guest", spec);
    kubernetes.awaitCause("guest", "the label team is missing");
    kubernetes.applyCluster("guest", spec + ", " + TEAM);
    kubernetes.awaitCondition("guest", "Ready", "");
  }

  private void connectByOutsideNames() throws IOException {
    for (String key : List.of("ca.crt", "tls.crt", "tls.key")) {
      String pem = object("secrets/guest-client-app").path("data").path(key).asText();
      Files.write(directory.resolve(key), Base64.getDecoder().decode(pem));
    }
    assertThat(put("etcd.example.org", "etcd")).contains("revision");
    assertThat(put("etcd.%s.svc.cluster.local".formatted(kubernetes.namespace()), "etcd"))
        .contains("revision");
    assertThat(put("192.0.2.7", "etcd")).contains("no alternative certificate subject name");

    edit("{\"tls\": {\"client\": {\"extraIPAddresses\": [\"192.0.2.7\", \"2001:db8::7\"]}}}");
    assertThat(put("192.0.2.7", "etcd")).contains("revision");
    assertThat(put("[2001:db8::7]", "etcd")).contains("revision");
  }

  private void renameTheService() {
    edit("{\"service\": {\"name\": \"store\"}}");
    assertThat(kubernetes.kubectl("get", "services", "-o", "name").lines())
        .containsExactly("service/guest-peer", "service/store");
    assertThat(object("services/store").at("/spec/ports").findValuesAsText("port"))
        .containsExactly("2379");
    assertThat(put("store.%s.svc".formatted(kubernetes.namespace()), "store")).contains("revision");
  }

  private void editTheMetadata() {
    edit("{\"inheritedMetadata\": {\"labels\": {\"team\": \"b\", \"old\": \"x\"}}}");
    edit(
        "{\"inheritedMetadata\": {\"labels\": {\"old\": null}, \"annotations\": {\"cost\": \"7\"}}}");

    assertThat(names("kvorum.io/cluster,team!=b")).containsExactly("service/store");
    assertThat(names("team=network")).containsExactly("service/store");
    assertThat(names("old")).isEmpty();
    String all = kubernetes.kubectl("get", KINDS, "-l", "kvorum.io/cluster", "-o", "yaml");
    assertThat(Chart.objects(all).getFirst().path("items"))
        .allMatch(each -> each.at("/metadata/annotations/cost").asText().equals("7"));
    assertThat(object("secrets/guest-client-app").at("/metadata/annotations/reflect").asText())
        .isEqualTo("apps");
    assertThat(preparedIn("guest-1")).as("no edit has restarted it").containsExactly("guest-1");
  }

  private void backUpAndRestore(String archive) {
    kubernetes.apply("StoreBackup", "first", "clusterRef: {name: guest}, " + archive);
    trial.awaitReason("storebackups/first", "BackedUp");
    kubernetes.kubectl("delete", "kvc", "guest");
    kubernetes.applyCluster(
        "copy",
        "%s, %s, replicas: 2, bootstrap: {restore: {backupRef: {name: first}}}"
            .formatted(SETTINGS, TEAM));
    kubernetes.awaitCondition("copy", "Ready", "");
    assertWasRestored("copy-1");
  }

  private void recover() {
    String id = kubernetes.storeCluster("copy").at("/status/clusterID").asText();
    kubernetes.loseVolume("copy-2");
    trial.awaitReason("storeclusters/copy", "NoQuorum");

    assertThat(plugin("recover", "copy"))
        .contains("copy-1 has the newest data", "its volume is gone");
    plugin("recover", "copy", "--survivor", "copy-1", "--confirm-cluster-id", id);
    kubernetes.awaitCondition("copy", "Ready", "");
    assertWasRestored("copy-3");
  }

  private void assertWasRestored(String member) {
    assertThat(preparedIn(member))
        .satisfiesExactly(
            first -> assertThat(first).startsWith(member + "-restore-"),
            second -> assertThat(second).isEqualTo(member));
    try (var client = new StoreClient(kubernetes.service("copy"))) {
      assertThat(client.get("key", false).getKvsCount()).isOne();
    }
  }

  private List<String> preparedIn(String member) {
    return kubernetes.kubectl("logs", member, "-c", "prepare").lines().toList();
  }

  private void edit(String spec) {
    kubernetes.patch("guest", spec);
    kubernetes.awaitCondition("guest", "Ready", "");
  }

  /// Writes `key` through a Service, as a client that knows it by the name `host`.
  private String put(String host, String service) {
    String address = object("services/" + service).at("/spec/clusterIP").asText();
    Program.Result result =
        Program.command("curl", "-sS", "--noproxy", "*", "--connect-to", "::" + address + ":")
            .with("--cacert", "ca.crt", "--cert", "tls.crt", "--key", "tls.key")
            .with("https://%s:2379/v3/kv/put".formatted(host), "-d", "{\"key\": \"a2V5\"}")
            .in(directory)
            .run(BOUND);
    return result.output() + result.errors();
  }

  private List<String> names(String selector) {
    return kubernetes.kubectl("get", KINDS, "-l", selector, "-o", "name").lines().toList();
  }

  private JsonNode object(String path) {
    return kubernetes.get("/api/v1/namespaces/%s/%s".formatted(kubernetes.namespace(), path));
  }

  private String plugin(String... arguments) {
    Program.Result result = kubernetes.plugin(arguments).run(BOUND);
    assertThat(result.exitCode()).as(result.output() + result.errors()).isZero();
    return result.output();
  }
}
