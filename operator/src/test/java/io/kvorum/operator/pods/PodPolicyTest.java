package io.kvorum.operator.pods;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.BackupJobSpec;
import io.kvorum.crds.StoreClusterSpec;
import io.kvorum.operator.plan.Naming;
import io.kvorum.operator.plan.PodState;
import io.kvorum.operator.plan.Scheme;
import io.kvorum.operator.plan.Step;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The limits that the operator's flags set, and their effect on running clusters.
final class PodPolicyTest {

  private static final PodPolicy FEW_IMAGES =
      new PodPolicy("mirror/store", List.of("mirror/*", "busybox", "tools/agent:1"), true);

  private static ClusterSettings settings(PodPolicy policy, String fields) {
    var spec = Serialization.unmarshal("version: v1\n" + fields, StoreClusterSpec.class);
    return new ClusterSettings(new Naming("demo", "default"), "uid", spec).under(policy);
  }

  private static Pod pod(ClusterSettings settings) {
    return PodTemplate.pod(
        settings,
        new Step.CreatePod(
            "demo-1", Step.StartsAs.EXISTING, List.of(), Scheme.HTTPS, PodState.Role.VOTER, ""));
  }

  @Test
  void job_followsThePatchOfTheMembers_unlessOverridesAreForbidden() {
    String patch =
        "podTemplate: {spec: {nodeSelector: {pool: db}, securityContext: {runAsUser: 7}, affinity: null}}";
    var job = new JobPod(settings(FEW_IMAGES, patch), BackupJobSpec.DEFAULT);
    assertThat(job.spec().getNodeSelector()).containsEntry("pool", "db");
    assertThat(job.spec().getSecurityContext().getRunAsUser()).isEqualTo(7);
    var strict = new PodPolicy("mirror/store", List.of(), false);
    assertThat(new JobPod(settings(strict, patch), BackupJobSpec.DEFAULT).refusal(false))
        .contains("spec.podTemplate.spec");
  }

  @ParameterizedTest
  @CsvSource({
    "mirror/team/agent:2, true",
    "busybox, true",
    "busybox:1@sha256:00, true",
    "tools/agent:1, true",
    "tools/agent:2, false",
    "mirror.evil.example/agent, false",
    "busybox-evil, false",
    "busybox:5000/evil, false"
  })
  void image_isAllowedByPrefixRepositoryOrWholeName(String image, boolean allowed) {
    assertThat(
            PodTemplate.fault(
                    settings(
                        FEW_IMAGES,
                        "podTemplate: {spec: {containers: [{name: agent, image: '%s'}]}}"
                            .formatted(image)))
                .isEmpty())
        .isEqualTo(allowed);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "image: {repository: evil}",
        "podTemplate: {spec: {initContainers: [{name: first, image: 'evil:v1'}]}}",
        "podTemplate: {spec: {volumes: [{name: tools, image: {reference: 'evil:v1'}}]}}"
      })
  void otherImage_isRefusedWhereverItStands(String fields) {
    assertThat(PodTemplate.fault(settings(FEW_IMAGES, fields)))
        .startsWith("the image evil:v1 is not among the operator's --allowed-images: mirror/*");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "image: {command: [sh]} | spec.image.command",
        "podTemplate: {securityContext: {runAsUser: 0}} | spec.podTemplate.securityContext",
        "podTemplate: {spec: {serviceAccountName: admin}} | spec.podTemplate.spec"
      })
  void override_canBeForbidden(String fields, String field) {
    var strict = new PodPolicy("mirror/store", List.of(), false);
    assertThat(PodTemplate.fault(settings(strict, fields))).endsWith("remove " + field);
    assertThat(PodTemplate.fault(settings(strict, "podTemplate: {nodeSelector: {a: b}}")))
        .isEmpty();
    assertThat(PodTemplate.fault(settings(PodPolicy.DEFAULT, fields))).isEmpty();
  }

  @Test
  void podThatRanBeforeALimit_canBeMadeAgain() {
    String accepted = settings(PodPolicy.DEFAULT, "image: {repository: old}").podText();
    ClusterSettings limited = settings(FEW_IMAGES, "image: {repository: old}");
    assertThat(PodTemplate.fault(limited)).isNotEmpty();
    assertThat(PodTemplate.fault(limited.ofPodText(accepted))).isEmpty();
  }

  @Test
  void anotherDefaultRepository_isForNewPods_andRestartsNobody() {
    Pod running = pod(settings(PodPolicy.DEFAULT, ""));
    ClusterSettings mirrored = settings(FEW_IMAGES, "");
    assertThat(pod(mirrored).getSpec().getContainers().getFirst().getImage())
        .isEqualTo("mirror/store:v1");
    assertThat(PodRevision.identity(mirrored, running))
        .isEqualTo(mirrored.desired().templates().of(Scheme.HTTPS));
  }
}
