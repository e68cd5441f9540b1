package io.kvorum.operator.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.LocalObjectReference;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.Api;
import io.kvorum.crds.BackupDestination;
import io.kvorum.crds.JobSpec;
import io.kvorum.operator.Demo;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.PodPolicy;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// A Job's Pod starts from the members' settings.
final class JobPodTest {
  private static final String MEMBERS =
      """
      resources: {requests: {memory: 2Gi}},
      podTemplate: {metadata: {labels: {from: members, team: a}}, spec: {
        nodeSelector: {from: members, pool: db}, securityContext: {runAsUser: 7}, affinity: null,
        initContainers: [{name: prepare, image: busybox, volumeMounts: [{name: data, mountPath: /data}]}],
        containers: [{name: agent, image: agent}, {name: store, env: [{name: PROXY, value: p}]}]}}
      """;

  private static CtlJob job(PodPolicy policy, String cluster, String own) {
    return new CtlJob(
        ClusterSettings.of(Demo.cluster(cluster), policy),
        Serialization.unmarshal("---\n{" + own + "}", JobSpec.class),
        List.of("inspect"));
  }

  private static io.fabric8.kubernetes.api.model.PodTemplateSpec pod(String cluster, String own) {
    return job(PodPolicy.DEFAULT, cluster, own)
        .build(Demo.cluster(cluster), "job")
        .getSpec()
        .getTemplate();
  }

