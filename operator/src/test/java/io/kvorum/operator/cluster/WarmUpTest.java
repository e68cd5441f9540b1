package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.server.mock.KubernetesMockServer;
import org.junit.jupiter.api.Test;

final class WarmUpTest {
  @Test
  void warmUp_makesNoRequest() {
    var server = new KubernetesMockServer(false);
    server.init();
    try (KubernetesClient client = server.createClient()) {
      WarmUp.run(client);

      assertThat(server.getRequestCount()).isZero();
    } finally {
      server.destroy();
    }
  }
}
