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
import io.kvorum.operator.plan.Health;
import io.kvorum.operator.plan.Latches;
import io.kvorum.operator.plan.Member;
import io.kvorum.operator.plan.Naming;
import io.kvorum.operator.plan.Observed;
import io.kvorum.operator.plan.Observed.BootstrapState;
import io.kvorum.operator.plan.PodState;
import io.kvorum.operator.plan.Reading;
import io.kvorum.operator.plan.Scheme;
import io.kvorum.operator.plan.Step;
import io.kvorum.operator.plan.VolumeState;
import io.kvorum.operator.pods.ClusterObjects;
import io.kvorum.operator.pods.Labels;
import io.kvorum.operator.pods.Settings;
import io.kvorum.operator.store.StatusReply;
import io.kvorum.operator.store.Stores.StatusOutcome;
import io.kvorum.operator.tls.Encryption;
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

/// Looks at a cluster once: caches for Kubernetes, calls with deadlines for the store.
public final class Observer {

  private final KubernetesClient client;
  private final ClusterState caches;
  private final StoreState store;
  private final Applied applied;
  private final PodTrial trial;
  private final Clock clock;

  public Observer(
      KubernetesClient client,
      ClusterState caches,
      StoreState store,
      Applied applied,
      Clock clock) {
    this.client = client;
    this.caches = caches;
    this.store = store;
    this.applied = applied;

    this.trial = new PodTrial(client);
    this.clock = clock;
  }

  /// `refused` are the steps that Kubernetes refused lately.
  public Sight observe(
      StoreCluster cluster, Settings settings, Encryption encryption, Map<Step, String> refused) {
    Naming naming = settings.naming();
    Latches latches = StatusText.latches(cluster.getStatus());
    Map<String, StoreMember> records = records(settings);
    Map<String, Pod> pods = pods(settings);
    StoreState.Answers answers = store.ask(settings, latches, records.values(), pods);
    Map<String, StatusOutcome> statuses = answers.statuses();
    Map<String, PersistentVolumeClaim> volumes = volumes(naming);
    var members = new ArrayList<Member>();
    for (StoreMember record : records.values()) {
      String name = record.getMetadata().getName();
      members.add(
          member(
              record,
              podState(settings, pods.get(name)),
              volume(settings, record, volumes.get(name)),
              health(latches, statuses.get(name))));
    }
    Instant now = clock.instant();
    var observed =
        new Observed(
            now,
            latches,
            supports(cluster, settings, areMarked(settings, records, members, volumes)),
            members,
            answers.list(),
            Optional.ofNullable(cluster.getStatus())
                .map(StoreClusterStatus::votingMembers)
                .orElse(0),
            clusterId(statuses),
            leftovers(settings, records, pods, volumes),
            new Observed.Refused(
                encryption.usable()
                    ? trial.refusal(settings, settings.desired(), pods.values(), now)
                    : encryption.refusal(),
                refused),
            OperationText.requests(caches.operations(naming.namespace(), naming.cluster())));
    return new Sight(
        observed, details(pods, statuses, now), answers.endpoints(), records, encryption);
  }

  private Map<String, Pod> pods(Settings settings) {
    Naming naming = settings.naming();
    Map<String, Pod> pods = new TreeMap<>();
    for (Pod pod : caches.pods(naming.namespace(), naming.cluster())) {
      if (Labels.areOf(settings, pod.getMetadata().getLabels())) {
        pods.put(pod.getMetadata().getName(), pod);
      }
    }
    return pods;
  }

