package io.kvorum.plugin;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.authorization.v1.SelfSubjectAccessReviewBuilder;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.crds.ImageSpec;
import io.kvorum.crds.MemberStatus;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.crds.StoreMember;
import io.kvorum.crds.StoreOperation;
import io.kvorum.node.proto.standby.SourceStatus;
import io.kvorum.node.proto.standby.StandbyRecord;
import io.kvorum.node.proto.standby.StandbyState;
import io.kvorum.operator.certificates.CertificateObserver;
import io.kvorum.operator.cluster.AppliedObjects;
import io.kvorum.operator.cluster.Observer;
import io.kvorum.operator.kubernetes.OpenShift;
import io.kvorum.operator.members.MemberMapper;
import io.kvorum.operator.members.MemberStatusSource;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.DataOrigin;
import io.kvorum.operator.model.MemberHealth;
import io.kvorum.operator.model.MemberListEntry;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.SpaceUsage;
import io.kvorum.operator.objects.ClusterObjects;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.objects.ObjectCache;
import io.kvorum.operator.objects.PodPolicy;
import io.kvorum.operator.objects.PodTemplate;
import io.kvorum.operator.store.AdminClient.StatusOutcome;
import io.kvorum.operator.store.StatusReply;
import io.kvorum.operator.users.ClosingObserver;
import io.kvorum.operator.users.Declaration;
import java.net.HttpURLConnection;
import java.time.Clock;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Lets the plugin run the operator's [Observer]. Objects are read once from the API, and the
/// members' responses are reconstructed from the cluster's status.
final class ApiSnapshot implements ObjectCache, MemberStatusSource {

  private final PluginClient api;
  private final StoreCluster live;

  /// The operations that are yet to be created.
  private final List<StoreOperation> planned;

  private final Map<Class<?>, List<? extends HasMetadata>> objects = new HashMap<>();
  private final Set<String> notes = new LinkedHashSet<>();
  private final boolean openShift;

  /// `live` is the stored cluster or, for a new cluster, what would be stored.
  ApiSnapshot(PluginClient api, StoreCluster live, List<StoreOperation> planned) {
    this.planned = planned;
    this.api = api;
    this.live = live;
    this.openShift = OpenShift.isDetected(api.client());
  }

  ClusterSettings settings(StoreCluster cluster) {
    return ClusterSettings.of(
        cluster,
        new PodPolicy(defaultRepository(), List.of(), true, openShift, PodPolicy.DEFAULT_DOMAIN),
        Observer.keptAccess(cluster, this));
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

  /// What closes members after the edit; null if they cannot wait for an ID.
  @Nullable ClosingModel closing(ClusterSettings edited, ClusterRecord record) {
    return edited.hasAdminPort() && record.origin().importStage() != DataOrigin.ImportStage.STANDBY
        ? new ClosingModel(
            Declaration.ofEdit(settings(live), edited, record),
            ClosingObserver.pods(edited, all(Pod.class)))
        : null;
  }

  /// What the operator would see right after the edit.
  ObservedState observe(StoreCluster edited) {
    ClusterSettings settings = settings(edited);
    return new Observer(api.client(), this, this, applied(), Clock.systemUTC())
        .observe(
            edited,
            settings,
            new Observer.Environment(
                CertificateObserver.bySpec(settings, all(Pod.class)), Map.of()))
        .observed();
  }

  @Override
  public boolean mayCreatePods(String namespace) {
    var review =
        new SelfSubjectAccessReviewBuilder()
            .withNewSpec()
            .withNewResourceAttributes()
            .withVerb("create")
            .withResource("pods")
            .withNamespace(namespace)
            .endResourceAttributes()
            .endSpec()
            .build();
    boolean allowed =
        api.client()
            .authorization()
            .v1()
            .selfSubjectAccessReview()
            .create(review)
            .getStatus()
            .getAllowed();
    if (!allowed) {
      notes.add("You have no permission to create Pods, so the new Pods were not validated.");
    }
    return allowed;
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
      Collection<StoreMember> storeMembers,
      Map<String, Pod> pods) {
    StoreClusterStatus status = live.getStatus();
    List<MemberStatus> members = StatusView.members(status);
    String leader =
        members.stream()
            .filter(member -> member.role() == MemberStatus.Role.LEADER)
            .findFirst()
            .map(MemberStatus::memberID)
            .orElse("");
    var statuses = new TreeMap<String, StatusOutcome>();
    for (MemberStatus member : members) {
      String name = member.name();
      if (pods.containsKey(name) && member.version() != null && member.memberID() != null) {
        statuses.put(
            name,
            new StatusOutcome.Replied(
                new StatusReply(
                    Objects.requireNonNullElse(clusterRecord.clusterId(), ""),
                    member.memberID(),
                    member.healthy() ? leader : "",
                    member.role() == MemberStatus.Role.LEARNER,
                    member.version(),
                    0,
                    0,
                    SpaceUsage.UNKNOWN,
                    List.of(),
                    0,
                    "",
                    new MemberHealth.Hash.Unknown(),
                    Objects.requireNonNullElse(member.degradation(), ""),
                    false,
                    Map.of(),
                    List.of())));
      }
    }
    List<MemberListEntry> list =
        storeMembers.stream()
            .flatMap(
                record -> MemberMapper.record(record).entry(PluginClient.name(record)).stream())
            .toList();
    return new Answers(
        statuses,
        Map.of(),
        status != null && status.hasQuorum()
            ? new ReadResult.Known<>(list)
            : new ReadResult.Unknown<>("the cluster has no quorum"));
  }

  /// The status has only the number of the alarms, and not the phase of a cut-over.
  @Override
  public Optional<StandbyState> standby(ClusterRecord clusterRecord, Answers answers) {
    return Optional.ofNullable(live.getStatus())
        .map(StoreClusterStatus::standby)
        .map(status ->
            StandbyState.newBuilder()
                .setRevision(status.revision())
                .setAuthEnabled(status.sourceAuthEnabled())
                .addAllTenants(Objects.requireNonNullElse(status.sourceTenants(), List.of()))
                .setRecord(
                    StandbyRecord.newBuilder()
                        .setSource(
                            SourceStatus.newBuilder()
                                .setVersion(status.sourceVersion())
                                .setVoters(status.sourceVoters())
                                .setDatabaseBytes(
                                    Objects.requireNonNullElse(status.sourceDatabaseBytes(), 0L))
                                .addAllAlarms(Collections.nCopies(status.sourceAlarms(), 0L))))
                .build());
  }

  @Override
  public <T extends HasMetadata> List<T> list(Class<T> type, Naming cluster) {
    return type == StoreOperation.class
        ? Stream.concat(api.visibleOperations(live).stream(), planned.stream())
            .map(type::cast)
            .toList()
        : all(type);
  }

  @Override
  public <T extends HasMetadata> Optional<T> get(Class<T> type, String namespace, String name) {
    return named(type, name);
  }

  @Override
  public List<Node> nodes() {
    try {
      return api.client().nodes().list().getItems();
    } catch (KubernetesClientException e) {
      if (e.getCode() != HttpURLConnection.HTTP_FORBIDDEN) {
        throw e;
      }
      notes.add(
          "You have no permission to read Nodes, so the plan ignores zones and failed nodes, and moves all members for any stricter rule on nodes.");
      return List.of();
    }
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
