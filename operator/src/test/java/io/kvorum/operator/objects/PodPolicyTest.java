package io.kvorum.operator.objects;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Pod;
import io.kvorum.operator.Demo;
import io.kvorum.operator.model.Scheme;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The limits that the operator's flags set, and their effect on running clusters.
final class PodPolicyTest {

  private static final PodPolicy FEW_IMAGES =
      new PodPolicy(
          "mirror/store", List.of("mirror/*", "busybox", "tools/agent:1"), true, false, "local");
  private static final PodPolicy STRICT =
      new PodPolicy("mirror/store", List.of(), false, false, "local");

  private static ClusterSettings settings(PodPolicy policy, String fields) {
    return ClusterSettings.of(Demo.cluster("version: v1, " + fields), policy);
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
  void otherImage_isRejectedWhereverItStands(String fields) {
    assertThat(PodTemplate.fault(settings(FEW_IMAGES, fields)))
        .get()
        .asString()
        .startsWith("the image evil:v1 is not among the operator's --allowed-images: mirror/*");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "image: {command: [sh]} | spec.image.command",
        "podTemplate: {spec: {securityContext: {runAsUser: 0}}} | spec.podTemplate.spec.securityContext",
        "podTemplate: {spec: {serviceAccountName: admin}} | spec.podTemplate.spec.serviceAccountName"
      })
  void override_canBeForbidden(String fields, String field) {

    assertThat(PodTemplate.fault(settings(STRICT, fields)))
        .get()
        .asString()
        .endsWith("remove " + field);
    assertThat(PodTemplate.fault(settings(STRICT, "podTemplate: {spec: {nodeSelector: {a: b}}}")))
        .isEmpty();
    assertThat(PodTemplate.fault(settings(PodPolicy.DEFAULT, fields))).isEmpty();
  }

  @Test
  void podThatRanBeforeALimit_canBeMadeAgain() {
    String accepted =
        settings(PodPolicy.DEFAULT, "image: {repository: old}").desired().podSettings();
    ClusterSettings limited = settings(FEW_IMAGES, "image: {repository: old}");
    assertThat(PodTemplate.fault(limited)).isNotEmpty();
    assertThat(PodTemplate.fault(limited.withPodSettings(accepted))).isEmpty();
  }

  @Test
  void anotherDefaultRepository_isForNewPods_andRestartsNobody() {
    Pod running = Demo.pod(settings(PodPolicy.DEFAULT, ""));
    ClusterSettings mirrored = settings(FEW_IMAGES, "");
    assertThat(Demo.pod(mirrored).getSpec().getContainers().getFirst().getImage())
        .isEqualTo("mirror/store:v1");
    assertThat(PodRevision.identity(mirrored, running))
        .isEqualTo(mirrored.desired().templates().of(Scheme.HTTPS));
  }
}