  /// `OWN` stands for the operator's version, and `STORE` for its `--store-repository`.
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          version: 0.1.0                                                  | STORE:OWN
          version: v0.1.10-patched                                        | STORE:OWN
          version: latest                                                 | STORE:OWN
          version: '20270108'                                             | STORE:OWN
          version: 0.1.0, image: {repository: 'own:5000/store'}           | own:5000/store:OWN
          version: 0.1.0, image: {digest: 'sha256:1'}                     | STORE:OWN
          version: OWN, image: {digest: 'sha256:1'}                       | STORE@sha256:1
          version: OWN-patched                                            | STORE:OWN-patched
          version: 0.100.0                                                | STORE:0.100.0
          version: 10.0.0, image: {repository: own, digest: 'sha256:1'}   | own@sha256:1
          engine: Etcd, version: v3.6.5, image: {repository: quay.io/etcd} | STORE:OWN
          version: 0.1.0, job: {image: 'tools:1'}                         | tools:1
          """)
  void image_isNeverOlderThanTheOperator_unlessTheUserNamesIt(String cluster, String image) {
    PodSpec pod = pod(cluster.replace("OWN", Api.STORE_VERSION), "").getSpec();

    assertThat(pod.getContainers().getFirst().getImage())
        .isEqualTo(
            image.replace("OWN", Api.STORE_VERSION).replace("STORE", PodPolicy.DEFAULT_REPOSITORY));
  }

  @Test
  void image_isPulledAsThatOfTheMembers() {
    PodSpec pod =
        pod("version: 0.1.0, image: {pullPolicy: Never, pullSecrets: [{name: own}]}", "").getSpec();

    assertThat(pod.getImagePullSecrets()).containsExactly(new LocalObjectReference("own"));
    assertThat(pod.getContainers().getFirst().getImagePullPolicy()).isEqualTo("Never");
  }

  @Test
  void largeQuota_givesMoreTime() {
    String large = "storage: {size: 100Gi}, config: {quotaBackendBytes: 48Gi}";
    assertThat(job(PodPolicy.DEFAULT, large, "").deadline()).hasHours(12);
  }

  @Test
  void certificatesOfASource_haveTheKeysOfATlsSecret() {
    ClusterSettings settings =
        Demo.settings(
            "bootstrap: {importFrom: {endpoints: ['https://a:1'], caSecretRef: {name: s}, certSecretRef: {name: s}, keySecretRef: {name: s}}}");
    var job = new CtlJob(settings, null, List.of("restore"));
    job.reach(Objects.requireNonNull(settings.importFrom()));

    assertThat(Serialization.asJson(job.build(Demo.cluster(""), "job")))
        .contains("source-cacert/ca.crt", "source-cert/tls.crt", "source-key/tls.key");
  }

  @Test
  void azure_getsAWorkloadIdentity_onlyWithoutASecret() {
    Pod identity = reaching("azure: {account: acme, container: safe}");
    assertThat(identity.getMetadata().getLabels())
        .containsEntry("azure.workload.identity/use", "true");
    assertThat(identity.getSpec().getServiceAccountName()).isEqualTo("backups");

    Pod secret =
        reaching("azure: {account: acme, container: safe, credentialsSecretRef: {name: azure}}");
    assertThat(secret.getMetadata().getLabels()).doesNotContainKey("azure.workload.identity/use");
    assertThat(secret.getSpec().getContainers().getFirst().getEnv())
        .map(each -> each.getValueFrom().getSecretKeyRef().getKey())
        .containsExactly("AZURE_STORAGE_KEY", "AZURE_STORAGE_SAS_TOKEN");
  }

  @Test
  void gcs_getsItsKeyInAVariable_andNeedsNothingForAWorkloadIdentity() {
    Pod identity = reaching("gcs: {bucket: safe}");
    assertThat(identity.getSpec().getContainers().getFirst().getEnv()).isEmpty();
    assertThat(identity.getSpec().getServiceAccountName()).isEqualTo("backups");

    Pod secret = reaching("gcs: {bucket: safe, credentialsSecretRef: {name: google}}");
    assertThat(secret.getSpec().getContainers().getFirst().getEnv())
        .map(Serialization::asJson)
        .containsExactly(
            """
            {"name":"GCS_SERVICE_ACCOUNT_KEY","valueFrom":{"secretKeyRef":{"key":"key.json","name":"google"}}}\
            """);
  }

  private static Pod reaching(String destination) {
    CtlJob job = job(PodPolicy.DEFAULT, "", "podTemplate: {spec: {serviceAccountName: backups}}");
    job.reach(Serialization.unmarshal(destination, BackupDestination.class));
    return job.pod();
  }

  @Test
  void job_followsTheMembers_withoutTheirSidecars() {
    PodSpec pod = pod(MEMBERS, "").getSpec();
    assertThat(pod.getNodeSelector()).containsEntry("pool", "db");
    assertThat(pod.getSecurityContext().getRunAsUser()).isEqualTo(7);
    assertThat(pod.getInitContainers()).map(Container::getName).containsExactly("prepare");
    assertThat(pod.getVolumes())
        .filteredOn(each -> each.getName().equals("data"))
        .singleElement()
        .as("what the init container mounts")
        .matches(each -> each.getEmptyDir() != null);
    assertThat(pod.getContainers())
        .singleElement()
        .extracting(Serialization::asJson)
        .asString()
        .contains("\"store\"", "PROXY", "2Gi");
  }

  @Test
  void whatWouldBreakAJob_isLeftOut_andTheRestStays() {
    var pod =
        pod(
            """
            podTemplate: {metadata: {labels: {app: x, team: a}}, spec: {
              restartPolicy: Always, nodeSelector: {pool: db},
              affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [
                {topologyKey: host, labelSelector: {matchLabels: {app: x}}}]}},
              containers: [{name: store, env: [{name: ETCDCTL_CACERT, value: c}, {name: RESULT_FILE, value: r}]}]}}
            """,
            "");
    assertThat(pod.getMetadata().getLabels()).containsKey("team").doesNotContainKey("app");
    assertThat(pod.getSpec().getRestartPolicy()).isEqualTo("Never");
    assertThat(pod.getSpec().getNodeSelector()).containsKey("pool");
    assertThat(Serialization.asJson(pod.getSpec()))
        .contains("RESULT_FILE")
        .doesNotContain("ETCDCTL");
  }

  /// A volume that a Job binds on another node would keep its member from starting.
  @Test
  void job_needsTheNodeLabels_byWhichMembersMustSpread() {
    String spread =
        """
        topologySpreadConstraints: [
          {topologyKey: zone, maxSkew: 1, whenUnsatisfiable: DoNotSchedule},
          {topologyKey: rack, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway}],
        """;
    String pools =
        """
        affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [
          {matchExpressions: [{key: a, operator: Exists}]}, {matchExpressions: [{key: b, operator: DoesNotExist}]}]}}}
        """;
    assertThat(pod("", "").getSpec().getAffinity()).isNull();
    assertThat(nodeTerms(spread)).containsExactly("zone Exists");
    assertThat(nodeTerms(spread + pools))
        .containsExactly("a Exists, zone Exists", "b DoesNotExist, zone Exists");
  }

  private static Stream<String> nodeTerms(String members) {
    PodSpec pod = pod("podTemplate: {spec: {" + members + "}}", "").getSpec();
    assertThat(pod.getTopologySpreadConstraints()).isEmpty();
    assertThat(pod.getAffinity()).isNotNull();
    return pod
        .getAffinity()
        .getNodeAffinity()
        .getRequiredDuringSchedulingIgnoredDuringExecution()
        .getNodeSelectorTerms()
        .stream()
        .map(term ->
            term.getMatchExpressions().stream()
                .map(each -> each.getKey() + " " + each.getOperator())
                .collect(Collectors.joining(", ")));
  }

  @Test
  void laterLayer_wins() {
    String layer =
        "resources: {requests: {memory: %s}}, podTemplate: {metadata: {labels: {from: %2$s}}, spec: {nodeSelector: {from: %2$s}}}";
    String cluster =
        MEMBERS + ", job: {image: tools, %s}".formatted(layer.formatted("3Gi", "cluster"));
    assertThat(pod(cluster, "").getSpec().getNodeSelector()).containsEntry("from", "cluster");
    var pod = pod(cluster, layer.formatted("4Gi", "own"));
    assertThat(pod.getMetadata().getLabels())
        .containsEntry("from", "own")
        .containsEntry("team", "a");
    assertThat(pod.getSpec().getNodeSelector()).isEqualTo(Map.of("from", "own", "pool", "db"));
    assertThat(Serialization.asJson(pod.getSpec().getContainers())).contains("\"tools\"", "4Gi");
  }

  @Test
  void limitsOfTheOperator_applyToEveryLayer() {
    var strict = new PodPolicy("store", List.of(), false, false, "local");
    String admin = "podTemplate: {spec: {serviceAccountName: admin}}";
    assertThat(job(strict, admin, "").rejection())
        .get()
        .asString()
        .endsWith("StoreCluster's spec.podTemplate.spec.serviceAccountName");
    assertThat(job(strict, "job: {" + admin + "}", "").rejection())
        .get()
        .asString()
        .endsWith("spec.job.podTemplate.spec.serviceAccountName");
    assertThat(job(strict, "", "podTemplate: {spec: {nodeSelector: {a: b}}}").rejection())
        .isEmpty();
    assertThat(
            job(new PodPolicy("store", List.of("store"), true, false, "local"), MEMBERS, "")
                .rejection())
        .get()
        .asString()
        .startsWith("the image busybox");
  }
}
