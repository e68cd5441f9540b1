package io.kvorum.operator.act;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.EventBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.server.mock.EnableKubernetesMockClient;
import io.fabric8.kubernetes.client.server.mock.KubernetesMockServer;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.StoreCluster;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

@EnableKubernetesMockClient(https = false)
final class EventRecorderTest {

  private static final String WELL = "{type: Stalled, status: 'False', reason: AllWell}";
  private static final String BAD =
      "{type: Stalled, status: 'True', reason: Refused, message: exceeded quota}";

  @SuppressWarnings("NullAway.Init") // The extension fills both in.
  private KubernetesMockServer server;

  @SuppressWarnings("NullAway.Init")
  private KubernetesClient client;

  @BeforeEach
  void takeEvents() {
    server
        .expect()
        .post()
        .withPath("/api/v1/namespaces/default/events")
        .andReturn(201, new EventBuilder().build())
        .always();
  }

  private static StoreCluster cluster(String condition) {
    return Serialization.unmarshal(
        """
        metadata: {name: demo, namespace: default, uid: u}
        status: {conditions: [%s]}
        """
            .formatted(condition),
        StoreCluster.class);
  }

  /// What is told when the one condition becomes the other.
  private void warn(String before, String now) {
    new EventRecorder(client, "operator-1").warn(cluster(before), cluster(now).getStatus());
  }

  @Test
  void whatTurnsBad_isToldOnceInTheWordsOfItsCondition() throws InterruptedException {
    warn(WELL, BAD);
    assertThat(server.getRequestCount()).isEqualTo(1);
    assertThat(server.getLastRequest().getBody().readUtf8())
        .contains("\"type\":\"Warning\"", "\"reason\":\"Refused\"", "exceeded quota");
    warn(BAD, BAD);
    warn(BAD, WELL);
    assertThat(server.getRequestCount()).isEqualTo(1);
  }
}
