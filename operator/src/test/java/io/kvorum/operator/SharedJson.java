package io.kvorum.operator;

import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import java.util.function.Consumer;

/// Gives the clients of all mock API servers one JSON mapper. A new one inspects hundreds of
/// classes before it can read a Pod, which takes longer than most tests do.
public final class SharedJson implements Consumer<KubernetesClientBuilder> {
  private static final KubernetesSerialization JSON = new KubernetesSerialization();

  @Override
  public void accept(KubernetesClientBuilder builder) {
    builder.withKubernetesSerialization(JSON);
  }
}
