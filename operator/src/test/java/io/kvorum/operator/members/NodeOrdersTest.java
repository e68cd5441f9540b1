package io.kvorum.operator.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.EventListBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.server.mock.EnableKubernetesMockClient;
import io.fabric8.kubernetes.client.server.mock.KubernetesMockServer;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.Demo;
import io.kvorum.operator.SharedJson;
import io.kvorum.operator.model.NodeView;
import io.kvorum.operator.model.PodState;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@EnableKubernetesMockClient(https = false, kubernetesClientBuilderCustomizer = SharedJson.class)
final class NodeOrdersTest {
  private static final String EVENTS =
      "/api/v1/namespaces/default/events?fieldSelector=involvedObject.uid%3Du&limit=10";

  private static final Map<String, NodeView> NODES =
      Map.of(
          "starting", new NodeView("", false, false, true, true, false),
          "open", new NodeView("", true, false, false, true, true));

  @SuppressWarnings("NullAway.Init") // The extension fills both in.
  private KubernetesMockServer server;

  @SuppressWarnings("NullAway.Init")
  private KubernetesClient client;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          TriggeredScaleUp  | pool a grows                                       | true
          NotTriggerScaleUp | no pool would help                                 | false
          FailedScheduling  | 0/3 nodes are available                            | false
          Nominated         | Pod should schedule on: nodeclaim/open             | true
          Nominated         | Pod should schedule on: nodeclaim/c, node/starting | true
          Nominated         | Pod should schedule on: nodeclaim/c, node/open     | false
          """)
  void order_countsUntilItsNodeIsOpen(String reason, String message, boolean ordered) {
    var events = new EventListBuilder().withNewMetadata().endMetadata();
    events.addNewItem().withReason(reason).withMessage(message).endItem();
    server.expect().get().withPath(EVENTS).andReturn(200, events.build()).once();

    assertThat(isOrdered("learner", "a=x,b=y", "n1", 1)).isEqualTo(ordered);
  }

  /// The server rejects the read, which counts as an order.
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          learner | a=x,b=y | n1 | 5 | true
          learner | a=x,b=y | n1 | 6 | false
          learner | a=x,b=y | '' | 1 | false
          voter   | a=x,b=y | '' | 1 | true
          voter   | a=x     | '' | 1 | false
          """)
  void events_areReadOnlyWhileTheyMatter(
      String role, String members, String avoided, int minutes, boolean read) {
    server.expect().get().withPath(EVENTS).andReturn(403, "").once();

    assertThat(isOrdered(role, members, avoided, minutes)).isEqualTo(read);
    assertThat(server.getRequestCount()).isEqualTo(read ? 1 : 0);
  }

  private boolean isOrdered(String role, String members, String avoided, int minutes) {
    Pod pod =
        Serialization.unmarshal(
            """
            metadata:
              uid: u
              namespace: default
              creationTimestamp: '1970-01-01T00:00:00Z'
              labels: {kvorum.io/role: %s}
              annotations: {kvorum.io/avoided-topology: '%s'}
            spec: {containers: [{name: store, args: ['--initial-cluster=%s']}]}
            status: {conditions: [{type: PodScheduled, status: 'False', reason: Unschedulable}]}
            """
                .formatted(role, avoided, members),
            Pod.class);
    Instant now = Instant.EPOCH.plus(Duration.ofMinutes(minutes));
    PodState.Present state = PodMapper.state(Demo.settings(""), pod, NODES, now);
    var orders = new NodeOrders(client);
    PodState.Present completed = orders.complete(state, pod, NODES, now);
    assertThat(orders.complete(state, pod, NODES, now)).as("the kept answer").isEqualTo(completed);
    return completed.placement().nodeOrdered();
  }
}
