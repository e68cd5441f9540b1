package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.server.mock.KubernetesMockServer;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.StoreOperation;
import io.kvorum.operator.model.Naming;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ConfirmingCacheTest {
  @Test
  void listThatBypassesTheCache_readsEveryPage() {
    StoreOperation operation =
        Serialization.unmarshal(
            "metadata: {name: op, namespace: test}\nspec: {clusterRef: {name: demo}}",
            StoreOperation.class);
    var server = new KubernetesMockServer(false);
    String path = "/apis/" + operation.getApiVersion() + "/namespaces/test/storeoperations?";
    Map.of("limit=10", "more", "continue=more&limit=10", "")
        .forEach((query, token) ->
            server
                .expect()
                .withPath(path + query)
                .andReturn(
                    200, Map.of("metadata", Map.of("continue", token), "items", List.of(operation)))
                .once());
    server.init();
    try (KubernetesClient client = server.createClient()) {
      var naming = new Naming("demo", "test");
      var cache = new ConfirmingCache(client, new Informers(client, false), naming);

      List<StoreOperation> listed = cache.bypassed(() -> cache.list(StoreOperation.class, naming));

      assertThat(listed).hasSize(2);
    } finally {
      server.destroy();
    }
  }
}
