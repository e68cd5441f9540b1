package io.kvorum.operator.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kvorum.crds.StoreOperation;
import io.kvorum.operator.cluster.OperationMapper;
import java.util.List;
import org.junit.jupiter.api.Test;

final class KubernetesClientsTest {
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
