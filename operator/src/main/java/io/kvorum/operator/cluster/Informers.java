package io.kvorum.operator.cluster;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.fabric8.kubernetes.client.CustomResource;
import io.javaoperatorsdk.operator.api.config.informer.InformerEventSourceConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.processing.event.Event;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.AbstractEventSource;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.kvorum.crds.Api;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreMember;
import io.kvorum.crds.StoreOperation;
import io.kvorum.crds.StoreState;
import io.kvorum.crds.StoreUser;
import io.kvorum.operator.kubernetes.Pages;
import io.kvorum.operator.kubernetes.Trimming;
import io.kvorum.operator.members.PodMapper;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.users.UserReconciler;
import io.kvorum.operator.workarounds.WatchedSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;

/// The informer caches for the clusters' objects and for Nodes. A change to an object triggers a
/// reconciliation of the cluster named in its label. A large object is only an outline in them;
/// [ConfirmingCache] reads the rest.
public final class Informers implements ClusterCaches {

  /// The types that are watched in each namespace. The first is the primary resource.
  public static final List<Class<? extends HasMetadata>> WATCHED =
      List.of(
          StoreCluster.class,
          StoreMember.class,
          StoreState.class,
          StoreOperation.class,
          StoreUser.class,
          Pod.class,
          PersistentVolumeClaim.class,
          Service.class,
          ConfigMap.class,
          PodDisruptionBudget.class);

  /// Nodes are of a moderate size, and there may be thousands.
  private static final long NODES_PER_PAGE = 250;

  private final Map<Class<?>, WatchedSource<?, StoreCluster>> sources = new LinkedHashMap<>();

  /// The API server's own copies of the objects that a watch has wrong. For about a second after a
  /// CRD has changed, its watches still drop the fields that the old one lacked. They never send
  /// that version again, and a write that only repeats it makes no other.
  private final Map<Key, HasMetadata> corrections = new ConcurrentHashMap<>();

  private record Key(Class<?> type, ResourceID id) {
    Key(HasMetadata object) {
      this(object.getClass(), ResourceID.fromResource(object));
    }
  }

