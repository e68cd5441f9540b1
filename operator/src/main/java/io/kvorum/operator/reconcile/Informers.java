package io.kvorum.operator.reconcile;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.javaoperatorsdk.operator.api.config.informer.InformerEventSourceConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.javaoperatorsdk.operator.processing.event.source.informer.InformerEventSource;
import io.kvorum.crds.Api;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreMember;
import io.kvorum.crds.StoreOperation;
import io.kvorum.operator.act.RecentWrites;
import io.kvorum.operator.observe.ObjectCache;
import io.kvorum.operator.observe.OperationMapper;
import io.kvorum.operator.plan.Naming;
import io.kvorum.operator.pods.Labels;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// The informer caches for the clusters' objects and for Nodes. A change to an object triggers a
/// reconciliation of the cluster named in its label.
public final class Informers implements ObjectCache, RecentWrites {

  /// The types that are watched in each namespace. The first is the primary resource.
  public static final List<Class<? extends HasMetadata>> WATCHED =
      List.of(
          StoreCluster.class,
          StoreMember.class,
          StoreOperation.class,
          Pod.class,
          PersistentVolumeClaim.class,
          Service.class,
          ConfigMap.class,
          PodDisruptionBudget.class);

  private final Map<Class<?>, InformerEventSource<? extends HasMetadata, StoreCluster>> sources =
      new LinkedHashMap<>();

  private final boolean watchesNodes;

  Informers(boolean watchesNodes) {
    this.watchesNodes = watchesNodes;
  }

  /// Creates the informers. Called once, when the controller starts.
  List<EventSource<?, StoreCluster>> start(EventSourceContext<StoreCluster> context) {
    for (Class<? extends HasMetadata> type : WATCHED) {
      if (!Api.GROUP.equals(HasMetadata.getGroup(type))) {
        sources.put(type, ofCluster(type, context));
      }
    }
    sources.put(StoreMember.class, allRecords(context));
    sources.put(StoreOperation.class, allOperations(context));
    if (watchesNodes) {
      sources.put(Node.class, nodes(context));
    }
    return List.copyOf(sources.values());
  }

  private static <T extends HasMetadata> InformerEventSource<T, StoreCluster> ofCluster(
      Class<T> type, EventSourceContext<StoreCluster> context) {
    return new InformerEventSource<>(
        InformerEventSourceConfiguration.from(type, StoreCluster.class)
            .withLabelSelector(Labels.CLUSTER)
            .withNamespacesInheritedFromController()
            .withSecondaryToPrimaryMapper(Informers::clusterOf)
            .build(),
        context);
  }

  private static <T extends HasMetadata> Set<ResourceID> clusterOf(T object) {
    Map<String, String> labels = object.getMetadata().getLabels();
    String cluster = labels == null ? null : labels.get(Labels.CLUSTER);
    return cluster == null
        ? Set.of()
        : Set.of(new ResourceID(cluster, object.getMetadata().getNamespace()));
  }

  /// Includes StoreMembers without labels, because they lead to the other objects that lost theirs.
  private static InformerEventSource<StoreMember, StoreCluster> allRecords(
      EventSourceContext<StoreCluster> context) {
    return new InformerEventSource<>(
        InformerEventSourceConfiguration.from(StoreMember.class, StoreCluster.class)
            .withNamespacesInheritedFromController()
            .withSecondaryToPrimaryMapper(Informers::clusterOf)
            .build(),
        context);
  }

  private static InformerEventSource<StoreOperation, StoreCluster> allOperations(
      EventSourceContext<StoreCluster> context) {
    return new InformerEventSource<>(
        InformerEventSourceConfiguration.from(StoreOperation.class, StoreCluster.class)
            .withNamespacesInheritedFromController()
            .withSecondaryToPrimaryMapper((StoreOperation each) ->
                Set.of(
                    new ResourceID(
                        OperationMapper.cluster(each), each.getMetadata().getNamespace())))
            .build(),
        context);
  }

  /// Node changes trigger no reconciliation, because heartbeats would do so constantly.
  private static InformerEventSource<Node, StoreCluster> nodes(
      EventSourceContext<StoreCluster> context) {
    return new InformerEventSource<>(
        InformerEventSourceConfiguration.from(Node.class, StoreCluster.class)
            .withWatchAllNamespaces()
            .withSecondaryToPrimaryMapper(_ -> Set.of())
            .build(),
        context);
  }

  @Override
  public List<StoreMember> records(String namespace, String cluster) {
    return source(StoreMember.class)
        .list(namespace, record -> cluster.equals(record.getSpec().clusterName()))
        .toList();
  }

  @Override
  public List<StoreOperation> operations(String namespace, String cluster) {
    return source(StoreOperation.class)
        .list(namespace, operation -> cluster.equals(OperationMapper.cluster(operation)))
        .toList();
  }

  @Override
  public List<Pod> pods(String namespace, String cluster) {
    return list(Pod.class, namespace, cluster);
  }

  @Override
  public List<PersistentVolumeClaim> volumes(String namespace, String cluster) {
    return list(PersistentVolumeClaim.class, namespace, cluster);
  }

  @Override
  public Optional<Service> service(String namespace, String name) {
    return get(Service.class, namespace, name);
  }

  @Override
  public Optional<ConfigMap> configMap(String namespace, String name) {
    return get(ConfigMap.class, namespace, name);
  }

  @Override
  public Optional<PodDisruptionBudget> disruptionBudget(String namespace, String name) {
    return get(PodDisruptionBudget.class, namespace, name);
  }

  @Override
  public boolean knowsNodes() {
    return watchesNodes;
  }

  @Override
  public Optional<Node> node(String name) {
    return watchesNodes ? source(Node.class).get(new ResourceID(name)) : Optional.empty();
  }

  private <T extends HasMetadata> List<T> list(Class<T> type, String namespace, String cluster) {
    var naming = new Naming(cluster, namespace);
    return source(type).list(namespace, object -> Labels.isFor(naming, object)).toList();
  }

  private <T extends HasMetadata> Optional<T> get(Class<T> type, String namespace, String name) {
    return source(type).get(new ResourceID(name, namespace));
  }

  @SuppressWarnings("unchecked") // `start` puts each source under its own type.
  private <T extends HasMetadata> InformerEventSource<T, StoreCluster> source(Class<T> type) {
    var source = (InformerEventSource<T, StoreCluster>) sources.get(type);
    if (source == null) {
      throw new IllegalStateException("no cache of " + type.getSimpleName());
    }
    return source;
  }

  @Override
  public void wrote(HasMetadata object) {
    if (sources.containsKey(object.getClass())) {
      remember(object);
    }
  }

  @SuppressWarnings("unchecked") // The source of an object's own class takes it.
  private <T extends HasMetadata> void remember(T object) {
    var source = source((Class<T>) object.getClass());
    ResourceID id = ResourceID.fromResource(object);
    source
        .get(id)
        .ifPresentOrElse(
            before -> source.handleRecentResourceUpdate(id, object, before),
            () -> source.handleRecentResourceCreate(id, object));
  }
}
