package io.kvorum.operator;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.dsl.base.CustomResourceDefinitionContext;
import io.fabric8.kubernetes.client.server.mock.EnableKubernetesMockClient;
import io.fabric8.kubernetes.client.server.mock.KubernetesMockServer;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.javaoperatorsdk.operator.Operator;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreOperation;
import io.kvorum.crds.StoreOperationStatus;
import io.kvorum.operator.metrics.OperatorMetrics;
import io.kvorum.operator.observe.OperationMapper;
import io.kvorum.operator.plan.OperationRequest;
import io.kvorum.operator.process.LeaderElection;
import io.kvorum.operator.process.OperatorOptions;
import io.kvorum.operator.reconcile.ClusterReconciler;
import io.kvorum.operator.store.AdminClient;
import io.kvorum.testkit.Await;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/// The whole operator answers StoreOperations that it cannot carry out, and clears them away.
@EnableKubernetesMockClient(https = false, crud = true)
final class OperationsTest {

  private static final Duration BOUND = Duration.ofMinutes(2);

  @SuppressWarnings("NullAway.Init") // The extension fills both in.
  private KubernetesMockServer server;

  @SuppressWarnings("NullAway.Init")
  private KubernetesClient client;

  @Test
  void operations_areRefusedInWords_andDeletedAfterTheirTime() {
    server.expectCustomResource(
        CustomResourceDefinitionContext.fromCustomResourceType(StoreCluster.class));
    server.expectCustomResource(
        CustomResourceDefinitionContext.fromCustomResourceType(StoreOperation.class));
    client
        .resource(
            Serialization.unmarshal(
                "metadata: {name: demo, namespace: default}\nspec: {version: '1', paused: true}",
                StoreCluster.class))
        .create();
    var paused = create("paused", "clusterRef: {name: demo}");
    var unknown = create("unknown", "clusterRef: {name: typo}, ttlSecondsAfterFinished: 3600");
    var brief = create("brief", "clusterRef: {name: demo}, ttlSecondsAfterFinished: 1");

    try (var stores = new AdminClient()) {
      OperatorOptions options = OperatorOptions.parse(List.of("--leader-elect=false"), Map.of());
      var metrics = new OperatorMetrics(InstantSource.system());
      var reconciler =
          new ClusterReconciler(client, stores, options.reconcilerConfig(true), metrics);
      Operator operator =
          Main.operator(client, reconciler, new LeaderElection(client, options), options, metrics);
      operator.start();
      try {
        Await.until("the brief one is deleted", BOUND, () -> brief.get() == null);
        awaitFailure(paused, "Paused");
        awaitFailure(unknown, "NoSuchCluster");
      } finally {
        operator.stop();
      }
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
        () -> OperationMapper.progress(operation.get()).phase() == OperationRequest.Phase.FAILED);
    StoreOperationStatus status = operation.get().getStatus();
    assertThat(status.completedAt()).isNotNull();
    assertThat(status.conditions())
        .extracting(each -> each.getType() + "=" + each.getStatus() + " " + each.getReason())
        .containsExactly("Ready=False " + reason);
  }
}
