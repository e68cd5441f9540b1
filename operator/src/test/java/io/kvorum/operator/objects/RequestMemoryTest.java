package io.kvorum.operator.objects;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kvorum.crds.StoreCluster;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RequestMemoryTest {
  private static ClusterSettings settings(int requestMebibytes, String spec) {
    String text =
        "---\n{metadata: {name: demo, namespace: own}, spec: {config: {maxRequestBytes: %d}, %s}}"
            .formatted(requestMebibytes << 20, spec);
    return ClusterSettings.of(
        new KubernetesSerialization().unmarshal(text, StoreCluster.class), PodPolicy.DEFAULT);
  }

  private static Optional<String> rejection(String spec) {
    return PodTemplate.rejectionOfMemory(settings(10, spec), List.of());
  }

  @ParameterizedTest
  @CsvSource({
    "Running, 10, 1Gi, 2, 256Mi, lower spec.config.maxRequestBytes first",
    "Running, 2, 256Mi, 10, 1Gi, raise the memory limit first",
    "Running, 10, 1Gi, 2, 1Gi, allowed",
    "Running, 2, 1Gi, 2, 256Mi, allowed",
    "Running, 2, 1Gi, 10, 2Gi, allowed",
    "Running, 10, 256Mi, 10, 1Gi, allowed",
    "Pending, 10, 1Gi, 2, 256Mi, allowed"
  })
  void oldAndNewPods_mustFitEachOthersRequests(
      String phase, int oldRequest, String oldMemory, int request, String memory, String expected) {
    var pod =
        new PodBuilder()
            .withNewMetadata()
            .withName("demo-1")
            .endMetadata()
            .withSpec(settings(oldRequest, limit(oldMemory)).podSpec())
            .withNewStatus()
            .withPhase(phase)
            .endStatus()
            .build();

    assertThat(
            PodTemplate.rejectionOfMemory(settings(request, limit(memory)), List.of(pod))
                .orElse("allowed"))
        .contains(expected);
  }

  private static String limit(String memory) {
    return "resources: {limits: {memory: " + memory + "}}";
  }

  @Test
  void memoryLimit_mustFitTheLargestRequest() {
    String small = "resources: {limits: {memory: 256Mi}}";

    assertThat(rejection("")).isEmpty();
    assertThat(rejection(small).orElseThrow()).contains("allows requests of 2097152 bytes");
    assertThat(rejection("podTemplate: {spec: {containers: [{name: store, " + small + "}]}}"))
        .isEqualTo(rejection(small));
  }
}
