package io.kvorum.operator.observe;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.IntOrString;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.crds.StoreMember;
import io.kvorum.operator.plan.ClusterRecord;
import io.kvorum.operator.plan.MemberHealth;
import io.kvorum.operator.plan.Naming;
import io.kvorum.operator.plan.ObservedMember;
import io.kvorum.operator.plan.ObservedState;
import io.kvorum.operator.plan.ObservedState.BootstrapState;
import io.kvorum.operator.plan.PodState;
import io.kvorum.operator.plan.ReadResult;
import io.kvorum.operator.plan.RecoveryRecord;
import io.kvorum.operator.plan.Scheme;
import io.kvorum.operator.plan.Step;
import io.kvorum.operator.plan.VolumeState;
import io.kvorum.operator.pods.ClusterObjects;
import io.kvorum.operator.pods.ClusterSettings;
import io.kvorum.operator.pods.Labels;
import io.kvorum.operator.store.AdminClient.StatusOutcome;
import io.kvorum.operator.store.StatusReply;
import io.kvorum.operator.tls.TlsState;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Observes a cluster once and returns a [ClusterView].
public final class Observer {

  private final KubernetesClient client;
  private final ObjectCache caches;
  private final MemberStatusSource store;
  private final AppliedObjects applied;
  private final PodDryRun trial;
  private final RescueObserver rescue;
  private final Clock clock;

  public Observer(
      KubernetesClient client,
      ObjectCache caches,
      MemberStatusSource store,
      AppliedObjects applied,
      Clock clock) {
    this.client = client;
    this.caches = caches;
    this.store = store;
    this.applied = applied;

    this.trial = new PodDryRun(client);
    this.rescue = new RescueObserver(client, caches, clock);
    this.clock = clock;
  }

  /// `refused` holds the steps that Kubernetes recently rejected.
  public ClusterView observe(
      StoreCluster cluster,
      ClusterSettings settings,
      TlsState encryption,
      Map<Step, String> refused) {
    Naming naming = settings.naming();
    ClusterRecord clusterRecord = StatusMapper.clusterRecord(cluster.getStatus());
    Map<String, StoreMember> records = records(settings);
    RecoveryRecord recovery = clusterRecord.origin().recovery();
    Map<String, Pod> pods = pods(settings, recovery != null);
    MemberStatusSource.Answers answers = store.ask(settings, clusterRecord, records.values(), pods);
    Map<String, StatusOutcome> statuses = answers.statuses();
    Map<String, PersistentVolumeClaim> volumes = volumes(naming);
    var members = new ArrayList<ObservedMember>();
    for (StoreMember record : records.values()) {
      String name = record.getMetadata().getName();
      members.add(
          member(
              record,
              podState(settings, pods.get(name)),
              volume(settings, record, volumes.get(name)),
              health(clusterRecord, statuses.get(name))));
    }
    Instant now = clock.instant();
    var observed =
        new ObservedState(
            now,
            clusterRecord,
            supports(cluster, settings, areMarked(settings, records, members, volumes)),
            members,
            answers.list(),
            Optional.ofNullable(cluster.getStatus())
                .map(StoreClusterStatus::votingMembers)
                .orElse(0),
            clusterId(statuses),
            leftovers(settings, records, pods, volumes),
            new ObservedState.Refused(
                encryption.usable()
                    ? trial.refusal(settings, settings.desired(), pods.values(), now)
                    : encryption.refusal(),
                refused),
            OperationMapper.requests(caches.operations(naming.namespace(), naming.cluster())),
            rescue.observe(
                cluster,
                recovery == null ? null : candidate(settings, recovery),
                statuses.values(),
                pods));
    return new ClusterView(
        observed, details(pods, statuses, now), answers.endpoints(), records, encryption);
  }

  /// Drops what is remembered of a deleted StoreCluster.
  public void forget(String uid) {
    rescue.forget(uid);
  }

  /// A recovery's new member is in no cache, and is not asked for its status.
  private ObservedMember candidate(ClusterSettings settings, RecoveryRecord recovery) {
    Naming naming = settings.naming();
    String name = recovery.member();
    StoreMember record =
        ClusterObjects.record(
            settings,
            new Step.CreateRecord(
                name, naming.serial(name).orElse(0), true, recovery.peerUrl(), ""));
    Pod pod = client.pods().inNamespace(naming.namespace()).withName(name).get();
    return member(
        record,
        podState(settings, pod != null && ClusterObjects.isOwn(settings, pod) ? pod : null),
        volume(settings, record, null),
        new MemberHealth.Silent("it was not asked"));
  }

