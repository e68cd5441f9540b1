package io.kvorum.operator;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.CustomResourceDefinitionContext;
import io.javaoperatorsdk.operator.Operator;
import io.javaoperatorsdk.operator.processing.Controller;
import io.kvorum.crds.StoreCluster;
import io.kvorum.operator.cluster.status.OperatorMetrics;
import io.kvorum.operator.objects.Labels;
import io.kvorum.testkit.Await;
import java.time.Duration;
import java.time.InstantSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/// The whole operator beside `kubectl replace --force`.
final class RecreationTest {

  private static final Duration BOUND = Duration.ofMinutes(1);

  @AutoClose private final CrudServer server = new CrudServer();
  @AutoClose private final KubernetesClient client = server.createClient();

  @Test
  void clusterThatIsReplacedBetweenTwoPasses_isReconciled() {
    server.expectCustomResource(
        CustomResourceDefinitionContext.fromCustomResourceType(StoreCluster.class));
    var cluster = client.resource(Demo.cluster("paused: true"));
    cluster.create();
    Operator operator =
        ClusterReconcilerTest.start(client, new OperatorMetrics(InstantSource.system()));
    try {
      Await.until("the first has a status", BOUND, () -> cluster.get().getStatus() != null);
      var controller =
          (Controller<?>) operator.getRegisteredController("storecluster").orElseThrow();
      var cache = controller.getEventSourceManager().getControllerEventSource();
      // No pass begins meanwhile.
      synchronized (controller.getEventProcessor()) {
        cluster.delete();
        StoreCluster second = Demo.cluster("paused: true");
        second.addFinalizer(Labels.FINALIZER);
        String uid = client.resource(second).create().getMetadata().getUid();
        Await.until(
            "the second is cached",
            BOUND,
            () -> cache.list().anyMatch(each -> uid.equals(each.getMetadata().getUid())));
      }

      Await.until("the second has a status", BOUND, () -> cluster.get().getStatus() != null);
      assertThat(cluster.get().getFinalizers())
          .as("the deletion of the first is not applied to it")
          .containsExactly(Labels.FINALIZER);
    } finally {
      operator.stop();
    }
  }
}