  private final WakeUps wakeUps = new WakeUps();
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
    // These are watched without labels too: StoreMembers lead to the objects that lost theirs.
    sources.put(StoreMember.class, unlabelled(StoreMember.class, context));
    sources.put(StoreState.class, unlabelled(StoreState.class, context));
    sources.put(StoreOperation.class, unlabelled(StoreOperation.class, context));
    sources.put(StoreUser.class, deletedUsers(context));
    if (watchesNodes) {
      sources.put(Node.class, nodes(context));
    }
    var all = new ArrayList<EventSource<?, StoreCluster>>(sources.values());
    all.add(wakeUps);
    return all;
  }

  @Override
  public void wake(ResourceID cluster) {
    wakeUps.send(cluster);
  }

  private static final class WakeUps extends AbstractEventSource<Void, StoreCluster> {
    WakeUps() {
      super(Void.class, "wake-ups");
    }

    void send(ResourceID cluster) {
      if (isRunning()) {
        getEventHandler().handleEvent(new Event(cluster));
      }
    }

    @Override
    public Set<Void> getSecondaryResources(StoreCluster cluster) {
      return Set.of();
    }
  }

  private static <T extends HasMetadata> WatchedSource<T, StoreCluster> ofCluster(
      Class<T> type, EventSourceContext<StoreCluster> context) {
    return new WatchedSource<>(
        InformerEventSourceConfiguration.from(type, StoreCluster.class)
            .withLabelSelector(Labels.CLUSTER)
            .withNamespacesInheritedFromController()
            .withInformerListLimit(Pages.SIZE)
            .withSecondaryToPrimaryMapper(Informers::clusterOf)
            .build(),
        context);
  }

  private static <T extends HasMetadata> Set<ResourceID> clusterOf(T object) {
    String cluster =
        switch (object) {
          case StoreMember member -> member.getSpec().clusterRef().name();
          case StoreOperation operation -> OperationMapper.cluster(operation);
          case StoreState state -> state.getMetadata().getName();
          default -> object.getMetadata().getLabels().get(Labels.CLUSTER);
        };
    return cluster == null
        ? Set.of()
        : Set.of(new ResourceID(cluster, object.getMetadata().getNamespace()));
  }

  private static <T extends HasMetadata> WatchedSource<T, StoreCluster> unlabelled(
      Class<T> type, EventSourceContext<StoreCluster> context) {
    return new WatchedSource<>(
        InformerEventSourceConfiguration.from(type, StoreCluster.class)
            .withNamespacesInheritedFromController()
            .withInformerListLimit(Pages.SIZE)
            .withSecondaryToPrimaryMapper(Informers::clusterOf)
            .build(),
        context);
  }

  /// Only a deleted StoreUser triggers a reconciliation, and at most one in each second. Otherwise
  /// a tenant could use up the cluster's rate limit. The periodic pass finds the others.
  private static WatchedSource<StoreUser, StoreCluster> deletedUsers(
      EventSourceContext<StoreCluster> context) {
    var lastSecond = new AtomicLong();
    return new WatchedSource<>(
        InformerEventSourceConfiguration.from(StoreUser.class, StoreCluster.class)
            .withNamespacesInheritedFromController()
            .withInformerListLimit(Pages.SIZE)
            .withSecondaryToPrimaryMapper(
                (StoreUser user) -> Set.of(UserReconciler.clusterOf(user)))
            .withOnAddFilter(_ -> false)
            .withOnUpdateFilter((_, _) -> false)
            .withOnDeleteFilter((_, _) -> {
              long second = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime());
              return lastSecond.getAndSet(second) != second;
            })
            .build(),
        context);
  }

  /// A change of a Node triggers the clusters that have a Pod there. The others see it in their
  /// next pass, because nodes come and go all the time.
  private WatchedSource<Node, StoreCluster> nodes(EventSourceContext<StoreCluster> context) {
    return new WatchedSource<>(
        InformerEventSourceConfiguration.from(Node.class, StoreCluster.class)
            .withWatchAllNamespaces()
            .withInformerListLimit(NODES_PER_PAGE)
            // With this the SDK keeps no index, and calls the other mapper only for an event.
            .withPrimaryToSecondaryMapper((StoreCluster _) -> Set.of())
            .withSecondaryToPrimaryMapper(this::clustersOn)
            .withOnAddFilter(_ -> false)
            .withOnUpdateFilter((now, before) -> !essentials(now).equals(essentials(before)))
            .build(),
        context);
  }

  /// All of a Node but its heartbeats.
  private static List<?> essentials(Node node) {
    return Arrays.asList(
        node.getSpec(),
        node.getMetadata().getLabels(),
        node.isMarkedForDeletion(),
        PodMapper.isReady(node));
  }

  private Set<ResourceID> clustersOn(Node node) {
    String name = node.getMetadata().getName();
    WatchedSource<Pod, StoreCluster> pods = source(Pod.class);
    return !pods.isRunning()
        ? Set.of()
        : pods.list(pod -> pod.getSpec() != null && name.equals(pod.getSpec().getNodeName()))
            .flatMap(pod -> clusterOf(pod).stream())
            .collect(Collectors.toSet());
  }

  @Override
  public List<StoreUser> users(ResourceID cluster) {
    return source(StoreUser.class)
        .list(user -> UserReconciler.clusterOf(user).equals(cluster))
        .toList();
  }

  @Override
  public List<Node> nodes() {
    return watchesNodes ? source(Node.class).list().toList() : List.of();
  }

  /// It reads the SDK's index. A scan took half of a pass among 200 clusters.
  @Override
  public <T extends HasMetadata> List<T> list(Class<T> type, Naming cluster) {
    var primary = new StoreCluster();
    primary.getMetadata().setName(cluster.cluster());
    primary.getMetadata().setNamespace(cluster.namespace());
    return source(type).getSecondaryResources(primary).stream()
        .flatMap(object -> source(type).watched(object).stream())
        .map(this::corrected)
        .filter(object -> isOf(cluster, object))
        .toList();
  }

  static boolean isOf(Naming cluster, HasMetadata object) {
    return object instanceof CustomResource<?, ?>
        ? clusterOf(object).contains(new ResourceID(cluster.cluster(), cluster.namespace()))
        : Labels.isFor(cluster, object);
  }

  @Override
  public <T extends HasMetadata> Optional<T> get(Class<T> type, String namespace, String name) {
    return source(type).get(new ResourceID(name, namespace)).map(this::corrected);
  }

  @SuppressWarnings("unchecked") // The key has the class.
  private <T extends HasMetadata> T corrected(T cached) {
    HasMetadata correction =
        corrections.computeIfPresent(
            new Key(cached), (_, known) -> isSameVersion(known, cached) ? known : null);
    return correction == null ? cached : (T) correction;
  }

  private static boolean isSameVersion(HasMetadata one, HasMetadata other) {
    return one.getMetadata().getResourceVersion().equals(other.getMetadata().getResourceVersion());
  }

  @SuppressWarnings("unchecked") // `start` puts each source under its own type.
  private <T extends HasMetadata> WatchedSource<T, StoreCluster> source(Class<T> type) {
    var source = (WatchedSource<T, StoreCluster>) sources.get(type);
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
    WatchedSource<T, StoreCluster> source = source((Class<T>) object.getClass());
    // The SDK compares resource versions, so a late answer hides no later change.
    source.handleRecentResourceCreate(ResourceID.fromResource(object), object);
    if (object instanceof CustomResource<?, ?>) {
      T kept = Trimming.trim(object);
      source
          .watched(object)
          .filter(watched -> isSameVersion(watched, kept) && !watched.equals(kept))
          .ifPresent(_ -> corrections.put(new Key(kept), kept));
    }
  }
}