  /// A recovery must not miss a Pod that the cache does not show yet.
  private Map<String, Pod> pods(ClusterSettings settings, boolean uncached) {
    Naming naming = settings.naming();
    Map<String, Pod> pods = new TreeMap<>();
    List<Pod> labelled =
        uncached
            ? client
                .pods()
                .inNamespace(naming.namespace())
                .withLabel(Labels.CLUSTER, naming.cluster())
                .list()
                .getItems()
            : caches.pods(naming.namespace(), naming.cluster());
    for (Pod pod : labelled) {
      if (Labels.areOf(settings, pod.getMetadata().getLabels())) {
        pods.put(pod.getMetadata().getName(), pod);
      }
    }
    return pods;
  }

  private Map<String, StoreMember> records(ClusterSettings settings) {
    var records = new LinkedHashMap<String, StoreMember>();
    caches.records(settings.naming().namespace(), settings.naming().cluster()).stream()
        .filter(r -> ClusterObjects.isOwn(settings, r))
        .filter(r -> r.getMetadata().getDeletionTimestamp() == null)
        .sorted(Comparator.comparingInt(Observer::serial))
        .forEach(r -> records.put(r.getMetadata().getName(), r));
    return records;
  }

  private static int serial(StoreMember record) {
    return Objects.requireNonNullElse(record.getSpec().serial(), 0);
  }

  private Map<String, PersistentVolumeClaim> volumes(Naming naming) {
    var volumes = new TreeMap<String, PersistentVolumeClaim>();
    for (PersistentVolumeClaim volume : caches.volumes(naming.namespace(), naming.cluster())) {
      volumes.put(volume.getMetadata().getName(), volume);
    }
    return volumes;
  }

  // ---- the store

  static MemberHealth health(ClusterRecord clusterRecord, @Nullable StatusOutcome outcome) {
    return switch (outcome) {
      case null -> new MemberHealth.Silent("it has no running Pod");
      case StatusOutcome.Silent(var why) -> new MemberHealth.Silent(why);
      case StatusOutcome.Replied(var reply) ->
          clusterRecord.clusterId() == null || clusterRecord.clusterId().equals(reply.clusterId())
              ? new MemberHealth.Up(reply.memberId(), reply.leader(), reply.learner())
              : new MemberHealth.WrongCluster(reply.clusterId());
    };
  }

  private static String clusterId(Map<String, StatusOutcome> statuses) {
    for (StatusOutcome outcome : statuses.values()) {
      if (outcome instanceof StatusOutcome.Replied(var reply) && !reply.leader().isEmpty()) {
        return reply.clusterId();
      }
    }
    return "";
  }

  // ---- Kubernetes

  private static ObservedMember member(
      StoreMember stored, PodState pod, ReadResult<VolumeState> volume, MemberHealth health) {
    String created = stored.getMetadata().getCreationTimestamp();
    return new ObservedMember(
        stored.getMetadata().getName(),
        serial(stored),
        Boolean.TRUE.equals(stored.getSpec().seed()),
        created == null ? Instant.EPOCH : Instant.parse(created),
        StatusMapper.record(stored),
        pod,
        volume,
        health);
  }

  private PodState podState(ClusterSettings settings, @Nullable Pod pod) {
    if (pod == null) {
      return new PodState.Absent();
    }
    String node = pod.getSpec() == null ? null : pod.getSpec().getNodeName();
    Optional<Node> found = node == null ? Optional.empty() : caches.node(node);
    return PodMapper.state(settings, pod, found, caches.knowsNodes(), clock.instant());
  }

  /// On a cache miss, reads the claim from the API server. The cache may be stale, and holds only
  /// claims with the operator's labels.
  private ReadResult<VolumeState> volume(
      ClusterSettings settings, StoreMember record, @Nullable PersistentVolumeClaim cached) {
    if (cached != null) {
      return new ReadResult.Known<>(volumeState(settings, record, cached));
    }
    try {
      PersistentVolumeClaim there =
          client
              .persistentVolumeClaims()
              .inNamespace(settings.naming().namespace())
              .withName(record.getMetadata().getName())
              .get();
      return new ReadResult.Known<>(
          there == null ? new VolumeState.Absent() : volumeState(settings, record, there));
    } catch (KubernetesClientException e) {
      return new ReadResult.Unknown<>("cannot read the PersistentVolumeClaim: " + e.getMessage());
    }
  }