  private Map<String, StoreMember> records(Settings settings) {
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

  static Health health(Latches latches, @Nullable StatusOutcome outcome) {
    return switch (outcome) {
      case null -> new Health.Silent("it has no running Pod");
      case StatusOutcome.Silent(var why) -> new Health.Silent(why);
      case StatusOutcome.Replied(var reply) ->
          latches.clusterId() == null || latches.clusterId().equals(reply.clusterId())
              ? new Health.Up(reply.memberId(), reply.leader(), reply.learner())
              : new Health.WrongCluster(reply.clusterId());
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

  private static Member member(
      StoreMember stored, PodState pod, Reading<VolumeState> volume, Health health) {
    String created = stored.getMetadata().getCreationTimestamp();
    return new Member(
        stored.getMetadata().getName(),
        serial(stored),
        Boolean.TRUE.equals(stored.getSpec().seed()),
        created == null ? Instant.EPOCH : Instant.parse(created),
        StatusText.record(stored),
        pod,
        volume,
        health);
  }

  private PodState podState(Settings settings, @Nullable Pod pod) {
    if (pod == null) {
      return new PodState.Absent();
    }
    String node = pod.getSpec() == null ? null : pod.getSpec().getNodeName();
    Optional<Node> found = node == null ? Optional.empty() : caches.node(node);
    return Pods.state(settings, pod, found, caches.knowsNodes(), clock.instant());
  }

  /// A volume that the cache does not show is asked for once more: a cache may be behind, and holds
  /// only what is the operator's.
  private Reading<VolumeState> volume(
      Settings settings, StoreMember record, @Nullable PersistentVolumeClaim cached) {
    if (cached != null) {
      return new Reading.Known<>(volumeState(settings, record, cached));
    }
    try {
      PersistentVolumeClaim there =
          client
              .persistentVolumeClaims()
              .inNamespace(settings.naming().namespace())
              .withName(record.getMetadata().getName())
              .get();
      return new Reading.Known<>(
          there == null ? new VolumeState.Absent() : volumeState(settings, record, there));
    } catch (KubernetesClientException e) {
      return new Reading.Unknown<>("cannot read the PersistentVolumeClaim: " + e.getMessage());
    }
  }

  private static VolumeState volumeState(
      Settings settings, StoreMember record, PersistentVolumeClaim claim) {
    boolean known = claim.getMetadata().getUid().equals(StatusText.record(record).volumeUid());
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
    return size == null ? 0 : Settings.bytes(size.toString());
  }

  /// A claim that was never bound holds nothing, and no Pod can have one that is being deleted.
  private static boolean mayHoldData(PersistentVolumeClaim claim) {
    return claim.getMetadata().getDeletionTimestamp() == null
        && (claim.getStatus() == null
            || !"Pending".equals(claim.getStatus().getPhase())
            || claim.getSpec().getVolumeName() != null);
  }

  private Observed.Supports supports(StoreCluster cluster, Settings settings, boolean marked) {
    Naming naming = settings.naming();
    String namespace = naming.namespace();
    return new Observed.Supports(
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

  /// Whether records and volumes have their labels. The cache lacks a member's volume that has not.
  private static boolean areMarked(
      Settings settings,
      Map<String, StoreMember> records,
      List<Member> members,
      Map<String, PersistentVolumeClaim> volumes) {
    List<PersistentVolumeClaim> own =
        volumes.values().stream().filter(volume -> Labels.areWhole(settings, volume)).toList();
    List<String> uids = own.stream().map(volume -> volume.getMetadata().getUid()).toList();
    return records.values().stream().allMatch(record -> Labels.areWhole(settings, record))
        && own.stream().allMatch(volume -> ClusterObjects.isMarked(settings, volume))
        && members.stream()
            .noneMatch(member ->
                member.volume() instanceof Reading.Known<VolumeState>(VolumeState.Present volume)
                    && volume.uid().equals(member.record().volumeUid())
                    && !uids.contains(volume.uid()));
  }

  private OptionalInt minAvailable(Settings settings, PodDisruptionBudget budget) {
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

  private Observed.Leftovers leftovers(
      Settings settings,
      Map<String, StoreMember> records,
      Map<String, Pod> pods,
      Map<String, PersistentVolumeClaim> volumes) {
    var strays = new ArrayList<Observed.Stray>();
    pods.forEach((name, pod) -> {
      if (!records.containsKey(name)) {
        strays.add(
            new Observed.Stray(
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
        String scheme = Pods.annotation(volume.getValue(), Labels.PEER_SCHEME);
        orphans.put(
            volume.getKey(),
            scheme.isEmpty() ? settings.desired().peerScheme() : Scheme.of(scheme + ":"));
      }
    }
    return new Observed.Leftovers(strays, orphans, highest, earlier(settings, volumes.values()));
  }

  private Observed.Earlier earlier(Settings settings, Collection<PersistentVolumeClaim> volumes) {
    String namespace = settings.naming().namespace();
    String cluster = settings.naming().cluster();
    List<StoreMember> records = caches.records(namespace, cluster);
    return new Observed.Earlier(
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

  private Map<String, Sight.Details> details(
      Map<String, Pod> pods, Map<String, StatusOutcome> statuses, Instant now) {
    var details = new TreeMap<String, Sight.Details>();
    pods.forEach((name, pod) -> {
      StatusReply reply =
          statuses.get(name) instanceof StatusOutcome.Replied(StatusReply said) ? said : null;
      details.put(
          name,
          new Sight.Details(
              Objects.requireNonNullElse(pod.getSpec().getNodeName(), ""),
              reply == null ? "" : reply.version(),
              reply == null ? 0 : reply.featureLevel(),
              reply == null ? 0 : reply.dbSize(),
              reply == null ? List.of() : reply.errors(),
              trouble(pod, reply != null, now),
              Pods.created(pod)));
    });
    return details;
  }

  private String trouble(Pod pod, boolean answers, Instant now) {
    String own = answers || Pods.awaitsVolume(pod, now) ? "" : Pods.words(pod);
    boolean slow = now.isAfter(Pods.readinessSince(pod).plus(Pods.SLOW_TO_START));
    if (own.isEmpty() && slow && Pods.isBeingCreated(pod)) {
      own = latestWarning(pod);
    }
    return own.isEmpty() ? Pods.otherContainer(pod, slow) : own;
  }

  /// A kubelet tells only by an event that it can't mount a volume. Empty if something went well
  /// since.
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
          // A volume that moves is attached to its old node for a while.
          .filter(event -> !"FailedAttachVolume".equals(event.getReason()))
          .map(Event::getMessage)
          .orElse("");
    } catch (KubernetesClientException _) {
      return "";
    }
  }
}
