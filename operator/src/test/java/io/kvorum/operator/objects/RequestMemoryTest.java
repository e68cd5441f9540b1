package io.kvorum.operator.objects;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kvorum.crds.StoreCluster;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class RequestMemoryTest {
  private static Optional<String> refusal(String spec) {
    String text =
        "---\n{metadata: {name: demo, namespace: own}, spec: {config: {maxRequestBytes: 10485760}, %s}}";
    StoreCluster cluster =
        new KubernetesSerialization().unmarshal(text.replace("%s", spec), StoreCluster.class);
    return PodTemplate.refusalOfMemory(ClusterSettings.of(cluster, PodPolicy.DEFAULT));
  }

  @Test
  void memoryLimit_mustFitTheLargestRequest() {
    String small = "resources: {limits: {memory: 256Mi}}";

    assertThat(refusal("")).isEmpty();
    assertThat(refusal(small).orElseThrow()).contains("allows requests of 2097152 bytes");
    assertThat(refusal("podTemplate: {spec: {containers: [{name: store, " + small + "}]}}"))
        .isEqualTo(refusal(small));
  }
}