  private static VolumeState volumeState(
      ClusterSettings settings, StoreMember record, PersistentVolumeClaim claim) {
    boolean known = claim.getMetadata().getUid().equals(StatusMapper.record(record).volumeUid());
    if (!known && !Labels.areOf(settings, claim.getMetadata().getLabels())) {
      return new VolumeState.Foreign();
    }
    String phase = claim.getStatus() == null ? "" : claim.getStatus().getPhase();
    return new VolumeState.Present(
        claim.getMetadata().getUid(),
        claim.getMetadata().getDeletionTimestamp() != null,
        "Lost".equals(phase),
        bytes(claim.getSpec().getResources().getRequests()),
        bytes(claim.getStatus() == null ? null : claim.getStatus().getCapacity()));
  }

  private static long bytes(@Nullable Map<String, Quantity> resources) {
    Quantity size = resources == null ? null : resources.get("storage");
    return size == null ? 0 : ClusterSettings.bytes(size.toString());
  }

  /// A claim that was never bound has no data, and no Pod can mount a claim that is being deleted.
  private static boolean mayHoldData(PersistentVolumeClaim claim) {
    return claim.getMetadata().getDeletionTimestamp() == null
        && (claim.getStatus() == null
            || !"Pending".equals(claim.getStatus().getPhase())
            || claim.getSpec().getVolumeName() != null);
  }

  private ObservedState.Supports supports(
      StoreCluster cluster, ClusterSettings settings, boolean marked) {
    Naming naming = settings.naming();
    String namespace = naming.namespace();
    return new ObservedState.Supports(
        caches
            .service(namespace, naming.peerService())
            .filter(s -> applied.isCurrent(s, ClusterObjects.peerService(settings)))
            .isPresent(),
        caches
            .service(namespace, naming.clientService())
            .filter(s -> applied.isCurrent(s, ClusterObjects.clientService(settings)))
            .isPresent(),
        caches
            .disruptionBudget(namespace, naming.cluster())
            .map(budget -> minAvailable(settings, budget))
            .orElse(OptionalInt.empty()),
        caches
            .configMap(namespace, naming.bootstrapState())
            .filter(m -> Labels.areOf(settings, m.getMetadata().getLabels()))
            .map(Observer::bootstrapState)
            .orElse(BootstrapState.ABSENT),
        cluster.hasFinalizer(Labels.FINALIZER),
        marked);
  }

  /// Whether all StoreMembers and volumes have their labels. A volume that lost its labels is
  /// missing from the cache.
  private static boolean areMarked(
      ClusterSettings settings,
      Map<String, StoreMember> records,
      List<ObservedMember> members,
      Map<String, PersistentVolumeClaim> volumes) {
    List<PersistentVolumeClaim> own =
        volumes.values().stream()
            .filter(volume -> Labels.hasClusterLabels(settings, volume))
            .toList();
    List<String> uids = own.stream().map(volume -> volume.getMetadata().getUid()).toList();
    return records.values().stream().allMatch(record -> Labels.hasClusterLabels(settings, record))
        && own.stream().allMatch(volume -> ClusterObjects.isMarked(settings, volume))
        && members.stream()
            .noneMatch(member ->
                member.volume() instanceof ReadResult.Known<VolumeState>(VolumeState.Present volume)
                    && volume.uid().equals(member.record().volumeUid())
                    && !uids.contains(volume.uid()));
  }

  private OptionalInt minAvailable(ClusterSettings settings, PodDisruptionBudget budget) {
    IntOrString minimum = budget.getSpec() == null ? null : budget.getSpec().getMinAvailable();
    Integer value = minimum == null ? null : minimum.getIntVal();
    return value != null
            && applied.isCurrent(budget, ClusterObjects.disruptionBudget(settings, value))
        ? OptionalInt.of(value)
        : OptionalInt.empty();
  }

  private static BootstrapState bootstrapState(ConfigMap map) {
    String state =
        map.getData() == null ? "" : map.getData().getOrDefault("initial-cluster-state", "");
    return state.equals("new") ? BootstrapState.NEW : BootstrapState.EXISTING;
  }

