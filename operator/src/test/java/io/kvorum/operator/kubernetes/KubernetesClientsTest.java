package io.kvorum.operator.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.WatchEvent;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreOperation;
import io.kvorum.crds.StoreUser;
import io.kvorum.operator.cluster.OperationMapper;
import java.util.List;
import org.junit.jupiter.api.Test;

final class KubernetesClientsTest {
  private static final String NESTED = "{\"f:a\":".repeat(9_000) + "{}" + "}".repeat(9_000);

  @Test
  void longKey_stopsNoInformer() {
    assertReadable(StoreUser.class, "{\"f:%s\":{}}".formatted("a".repeat(60_000)), "{}");
  }

  @Test
  void deepManagedFields_stopNoInformer() {
    assertReadable(StoreUser.class, NESTED, "{}");
  }

  @Test
  void deepPodSpec_stopsNoInformer() {
    for (String value : List.of(NESTED, "[".repeat(9_000) + "]".repeat(9_000))) {
      assertReadable(
          StoreCluster.class, "{}", "{\"podTemplate\":{\"spec\":{\"a\":%s}}}".formatted(value));
    }
  }

  /// The API server keeps its own if an update has none.
  @Test
  void managedFields_areNeitherKeptNorSent() {
    for (Class<? extends HasMetadata> type : List.of(StoreUser.class, ConfigMap.class)) {
      String object =
          """
          {"apiVersion": "%s", "kind": "%s",
           "metadata": {"managedFields": [{"fieldsV1": {"f:a": {}}}], "name": "last"}}
          """
              .formatted(HasMetadata.getApiVersion(type), HasMetadata.getKind(type));
      try (KubernetesClient client = KubernetesClients.of(Config.empty())) {
        var json = client.getKubernetesSerialization();
        WatchEvent event = json.unmarshal("{\"object\":" + object + "}", WatchEvent.class);
        for (HasMetadata read :
            List.<HasMetadata>of(
                json.unmarshal(object, type), json.convertValue(event.getObject(), type))) {
          assertThat(read.getMetadata().getManagedFields()).isEmpty();
          assertThat(read.getMetadata().getAdditionalProperties()).isEmpty();
          assertThat(json.asJson(read)).contains("last").doesNotContain("managedFields");
        }
      }
    }
  }

  private static void assertReadable(
      Class<? extends HasMetadata> type, String fields, String spec) {
    String object =
        """
        {"apiVersion": "%s", "kind": "%s", "spec": %s,
         "metadata": {"managedFields": [{"fieldsV1": %s}], "name": "last"}}
        """
            .formatted(HasMetadata.getApiVersion(type), HasMetadata.getKind(type), spec, fields);
    try (KubernetesClient client = KubernetesClients.of(Config.empty())) {
      var json = client.getKubernetesSerialization();
      WatchEvent event = json.unmarshal("{\"object\":" + object + "}", WatchEvent.class);
      assertThat(json.convertValue(event.getObject(), type).getMetadata().getName())
          .isEqualTo("last");
      assertThat(json.clone(json.unmarshal(object, type)).getMetadata().getName())
          .isEqualTo("last");
    }
  }

  /// A newer CRD may allow it. One such object must not stop a whole informer.
  @Test
  void unknownEnumValue_isReadAsUnset() {
    try (KubernetesClient client = KubernetesClients.of(Config.empty())) {
      StoreOperation operation =
          client
              .getKubernetesSerialization()
              .unmarshal(
                  "spec: {clusterRef: {name: demo}, type: Defragment}", StoreOperation.class);
      assertThat(operation.getSpec().type()).isNull();
      assertThat(OperationMapper.requests(List.of(operation))).isEmpty();
    }
  }
}
