package io.kvorum.operator.users;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.javaoperatorsdk.operator.api.config.informer.InformerEventSourceConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.javaoperatorsdk.operator.processing.event.source.PrimaryToSecondaryMapper;
import io.javaoperatorsdk.operator.processing.event.source.informer.InformerEventSource;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreUser;
import io.kvorum.crds.StoreUserStatus;
import io.kvorum.operator.kubernetes.KubernetesClients;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/// Looks after the StoreUsers whose cluster does not exist. [ManagedUsers] has all others.
@ControllerConfiguration(
    name = "storeuser",
    fieldManager = KubernetesClients.FIELD_MANAGER,
    generationAwareEventProcessing = false)
public final class UserReconciler implements Reconciler<StoreUser> {
  private final UserStatuses statuses;

  public UserReconciler(KubernetesClient client) {
    statuses = new UserStatuses(client, _ -> {});
  }

  public static ResourceID clusterOf(StoreUser user) {
    return new ResourceID(user.getSpec().clusterRef().name(), user.clusterNamespace());
  }

  @Override
  public List<EventSource<?, StoreUser>> prepareEventSources(
      EventSourceContext<StoreUser> context) {
    PrimaryToSecondaryMapper<StoreUser> cluster = user -> Set.of(clusterOf(user));
    return List.of(
        new InformerEventSource<>(
            InformerEventSourceConfiguration.from(StoreCluster.class, StoreUser.class)
                .withNamespacesInheritedFromController()
                .withPrimaryToSecondaryMapper(cluster)
                .withSecondaryToPrimaryMapper((StoreCluster changed) ->
                    context
                        .getPrimaryCache()
                        .list(user -> clusterOf(user).equals(ResourceID.fromResource(changed)))
                        .map(ResourceID::fromResource)
                        .collect(Collectors.toSet()))
                .withOnUpdateFilter((_, _) -> false)
                .build(),
            context));
  }

  @Override
  public UpdateControl<StoreUser> reconcile(StoreUser user, Context<StoreUser> context) {
    if (context.getSecondaryResource(StoreCluster.class).isEmpty()) {
      if (user.isMarkedForDeletion()) {
        var _ = statuses.setFinalizer(user, false);
      } else {
        statuses.write(
            user,
            new Finding(
                Reason.NO_SUCH_CLUSTER,
                "the operator sees no StoreCluster %s in namespace %s; create it, or delete this StoreUser"
                    .formatted(user.getSpec().clusterRef().name(), user.clusterNamespace())),
            StoreUserStatus.EMPTY,
            Instant.now());
      }
    }
    return UpdateControl.noUpdate();
  }
}
