package io.kvorum.operator.pods;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.StoreCluster;
import io.kvorum.operator.plan.PodState;
import io.kvorum.operator.plan.Scheme;
import io.kvorum.operator.plan.Step;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Which Pods an edit restarts, and which a new operator does.
final class PodTemplateTest {

  private static ClusterSettings settings(String uid, String version) {
    return ClusterSettings.of(
        Serialization.unmarshal(
            """
            metadata: {name: demo, namespace: default, uid: %s}
            spec: {version: "%s"}
            """
                .formatted(uid, version),
            StoreCluster.class));
  }

  /// A Pod whose every field but the names an earlier operator filled in otherwise.
  private static Pod podOfAnEarlierOperator(ClusterSettings settings) {
    var step =
        new Step.CreatePod(
            "demo-1", Step.StartsAs.EXISTING, List.of(), Scheme.HTTP, PodState.Role.VOTER, "");
    Pod pod = PodTemplate.pod(settings, step);
    pod.getMetadata().getAnnotations().put(Labels.TEMPLATE, "earlier");
    return pod;
  }

  @Test
  void newOperator_restartsNobody() {
    ClusterSettings settings = settings("u1", "1");
    assertThat(PodRevision.identity(settings, podOfAnEarlierOperator(settings)))
        .isEqualTo(settings.desired().templates().http());
  }

  @Test
  void memoryRequest_reachesTheMember() {
    ClusterSettings settings = settings("u1", "1");
    Pod pod = podOfAnEarlierOperator(settings);
    Container store = pod.getSpec().getContainers().getFirst();
    assertThat(store.getEnv())
        .filteredOn(variable -> variable.getName().equals("ETCD_MEMORY_REQUEST_BYTES"))
        .extracting(variable -> variable.getValueFrom().getResourceFieldRef().getResource())
        .containsExactly("requests.memory");
  }

  @Test
  void adoptedPod_isNotRestarted() {
    ClusterSettings now = settings("u2", "1");
    assertThat(PodRevision.identity(now, podOfAnEarlierOperator(settings("u1", "1"))))
        .isEqualTo(now.desired().templates().http());
  }

  @Test
  void editedSpec_restartsMembers() {
    Pod pod = podOfAnEarlierOperator(settings("u1", "1"));
    assertThat(PodRevision.identity(settings("u1", "2"), pod)).isEqualTo("earlier");
  }

  private static ClusterSettings cluster(int generation, String spec, String status) {
    return ClusterSettings.of(
        Serialization.unmarshal(
            "metadata: {name: demo, namespace: default, generation: %d}\nspec: %s\nstatus: %s"
                .formatted(generation, spec, status),
            StoreCluster.class));
  }

  @ParameterizedTest
  @CsvSource({
    "false, ghcr.io/kvorum/store, 65532, 65532",
    "false, quay.io/coreos/etcd, 65532, 65532",
    "true,  ghcr.io/kvorum/store,     ,",
    "true,  quay.io/coreos/etcd,      ,"
  })
  void pod_namesOnlyTheIdsThatNobodyElseGivesIt(
      boolean openShift, String repository, Long user, Long volumeGroup) {
    ClusterSettings settings =
        cluster(1, "{version: '1', image: {repository: " + repository + "}}", "{}");
    // A lost Pod may be made from the text in the status.
    ClusterSettings restored =
        settings.onOpenShift(openShift).trusting("").ofPodText(settings.podText());
    var context = podOfAnEarlierOperator(restored).getSpec().getSecurityContext();
    assertThat(context.getRunAsNonRoot()).isTrue();
    assertThat(context.getRunAsUser()).isEqualTo(user);
    assertThat(context.getRunAsGroup()).isEqualTo(user);
    assertThat(context.getFsGroup()).isEqualTo(volumeGroup);
  }

  @Test
  void successor_isSpreadAsIfItsPredecessorHadLeft() {
    var step =
        new Step.CreatePod(
            "demo-4",
            Step.StartsAs.EXISTING,
            List.of(),
            Scheme.HTTPS,
            PodState.Role.LEARNER,
            "demo-2",
            "");
    ClusterSettings settings = cluster(1, "{version: '1'}", "{}");

    Pod pod = PodTemplate.pod(settings, step);

    assertThat(Serialization.asJson(pod.getSpec().getTopologySpreadConstraints()))
        .contains("{\"key\":\"kvorum.io/member\",\"operator\":\"NotIn\",\"values\":[\"demo-2\"]}");
    assertThat(PodRevision.identity(settings, pod))
        .isEqualTo(settings.desired().templates().of(Scheme.HTTPS));
  }

  @Test
  void otherAuthorities_restartUpstreamEtcdAlone() {
    for (String image : List.of("etcd", "store")) {
      ClusterSettings settings = cluster(1, "{image: {repository: %s}}".formatted(image), "null");
      Pod pod = podOfAnEarlierOperator(settings.trusting("old"));
      String wanted = settings.desired().templates().http();

      assertThat(PodRevision.identity(settings, pod))
          .as("while they are unknown")
          .isEqualTo(wanted);
      assertThat(PodRevision.identity(settings.trusting("new"), pod).equals(wanted))
          .isEqualTo(image.equals("store"));
    }
  }

  @Test
  void podOfTheAcceptedText_isTheOneOfItsSpec_whateverIsWantedByNow() {
    String spec =
        """
        {version: "3.5.1", image: {repository: etcd}, resources: {requests: {cpu: 1, memory: 1Gi}},
         config: {snapshotCount: 5}, podTemplate: {spec: {enableServiceLinks: null, priority: 1}}}\
        """;
    ClusterSettings accepted = cluster(1, spec, "null").trusting("authorities");
    ClusterSettings wanted = cluster(2, "{version: '2', tls: {}}", "null");

    assertThat(podOfAnEarlierOperator(wanted.ofPodText(accepted.podText())))
        .isEqualTo(podOfAnEarlierOperator(accepted));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {containers: [{name: store, args: [x]}]}                                   | args of container
          {containers: [{name: store, livenessProbe: null}]}                         | livenessProbe
          {containers: [{name: store, ports: [{containerPort: 1}]}]}                 | ports
          {containers: [{name: store, $patch: delete}]}                              | name of container
          {containers: [{name: store, env: [{name: ETCD_WAL_DIR, value: /tmp}]}]}    | ETCD_WAL_DIR
          {containers: [{name: store, volumeMounts: [{mountPath: /var/lib/kvorum/data}]}]} | mount /var
          {volumes: [{name: data, emptyDir: {}}]}                                    | volume data
          {$patch: replace}                                                          | hostname
          {tolerations: all}                                                         | spec.tolerations
          """)
  void patchOfWhatIsOurs_isNamed_andMakesPodsOutdated(String patch, String words) {
    ClusterSettings settings = cluster(1, "{podTemplate: {spec: %s}}".formatted(patch), "null");

    assertThat(PodTemplate.fault(settings)).contains(words);
    assertThat(settings.desired().templates())
        .isNotEqualTo(cluster(1, "{}", "null").desired().templates());
  }
}
