package io.kvorum.operator.reconcile;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreOperation;
import io.kvorum.operator.act.StepExecutor;
import io.kvorum.operator.observe.OperationMapper;
import io.kvorum.operator.plan.OperationRequest;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;

/// Fails a StoreOperation whose cluster does not exist, and deletes one whose TTL has expired. The
/// planner runs the operations themselves.
@ControllerConfiguration(
    name = "storeoperation",
    fieldManager = StepExecutor.FIELD_MANAGER,
    generationAwareEventProcessing = false)
public final class OperationReconciler implements Reconciler<StoreOperation> {

  /// Rechecks periodically, because the cluster may be deleted while its operation runs.
  private static final Duration LOOK_AGAIN_AFTER = Duration.ofSeconds(10);

  private final KubernetesClient client;
  private final Clock clock = Clock.systemUTC();

  public OperationReconciler(KubernetesClient client) {
    this.client = client;
  }

  @Override
  public UpdateControl<StoreOperation> reconcile(
      StoreOperation operation, Context<StoreOperation> context) {
    OperationRequest.Progress progress = OperationMapper.progress(operation);
    if (progress.phase().isFinal()) {
      return expire(operation);
    }
    String namespace = operation.getMetadata().getNamespace();
    String name = OperationMapper.cluster(operation);
    if (client.resources(StoreCluster.class).inNamespace(namespace).withName(name).get() == null) {
      String message = "StoreCluster %2$s not found in namespace %1$s".formatted(namespace, name);
      operation.setStatus(
          OperationMapper.status(
              operation,
              progress.to(OperationRequest.Phase.FAILED, "NoSuchCluster", message),
              clock.instant()));
      client.resource(operation).updateStatus();
    }
    return UpdateControl.<StoreOperation>noUpdate().rescheduleAfter(LOOK_AGAIN_AFTER);
  }

  private UpdateControl<StoreOperation> expire(StoreOperation operation) {
    Integer ttl = operation.getSpec().ttlSecondsAfterFinished();
    String completed = operation.getStatus().completedAt();
    if (ttl == null || completed == null) {
      return UpdateControl.noUpdate();
    }
    Duration left = Duration.between(clock.instant(), Instant.parse(completed).plusSeconds(ttl));
    if (left.isPositive()) {
      return UpdateControl.<StoreOperation>noUpdate().rescheduleAfter(left);
    }
    // Lock the version, so that a new operation with the same name is not deleted.
    client
        .resource(operation)
        .lockResourceVersion(operation.getMetadata().getResourceVersion())
        .delete();
    return UpdateControl.noUpdate();
  }
}
