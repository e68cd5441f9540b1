package io.kvorum.operator.objects;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.Demo;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Spread;
import io.kvorum.operator.model.Step;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Which Pods an edit restarts, and which a new operator does.
final class PodTemplateTest {

  /// A Pod whose every field but the names an earlier operator filled in otherwise.
  private static Pod podOfAnEarlierOperator(ClusterSettings settings) {
    Pod pod = PodTemplate.pod(settings, Demo.createPod(Scheme.HTTP));
    pod.getMetadata().getAnnotations().put(Labels.TEMPLATE, "earlier");
    return pod;
  }

  @Test
  void newOperator_restartsNobody() {
    ClusterSettings settings = Demo.settings("");
    assertThat(PodRevision.identity(settings, podOfAnEarlierOperator(settings)))
        .isEqualTo(settings.desired().templates().http());
  }

  @Test
  void memoryRequest_reachesTheMember() {
    ClusterSettings settings = Demo.settings("");
    Pod pod = podOfAnEarlierOperator(settings);
    Container store = pod.getSpec().getContainers().getFirst();
    assertThat(store.getEnv())
        .filteredOn(variable -> variable.getName().equals("ETCD_MEMORY_REQUEST_BYTES"))
        .extracting(variable -> variable.getValueFrom().getResourceFieldRef().getResource())
        .containsExactly("requests.memory");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "'' | 30s",
        "podTemplate: {spec: {containers: [{name: store, env: [{name: ETCD_WARM_UP, value: 0s}]}]}} | 0s"
      })
  void warmUp_isOn_unlessTheTemplateSaysOtherwise(String spec, String limit) {
    assertThat(
            podOfAnEarlierOperator(Demo.settings(spec))
                .getSpec()
                .getContainers()
                .getFirst()
                .getEnv())
        .filteredOn(variable -> variable.getName().equals("ETCD_WARM_UP"))
        .extracting(variable -> variable.getValue())
        .containsExactly(limit);
  }

  @Test
  void adoptedPod_isNotRestarted() {
    ClusterSettings now = Demo.settingsWithUid("u2");
    assertThat(PodRevision.identity(now, podOfAnEarlierOperator(Demo.settings(""))))
        .isEqualTo(now.desired().templates().http());
  }

  @Test
  void editedSpec_restartsMembers() {
    Pod pod = podOfAnEarlierOperator(Demo.settings(""));
    assertThat(PodRevision.identity(Demo.settings("version: '2'"), pod)).isEqualTo("earlier");
  }

  @ParameterizedTest
  @CsvSource({"false, Kvorum, 65532", "false, Etcd, 65532", "true, Kvorum,", "true, Etcd,"})
  void pod_namesOnlyTheIdsThatNobodyElseGivesIt(boolean openShift, String engine, Long user) {
    ClusterSettings settings =
        ClusterSettings.of(
            Demo.cluster("engine: " + engine),
            new PodPolicy("store", List.of(), true, openShift, "local"));
    // A lost Pod may be made from the text in the StoreState.
    ClusterSettings restored = settings.withPodSettings(settings.desired().podSettings());
    var context = podOfAnEarlierOperator(restored).getSpec().getSecurityContext();
    assertThat(context.getRunAsNonRoot()).isTrue();
    assertThat(context.getRunAsUser()).isEqualTo(user);
    assertThat(context.getRunAsGroup()).isEqualTo(user);
    assertThat(context.getFsGroup()).isEqualTo(user);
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
            Spread.Avoided.NOTHING,
            new Step.PodSettings.Spec(),
            "");
    ClusterSettings settings = Demo.settings("");

    Pod pod = PodTemplate.pod(settings, step);

    assertThat(Serialization.asJson(pod.getSpec().getTopologySpreadConstraints()))
        .contains("{\"key\":\"kvorum.io/member\",\"operator\":\"NotIn\",\"values\":[\"demo-2\"]}");
    assertThat(PodRevision.identity(settings, pod))
        .isEqualTo(settings.desired().templates().of(Scheme.HTTPS));
  }

  @Test
  void otherAuthorities_restartUpstreamEtcdAlone() {
    for (String engine : List.of("Etcd", "Kvorum")) {
      ClusterSettings settings = Demo.settings("engine: " + engine);
      Pod pod = podOfAnEarlierOperator(settings.withCaHash("old"));
      String wanted = settings.desired().templates().http();

      assertThat(PodRevision.identity(settings, pod))
          .as("while they are unknown")
          .isEqualTo(wanted);
      assertThat(PodRevision.identity(settings.withCaHash("new"), pod).equals(wanted))
          .isEqualTo(engine.equals("Kvorum"));
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          storage: {size: 1Gi}                                    | 1024   | 512
          storage: {size: 1Gi}, engine: Etcd                      | 1024   | 256
          storage: {size: 100Gi}                                  | 102400 | 8192
          storage: {size: 4Gi}                                    | 1024   | 512
          storage: {size: 1Gi}                                    | 4096   | 512
          storage: {size: 4Gi}, config: {quotaBackendBytes: 3Gi}  | 1024   | 3072
          """)
  void quota_followsTheSizeThatAllVolumesHave(String spec, long smallestMib, long quotaMib) {
    Pod pod = Demo.pod(Demo.settings(spec).withSmallestVolume(smallestMib << 20));

    assertThat(MemberArguments.quotaBytes(pod)).isEqualTo(quotaMib << 20);
  }

  @Test
  void largerSize_restartsMembersOnceTheVolumesHaveGrown() {
    Pod pod = Demo.pod(Demo.settings("storage: {size: 1Gi}"));
    ClusterSettings grown = Demo.settings("storage: {size: 2Gi}");
    ClusterSettings growing = grown.withSmallestVolume(1L << 30);

    assertThat(PodRevision.identity(growing, pod)).isEqualTo(growing.desired().templates().https());
    assertThat(PodRevision.identity(grown, pod)).isNotEqualTo(grown.desired().templates().https());
  }

  @Test
  void podOfTheAcceptedText_isTheOneOfItsSpec_whateverIsWantedByNow() {
    String spec =
        """
        engine: Etcd, version: "3.5.1", image: {repository: etcd}, resources: {requests: {cpu: 1, memory: 1Gi}},
         config: {maxTxnOps: 5}, podTemplate: {spec: {enableServiceLinks: null, priority: 1}}\
        """;
    ClusterSettings accepted = Demo.settings(spec).withCaHash("authorities");
    ClusterSettings wanted =
        Demo.settings("version: '2', storage: {size: 1Gi}, " + Demo.CLIENT_TLS);

    assertThat(podOfAnEarlierOperator(wanted.withPodSettings(accepted.desired().podSettings())))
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
    ClusterSettings settings = Demo.settings("podTemplate: {spec: %s}".formatted(patch));

    assertThat(PodTemplate.fault(settings)).get().asString().contains(words);
    assertThat(settings.desired().templates())
        .isNotEqualTo(Demo.settings("").desired().templates());
  }

  /// A stray dash in YAML makes one, and it must not fail the observation.
  @Test
  void nullWithinAList_isLeftOut() {
    String template =
        "podTemplate: {spec: {affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [%s]}}}}}";

    assertThat(Demo.settings(template.formatted("null, {matchFields: null}")).podSpec())
        .isEqualTo(Demo.settings(template.formatted("{}")).podSpec());
  }
}
