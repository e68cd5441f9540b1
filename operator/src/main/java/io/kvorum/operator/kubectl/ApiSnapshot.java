package io.kvorum.operator.kubectl;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.crds.ImageSpec;
import io.kvorum.crds.MemberStatus;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.crds.StoreMember;
import io.kvorum.crds.StoreOperation;
import io.kvorum.operator.observe.AppliedObjects;
import io.kvorum.operator.observe.MemberStatusSource;
import io.kvorum.operator.observe.ObjectCache;
import io.kvorum.operator.observe.Observer;
import io.kvorum.operator.observe.OpenShift;
import io.kvorum.operator.observe.StatusMapper;
import io.kvorum.operator.plan.ClusterRecord;
import io.kvorum.operator.plan.MemberListEntry;
import io.kvorum.operator.plan.Naming;
import io.kvorum.operator.plan.ObservedState;
import io.kvorum.operator.plan.ReadResult;
import io.kvorum.operator.pods.ClusterObjects;
import io.kvorum.operator.pods.ClusterSettings;
import io.kvorum.operator.pods.Labels;
import io.kvorum.operator.pods.PodPolicy;
import io.kvorum.operator.pods.PodTemplate;
import io.kvorum.operator.store.AdminClient.StatusOutcome;
import io.kvorum.operator.store.StatusReply;
import io.kvorum.operator.tls.TlsState;
import java.net.HttpURLConnection;
import java.time.Clock;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/// Lets the plugin run the operator's [Observer]. Objects are read once from the API, and the
/// members' responses are reconstructed from the cluster's status.
final class ApiSnapshot implements ObjectCache, MemberStatusSource {

  /// The API server's error text for a user who may not create Pods.
  private static final String NO_RIGHT = "cannot create resource \"pods\"";

  private final PluginClient api;
  private final StoreCluster live;
  private final Map<Class<?>, List<? extends HasMetadata>> objects = new HashMap<>();
  private final Set<String> notes = new LinkedHashSet<>();
  private final OpenShift openShift;
  private boolean knowsNodes = true;

  /// `live` is the stored cluster or, for a new cluster, what would be stored.
  ApiSnapshot(PluginClient api, StoreCluster live) {
    this.api = api;
    this.live = live;
    this.openShift = new OpenShift(api.client());
  }

  ClusterSettings settings(StoreCluster cluster) {
    return ClusterSettings.of(cluster)
        .onOpenShift(openShift.isDetected())
        .under(new PodPolicy(defaultRepository(), List.of(), true));
  }

  /// The value of the operator's `--store-repository` flag, inferred from the members' Pods.
  private String defaultRepository() {
    ImageSpec image = live.getSpec().image();
    return all(Pod.class).stream()
        .filter(_ -> image == null || image.repository() == null)
        .flatMap(pod -> pod.getSpec().getContainers().stream())
        .filter(container -> container.getName().equals(PodTemplate.CONTAINER))
        .map(container -> PodPolicy.repository(container.getImage()))
        .findFirst()
        .orElse(PodPolicy.DEFAULT_REPOSITORY);
  }

  /// What the operator would see right after the edit.
  ObservedState observe(StoreCluster edited) {
    ClusterSettings settings = settings(edited);
    ObservedState seen =
        new Observer(api.client(), this, this, applied(), Clock.systemUTC())
            .observe(edited, settings, TlsState.bySpec(settings, all(Pod.class)), Map.of())
            .observed();
    if (!seen.refused().pod().contains(NO_RIGHT)) {
      return seen;
    }
    notes.add("You have no permission to create Pods, so the new Pods were not validated.");
    return new ObservedState(
        seen.now(),
        seen.clusterRecord(),
        seen.supports(),
        seen.members(),
        seen.membership(),
        seen.lastVoters(),
        seen.clusterId(),
        seen.leftovers(),
        ObservedState.Refused.NOTHING,
        seen.requests(),
        seen.rescue());
  }

  /// Notes on what could not be checked with the caller's permissions.
  Set<String> notes() {
    return notes;
  }

