package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.server.mock.KubernetesMockServer;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.StoreMember;
import io.kvorum.crds.StoreOperation;
import io.kvorum.operator.Demo;
import io.kvorum.operator.model.Naming;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ConfirmingCacheTest {
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void membersOfOtherClusters_areReadOnlyIfKubernetesCannotSelect(boolean canSelect) {
    StoreMember member = Demo.member(Demo.settings(""));
    var list = Map.of("items", List.of(member));
    var server = new KubernetesMockServer(false);
    String path = "/apis/" + member.getApiVersion() + "/namespaces/default/storemembers?";
    server
        .expect()
        .withPath(path + "fieldSelector=spec.clusterRef.name%3Ddemo&limit=10")
        .andReturn(canSelect ? 200 : 400, list)
        .once();
    server.expect().withPath(path + "limit=10").andReturn(canSelect ? 403 : 200, list).once();
    server.init();
    try (KubernetesClient client = server.createClient()) {
      var naming = new Naming("demo", "default");
      var cache = new ConfirmingCache(client, new Informers(false), naming);
      List<StoreMember> listed = cache.bypassed(() -> cache.list(StoreMember.class, naming));
      assertThat(listed).hasSize(1);
    } finally {
      server.destroy();
    }
  }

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
      var cache = new ConfirmingCache(client, new Informers(false), naming);

      List<StoreOperation> listed = cache.bypassed(() -> cache.list(StoreOperation.class, naming));

      assertThat(listed).hasSize(2);
    } finally {
      server.destroy();
    }
  }
}
