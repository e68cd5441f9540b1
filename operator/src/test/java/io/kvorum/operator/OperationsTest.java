package io.kvorum.operator;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.dsl.base.CustomResourceDefinitionContext;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.javaoperatorsdk.operator.Operator;
import io.kvorum.crds.RunPhase;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreOperation;
import io.kvorum.crds.StoreOperationStatus;
import io.kvorum.operator.cluster.status.OperatorMetrics;
import io.kvorum.testkit.Await;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Objects;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/// The whole operator answers StoreOperations that it cannot carry out, and clears them away.
final class OperationsTest {

  private static final Duration BOUND = Duration.ofMinutes(2);

  @AutoClose private final CrudServer server = new CrudServer();
  @AutoClose private final KubernetesClient client = server.createClient();

  @Test
  void operations_areRejectedInWords_runOnce_andAreDeletedAfterTheirTime() {
    server.expectCustomResource(
        CustomResourceDefinitionContext.fromCustomResourceType(StoreCluster.class));
    server.expectCustomResource(
        CustomResourceDefinitionContext.fromCustomResourceType(StoreOperation.class));
    client.resource(Demo.cluster("paused: true")).create();
    var paused = create("paused", "clusterRef: {name: demo}");
    var unknown = create("unknown", "clusterRef: {name: typo}, ttlSecondsAfterFinished: 3600");
    var brief = create("brief", "clusterRef: {name: demo}, ttlSecondsAfterFinished: 1");

    Operator operator =
        ClusterReconcilerTest.start(client, new OperatorMetrics(InstantSource.system()));
    try {
      Await.until("the brief one is deleted", BOUND, () -> brief.get() == null);
      awaitFailure(paused, "Paused");
      awaitFailure(unknown, "ClusterNotFound");

      // From now on, an operation that runs fails for another reason.
      client.resource(Demo.restored(Demo.cluster("paused: true"), "typo")).create();
      StoreOperation finished = unknown.get();
      client
          .resource(unknown.get())
          .editStatus(each -> {
            each.setStatus(null);
            return each;
          });
      awaitFailure(unknown, "ClusterNotFound");
      unknown.delete();
      client.resource(Demo.restored(finished, "unknown")).create();
      awaitFailure(unknown, "ClusterNotFound");
      assertThat(unknown.get().getStatus()).isEqualTo(finished.getStatus());
      awaitFailure(
          client.resource(client.resource(Demo.restored(finished, "copy")).create()), "Paused");
    } finally {
      operator.stop();
    }
  }

  private Resource<StoreOperation> create(String name, String spec) {
    Resource<StoreOperation> operation =
        client.resource(
            Serialization.unmarshal(
                "metadata: {name: %s, namespace: default}\nspec: {type: MoveLeader, %s}"
                    .formatted(name, spec),
                StoreOperation.class));
    operation.create();
    return operation;
  }

  private static void awaitFailure(Resource<StoreOperation> operation, String reason) {
    Await.until(
        "it fails as " + reason,
        BOUND,
        () ->
            Objects.requireNonNullElse(operation.get().getStatus(), StoreOperationStatus.EMPTY)
                    .phase()
                == RunPhase.FAILED);
    StoreOperationStatus status = operation.get().getStatus();
    assertThat(status.completionTime()).isNotNull();
    assertThat(status.conditions())
        .extracting(each -> each.getType() + "=" + each.getStatus() + " " + each.getReason())
        .containsExactly(
            "Ready=False " + reason, "Reconciling=False " + reason, "Stalled=True " + reason);
  }
}