  /// Assumes that the existing Services and PodDisruptionBudget match the stored spec.
  private AppliedObjects applied() {
    ClusterSettings stored = settings(live);
    var applied = new AppliedObjects();
    for (Service wanted :
        List.of(ClusterObjects.peerService(stored), ClusterObjects.clientService(stored))) {
      named(Service.class, PluginClient.name(wanted))
          .ifPresent(there -> applied.remember(wanted, there));
    }
    named(PodDisruptionBudget.class, PluginClient.name(live))
        .ifPresent(there ->
            Optional.ofNullable(there.getSpec().getMinAvailable())
                .map(minimum -> minimum.getIntVal())
                .ifPresent(
                    n -> applied.remember(ClusterObjects.disruptionBudget(stored, n), there)));
    return applied;
  }

  @Override
  public Answers ask(
      ClusterSettings settings,
      ClusterRecord clusterRecord,
      Collection<StoreMember> records,
      Map<String, Pod> pods) {
    StoreClusterStatus status = live.getStatus();
    List<MemberStatus> members = StatusView.members(status);
    String leader =
        members.stream()
            .filter(member -> "Leader".equals(member.role()))
            .findFirst()
            .map(MemberStatus::memberID)
            .orElse("");
    var statuses = new TreeMap<String, StatusOutcome>();
    for (MemberStatus member : members) {
      String name = StatusView.cell(member.name());
      if (pods.containsKey(name) && member.version() != null && member.memberID() != null) {
        statuses.put(
            name,
            new StatusOutcome.Replied(
                new StatusReply(
                    Objects.requireNonNullElse(clusterRecord.clusterId(), ""),
                    member.memberID(),
                    Boolean.TRUE.equals(member.healthy()) ? leader : "",
                    "Learner".equals(member.role()),
                    member.version(),
                    0,
                    0,
                    List.of(),
                    0)));
      }
    }
    List<MemberListEntry> list =
        records.stream()
            .flatMap(
                record -> StatusMapper.record(record).entry(PluginClient.name(record)).stream())
            .toList();
    return new Answers(
        statuses,
        Map.of(),
        StatusView.holds(status, "QuorumHealthy", "True").isPresent()
            ? new ReadResult.Known<>(list)
            : new ReadResult.Unknown<>("the cluster has no quorum"));
  }

  @Override
  public List<StoreMember> records(String namespace, String cluster) {
    return all(StoreMember.class);
  }

  @Override
  public List<StoreOperation> operations(String namespace, String cluster) {
    return api.visibleOperations(live);
  }

  @Override
  public List<Pod> pods(String namespace, String cluster) {
    return all(Pod.class);
  }

  @Override
  public List<PersistentVolumeClaim> volumes(String namespace, String cluster) {
    return all(PersistentVolumeClaim.class);
  }

  @Override
  public Optional<Service> service(String namespace, String name) {
    return named(Service.class, name);
  }

  @Override
  public Optional<ConfigMap> configMap(String namespace, String name) {
    return named(ConfigMap.class, name);
  }

  @Override
  public Optional<PodDisruptionBudget> disruptionBudget(String namespace, String name) {
    return named(PodDisruptionBudget.class, name);
  }

  @Override
  public Optional<Node> node(String name) {
    try {
      return Optional.ofNullable(api.client().nodes().withName(name).get());
    } catch (KubernetesClientException e) {
      if (e.getCode() != HttpURLConnection.HTTP_FORBIDDEN) {
        throw e;
      }
      notes.add(
          "You have no permission to read Nodes, so the plan ignores zones and failed nodes.");
      knowsNodes = false;
      return Optional.empty();
    }
  }

  @Override
  public boolean knowsNodes() {
    return knowsNodes;
  }

  private <T extends HasMetadata> Optional<T> named(Class<T> type, String name) {
    return all(type).stream().filter(each -> PluginClient.name(each).equals(name)).findFirst();
  }

  private <T extends HasMetadata> List<T> all(Class<T> type) {
    var naming = new Naming(PluginClient.name(live), live.getMetadata().getNamespace());
    return objects.computeIfAbsent(type, _ -> api.objects(type, live)).stream()
        .filter(each -> Labels.isFor(naming, each))
        .map(type::cast)
        .toList();
  }
}