  private ObservedState.Leftovers leftovers(
      ClusterSettings settings,
      Map<String, StoreMember> records,
      Map<String, Pod> pods,
      Map<String, PersistentVolumeClaim> volumes) {
    var strays = new ArrayList<ObservedState.Stray>();
    pods.forEach((name, pod) -> {
      if (!records.containsKey(name)) {
        strays.add(
            new ObservedState.Stray(
                name,
                pod.getMetadata().getUid(),
                pod.getMetadata().getDeletionTimestamp() != null));
      }
    });
    var orphans = new TreeMap<String, Scheme>();
    int highest = 0;
    for (var volume : volumes.entrySet()) {
      highest = Math.max(highest, settings.naming().serial(volume.getKey()).orElse(0));
      if (!records.containsKey(volume.getKey())
          && mayHoldData(volume.getValue())
          && Labels.areOf(settings, volume.getValue().getMetadata().getLabels())) {
        String scheme = PodMapper.annotation(volume.getValue(), Labels.PEER_SCHEME);
        orphans.put(
            volume.getKey(),
            scheme.isEmpty() ? settings.desired().peerScheme() : Scheme.of(scheme + ":"));
      }
    }
    return new ObservedState.Leftovers(
        strays, orphans, highest, earlier(settings, volumes.values()));
  }

  private ObservedState.Earlier earlier(
      ClusterSettings settings, Collection<PersistentVolumeClaim> volumes) {
    String namespace = settings.naming().namespace();
    String cluster = settings.naming().cluster();
    List<StoreMember> records = caches.records(namespace, cluster);
    return new ObservedState.Earlier(
        Stream.of(caches.pods(namespace, cluster), records, volumes)
            .flatMap(Collection::stream)
            .filter(object -> !ClusterObjects.isOwn(settings, object))
            .filter(object -> !ClusterObjects.isOrphan(settings, object))
            .map(object -> object.getKind() + " " + object.getMetadata().getName())
            .sorted()
            .toList(),
        records.stream().anyMatch(record -> ClusterObjects.isOrphan(settings, record)),
        List.copyOf(
            volumes.stream()
                .filter(volume -> ClusterObjects.isOrphan(settings, volume) && mayHoldData(volume))
                .collect(
                    Collectors.groupingBy(
                        Labels::clusterOf,
                        LinkedHashMap::new,
                        Collectors.mapping(
                            volume -> volume.getMetadata().getName(), Collectors.toList())))
                .values()));
  }

  private Map<String, ClusterView.Details> details(
      Map<String, Pod> pods, Map<String, StatusOutcome> statuses, Instant now) {
    var details = new TreeMap<String, ClusterView.Details>();
    pods.forEach((name, pod) -> {
      StatusReply reply =
          statuses.get(name) instanceof StatusOutcome.Replied(StatusReply said) ? said : null;
      details.put(
          name,
          new ClusterView.Details(
              Objects.requireNonNullElse(pod.getSpec().getNodeName(), ""),
              reply == null ? "" : reply.version(),
              reply == null ? 0 : reply.featureLevel(),
              reply == null ? 0 : reply.dbSize(),
              reply == null ? List.of() : reply.errors(),
              trouble(pod, reply != null, now),
              PodMapper.created(pod)));
    });
    return details;
  }

  private String trouble(Pod pod, boolean answers, Instant now) {
    String own = answers || PodMapper.awaitsVolume(pod, now) ? "" : PodMapper.messageOf(pod);
    boolean slow = now.isAfter(PodMapper.readinessSince(pod).plus(PodMapper.SLOW_TO_START));
    if (own.isEmpty() && slow && PodMapper.isBeingCreated(pod)) {
      own = latestWarning(pod);
    }
    return own.isEmpty() ? PodMapper.otherContainer(pod, slow) : own;
  }

  /// The message of the Pod's latest Event if that is a Warning, and otherwise empty. The kubelet
  /// reports a failed mount only through an Event.
  private String latestWarning(Pod pod) {
    try {
      return client
          .v1()
          .events()
          .inNamespace(pod.getMetadata().getNamespace())
          .withField("involvedObject.uid", pod.getMetadata().getUid())
          .list()
          .getItems()
          .stream()
          .filter(event -> event.getLastTimestamp() != null)
          .max(Comparator.comparing(Event::getLastTimestamp))
          .filter(event -> "Warning".equals(event.getType()))
          // This is normal while a volume is still attached to its previous node.
          .filter(event -> !"FailedAttachVolume".equals(event.getReason()))
          .map(Event::getMessage)
          .orElse("");
    } catch (KubernetesClientException _) {
      return "";
    }
  }
}
