package io.kvorum.operator.objects;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.kvorum.crds.MetadataSpec;
import io.kvorum.operator.Demo;
import io.kvorum.operator.model.Scheme;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class LabelsTest {
  @Test
  void inheritedMetadata_isAddedChangedAndRemoved_andTheRestStays() {
    ObjectMeta own =
        new ObjectMetaBuilder()
            .addToLabels(Labels.INSTANCE, "demo")
            .addToAnnotations("other", "theirs")
            .build();

    ObjectMeta added =
        Labels.inherit(
            own,
            new MetadataSpec(
                Map.of("team", "a", "tier", "db", Labels.INSTANCE, "shop"), Map.of("note", "1")));
    assertThat(added.getLabels())
        .isEqualTo(Map.of("team", "a", "tier", "db", Labels.INSTANCE, "demo"));
    assertThat(added.getAnnotations()).containsEntry("note", "1");

    ObjectMeta changed = Labels.inherit(added, new MetadataSpec(Map.of("team", "b"), null));
    assertThat(changed.getLabels()).isEqualTo(Map.of("team", "b", Labels.INSTANCE, "demo"));
    assertThat(changed.getAnnotations()).doesNotContainKey("note");

    assertThat(Labels.inherit(changed, MetadataSpec.NONE)).isEqualTo(own);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "replicas: 1 | true",
        "replicas: 2 | true",
        "replicas: 3 |",
        "replicas: 1, podTemplate: {metadata: {annotations: {karpenter.sh/do-not-disrupt: 1s}}} | 1s",
        "replicas: 1, inheritedMetadata: {annotations: {karpenter.sh/do-not-disrupt: 1h}} | 1h",
        "replicas: 1, inheritedMetadata: {annotations: {karpenter.sh/do-not-disrupt: 'false'}} |"
      })
  void memberWithoutWhichThereIsNoQuorum_keepsItsNodeFromKarpenter(
      String spec, @Nullable String expected) {
    ClusterSettings settings = Demo.settings(spec);
    Pod pod = ClusterObjects.pod(settings, Demo.createPod(Scheme.HTTP));

    assertThat(pod.getMetadata().getAnnotations().get(DoNotDisrupt.KEY)).isEqualTo(expected);
    assertThat(Labels.hasInherited(settings, pod)).isTrue();
  }

  @Test
  void protectionFromKarpenter_followsTheReplicas_withoutARestart() {
    ClusterSettings one = Demo.settings("replicas: 1");
    ClusterSettings three = Demo.settings("replicas: 3");
    Pod pod = ClusterObjects.pod(three, Demo.createPod(Scheme.HTTP));
    assertThat(Labels.hasInherited(one, pod)).isFalse();

    pod.setMetadata(Labels.inherit(one, pod));
    assertThat(pod.getMetadata().getAnnotations()).containsEntry(DoNotDisrupt.KEY, "true");
    assertThat(PodRevision.identity(one, pod)).isEqualTo(one.desired().templates().http());

    assertThat(Labels.inherit(three, pod).getAnnotations()).doesNotContainKey(DoNotDisrupt.KEY);
  }

  @Test
  void protectionFromKarpenter_lasts_untilTheRestartThatBringsTheTemplatesAnnotation() {
    Pod pod = ClusterObjects.pod(Demo.settings("replicas: 1"), Demo.createPod(Scheme.HTTP));
    ClusterSettings edited =
        Demo.settings(
            "replicas: 1, podTemplate: {metadata: {annotations: {%s: 'true'}}}"
                .formatted(DoNotDisrupt.KEY));

    assertThat(Labels.inherit(edited, pod).getAnnotations())
        .containsEntry(DoNotDisrupt.KEY, "true");
  }

  @ParameterizedTest
  @CsvSource({"replicas: 1", "replicas: 3"})
  void hibernation_leavesTheProtectionFromKarpenterAsItIs(String before) {
    Pod pod = ClusterObjects.pod(Demo.settings(before), Demo.createPod(Scheme.HTTP));

    assertThat(Labels.hasInherited(Demo.settings("replicas: 0"), pod)).isTrue();
  }
}
