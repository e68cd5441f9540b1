package io.kvorum.operator.cluster;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.javaoperatorsdk.operator.api.config.informer.Informer;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.ErrorStatusUpdateControl;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.RetryInfo;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.operator.cluster.status.OperatorMetrics;
import io.kvorum.operator.kubernetes.EditedOrStatusLost;
import io.kvorum.operator.kubernetes.EventRecorder;
import io.kvorum.operator.kubernetes.KubernetesClients;
import io.kvorum.operator.objects.PodPolicy;
import io.kvorum.operator.store.SeenRevisions;
import java.net.HttpURLConnection;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/// Connects java-operator-sdk with one [ManagedCluster] for each StoreCluster.
///
/// It is also called for clusters that are being deleted, because only some need a finalizer.
@ControllerConfiguration(
    name = "storecluster",
    fieldManager = KubernetesClients.FIELD_MANAGER,
    triggerReconcilerOnAllEvents = true,
    generationAwareEventProcessing = false,
    informer = @Informer(onUpdateFilter = EditedOrStatusLost.class))
public final class ClusterReconciler implements Reconciler<StoreCluster> {
  /// The number of consecutive failures before the status reports them. Brief API errors are
  /// normal.
  private static final int QUIET_FAILURES = 3;

  /// What the reconciler needs to know of the operator's flags and permissions.
  ///
  /// @param identity the operator's name in Events
  public record Config(String identity, PodPolicy podPolicy, boolean watchesNodes) {}

  private final ManagedCluster.Shared shared;
  private final Map<ResourceID, ManagedCluster> clusters = new ConcurrentHashMap<>();

  public ClusterReconciler(
      KubernetesClient client, SeenRevisions revisions, Config config, OperatorMetrics metrics) {
    this.shared =
        new ManagedCluster.Shared(
            client,
            new Informers(config.watchesNodes()),
            config.podPolicy(),
            revisions,
            new EventRecorder(client, config.identity()),
            metrics,
            Clock.systemUTC());
  }

  @Override
  public List<EventSource<?, StoreCluster>> prepareEventSources(
      EventSourceContext<StoreCluster> context) {
    return shared.informers().start(context);
  }

  @Override
  public UpdateControl<StoreCluster> reconcile(
      StoreCluster cluster, Context<StoreCluster> context) {

    ManagedCluster managed = managed(cluster);
    if (context.isPrimaryResourceDeleted() || cluster.isMarkedForDeletion()) {
      Optional<Duration> delay =
          context.isPrimaryResourceDeleted() ? Optional.empty() : managed.rollBack(cluster);
      if (delay.isPresent()) {
        return UpdateControl.<StoreCluster>noUpdate().rescheduleAfter(delay.get());
      }
      clusters.remove(ResourceID.fromResource(cluster));
      try (managed) {
        managed.delete(
            cluster,
            !cluster.isMarkedForDeletion() && !context.isPrimaryResourceFinalStateUnknown());
      }
      return UpdateControl.noUpdate();
    }
    return UpdateControl.<StoreCluster>noUpdate()
        .rescheduleAfter(managed.reconcile(cluster, status -> save(cluster, status, context)));
  }

  /// A cluster may have been deleted and created again between two calls.
  private ManagedCluster managed(StoreCluster cluster) {
    ResourceID id = ResourceID.fromResource(cluster);
    ManagedCluster before = clusters.get(id);
    if (before != null && !before.manages(cluster)) {
      before.close();
      clusters.remove(id);
    }
    return clusters.computeIfAbsent(id, _ -> new ManagedCluster(shared, cluster));
  }

  /// Marks the status as stale when reconciliation keeps failing.
  @Override
  public ErrorStatusUpdateControl<StoreCluster> updateErrorStatus(
      StoreCluster cluster, Context<StoreCluster> context, Exception cause) {
    ManagedCluster managed = clusters.get(ResourceID.fromResource(cluster));
    if (managed != null
        && context.getRetryInfo().map(RetryInfo::getAttemptCount).orElse(0) >= QUIET_FAILURES) {
      managed.reportFailure(cluster, cause, status -> save(cluster, status, context));
    }
    return ErrorStatusUpdateControl.defaultErrorProcessing();
  }

  /// The SDK caches the write. A conflict is not retried: the status may be that of an older spec.
  private static boolean save(
      StoreCluster cluster, StoreClusterStatus status, Context<StoreCluster> context) {
    var changed = new StoreCluster();
    changed.setMetadata(cluster.getMetadata());
    changed.setSpec(cluster.getSpec());
    changed.setStatus(status);
    try {
      StoreCluster saved = context.getClient().resource(changed).updateStatus();
      context
          .eventSourceRetriever()
          .getControllerEventSource()
          .handleRecentResourceUpdate(ResourceID.fromResource(cluster), saved, cluster);
      return true;
    } catch (KubernetesClientException e) {
      if (e.getCode() == HttpURLConnection.HTTP_CONFLICT
          || e.getCode() == HttpURLConnection.HTTP_NOT_FOUND) {
        return false;
      }
      throw e;
    }
  }
}
