package io.kvorum.operator.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.server.mock.EnableKubernetesMockClient;
import org.junit.jupiter.api.Test;

@EnableKubernetesMockClient(https = false, crud = true)
final class FinalizersTest {
  private static final String OURS = "kvorum.io/test";
  private static final String OTHER = "example.com/other";

  @SuppressWarnings("NullAway.Init") // The extension fills it in.
  private KubernetesClient client;

  @Test
  void finalizersOfOthers_stay() {
    ConfigMap added = Finalizers.set(client, create(OTHER), OURS, true);
    assertThat(added.getFinalizers()).containsExactly(OTHER, OURS);

    assertThat(Finalizers.set(client, added, OURS, false).getFinalizers()).containsExactly(OTHER);
  }

  @Test
  void successorWithTheSameName_keepsItsFinalizer() {
    ConfigMap first = create(OURS);
    client.resource(Finalizers.set(client, first, OURS, false)).delete();
    ConfigMap second = create(OURS);

    assertThatThrownBy(() -> Finalizers.set(client, first, OURS, false))
        .isInstanceOf(KubernetesClientException.class);

    assertThat(client.resource(second).get().getFinalizers()).containsExactly(OURS);
  }

  private ConfigMap create(String finalizer) {
    var metadata = new ConfigMapBuilder().withNewMetadata().withName("a").withFinalizers(finalizer);
    return client.resource(metadata.endMetadata().build()).create();
  }
}
