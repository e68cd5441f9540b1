package io.kvorum.operator.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.informers.impl.cache.CacheImpl;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class CacheBudgetTest {
  private static final String LARGE = "x".repeat(60_000);

  @Test
  void flood_becomesStubsInItsOwnNamespace_untilItIsRemoved() {
    try (KubernetesClient plain = KubernetesClients.of(Config.empty())) {
      KubernetesClient client = new WriteGuard(plain, null, System::nanoTime).newInformerClient();
      CacheImpl<ConfigMap> flooded = cache(client);
      CacheImpl<ConfigMap> other = cache(client);
      IntStream.range(0, 600).forEach(i -> flooded.put(large("tenant", "flood-" + i)));
      flooded.put(large("tenant", "flood-0"));
      other.put(large("tenant", "further"));
      other.put(large("neighbour", "further"));

      assertThat(flooded.listKeys()).hasSize(600);
      assertThat(Stubs.isStub(flooded.getByKey("tenant/flood-0"))).isFalse();
      assertThat(Stubs.isStub(other.getByKey("tenant/further"))).isTrue();
      assertThat(Stubs.isStub(other.getByKey("neighbour/further"))).isFalse();

      flooded.list().forEach(flooded::remove);
      other.put(large("tenant", "further"));
      assertThat(Stubs.isStub(other.getByKey("tenant/further"))).isFalse();
    }
  }

  /// Makes an informer as the SDK does.
  private static CacheImpl<ConfigMap> cache(KubernetesClient client) {
    return (CacheImpl<ConfigMap>)
        client
            .resources(ConfigMap.class)
            .inAnyNamespace()
            .withLabelSelector("a")
            .withLimit(Stubs.PAGE_SIZE)
            .runnableInformer(0)
            .getStore();
  }

  private static ConfigMap large(String namespace, String name) {
    return new ConfigMapBuilder()
        .withNewMetadata()
        .withNamespace(namespace)
        .withName(name)
        .endMetadata()
        .addToData("a", LARGE)
        .build();
  }
}
