package io.kvorum.operator.cluster;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.IntOrString;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.crds.Access;
import io.kvorum.crds.Finding;
import io.kvorum.crds.ObjectRef;
import io.kvorum.crds.OperationType;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreBackupSchedule;
import io.kvorum.crds.StoreBackupScheduleStatus;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreMember;
import io.kvorum.crds.StoreOperation;
import io.kvorum.crds.StoreState;
import io.kvorum.operator.certificates.TlsRotationRules;
import io.kvorum.operator.kubernetes.ApiRejection;
import io.kvorum.operator.kubernetes.Pages;
import io.kvorum.operator.kubernetes.PodEvents;
import io.kvorum.operator.kubernetes.StoreStates;
import io.kvorum.operator.kubernetes.Trimming;
import io.kvorum.operator.members.MemberCalls;
import io.kvorum.operator.members.MemberMapper;
import io.kvorum.operator.members.MemberStatusSource;
import io.kvorum.operator.members.NodeMapper;
import io.kvorum.operator.members.NodeOrders;
import io.kvorum.operator.members.PodDryRun;
import io.kvorum.operator.members.PodMapper;
import io.kvorum.operator.members.SpaceRules;
import io.kvorum.operator.members.StartProblems;
import io.kvorum.operator.model.CertificateState;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.MemberDetails;
import io.kvorum.operator.model.MemberHealth;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.NodeView;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ObservedStandby;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.ObservedState.BootstrapState;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.RecoveryRecord;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.VolumeState;
import io.kvorum.operator.objects.ClusterObjects;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.KeptAccess;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.objects.ObjectCache;
import io.kvorum.operator.objects.PodTemplate;
import io.kvorum.operator.recovery.RecoveryObserver;
import io.kvorum.operator.standby.StandbyObserver;
import io.kvorum.operator.store.AdminClient.StatusOutcome;
import io.kvorum.operator.store.StatusReply;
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
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Observes one cluster.
public final class Observer {

  private final KubernetesClient client;
  private final ObjectCache caches;
  private final MemberStatusSource store;
  private final AppliedObjects applied;
  private final PodDryRun dryRun;
  private final StartProblems startProblems;
  private final NodeOrders nodeOrders;
  private final RecoveryObserver recoveries;
  private final StandbyObserver standbys;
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

    this.dryRun = new PodDryRun(client);
    this.startProblems = new StartProblems(new PodEvents(client));
    this.nodeOrders = new NodeOrders(client);
    this.recoveries = new RecoveryObserver(client, caches, clock);
    this.standbys = new StandbyObserver(client, caches, clock);
    this.clock = clock;
  }

  /// What the caller has found out itself.
  ///
  /// @param rejected the steps that Kubernetes recently rejected
  public record Environment(
      CertificateState certificates, Map<Step, ObservedState.Rejection> rejected) {}

  /// The record in a StoreState. A new cluster has none yet.
  public static ClusterRecord clusterRecord(@Nullable StoreState state, String uid) {
    return StoreStates.read(state, uid, ClusterRecord.class).orElse(ClusterRecord.NONE);
  }

  /// What the cluster keeps where its spec is silent. The settings need it, so it is read first.
  public static Access keptAccess(StoreCluster cluster, ObjectCache caches) {
    var naming = new Naming(cluster.getMetadata().getName(), cluster.getMetadata().getNamespace());
    return KeptAccess.of(
        cluster,
        clusterRecord(
            caches.get(StoreState.class, naming.namespace(), naming.cluster()).orElse(null),
            Objects.requireNonNullElse(cluster.getMetadata().getUid(), "")),
        caches.list(PersistentVolumeClaim.class, naming),
        caches.list(Pod.class, naming));
  }

  public ClusterView observe(StoreCluster cluster, ClusterSettings settings, Environment around) {
    Naming naming = settings.naming();
    StoreState state =
        caches.get(StoreState.class, naming.namespace(), naming.cluster()).orElse(null);
    ClusterRecord clusterRecord = clusterRecord(state, settings.uid());
    Map<String, StoreMember> storeMembers = storeMembers(settings);
    RecoveryRecord recovery = clusterRecord.origin().recovery();
    Map<String, Pod> pods = pods(settings, storeMembers.keySet(), recovery != null);
    // A Pod may have lost its labels. Only a recovery removes them on purpose: from its new member,
    // and from Pods that do not end.
    storeMembers.keySet().stream()
        .filter(name ->
            !pods.containsKey(name) && (recovery == null || !name.equals(recovery.member())))
        .forEach(name ->
            ownPod(settings, name)
                .filter(pod -> !pod.isMarkedForDeletion())
                .ifPresent(pod -> pods.put(name, pod)));
    MemberStatusSource.Answers answers =
        store.ask(settings, clusterRecord, storeMembers.values(), pods);
    Map<String, StatusOutcome> statuses = answers.statuses();
    Map<String, PersistentVolumeClaim> volumes = volumes(naming);
    var claimsRead = new TreeMap<>(volumes);
    Instant now = clock.instant();
    Optional<Finding> podRejection = podRejection(settings, around.certificates(), pods.values());
    PodSpec next = dryRun.admitted(settings, clusterRecord.lastSeen().podSettings(), pods.values());
    Map<String, NodeView> nodes = NodeMapper.views(caches.nodes(), next, now);
    var members = new ArrayList<ObservedMember>();
    for (StoreMember record : storeMembers.values()) {
      String name = record.getMetadata().getName();
      members.add(
          member(
              record,
              podState(settings, pods.get(name), next, nodes),
              volume(settings, record, claimsRead),
              MemberCalls.health(clusterRecord, statuses.get(name))));
    }
    List<StoreOperation> operations = caches.list(StoreOperation.class, naming);
    ObservedStandby standby =
        standbys.observe(
            settings,
            new StandbyObserver.Cluster(
                clusterRecord,
                members,
                nodes,
                around.certificates().authorities(),
                operations,
                OperationMapper.unfinished(operations, type -> type == OperationType.CUT_OVER)),
            () -> store.standby(clusterRecord, answers));
    var observed =
        new ObservedState(
            clock.instant(),
            clusterRecord,
            supports(
                cluster,
                settings,
                mislabelled(
                    settings,
                    members,
                    Stream.of(
                            storeMembers.values(),
                            volumes.values(),
                            pods.values(),
                            Stream.ofNullable(state).toList(),
                            caches
                                .get(ConfigMap.class, naming.namespace(), naming.bootstrapState())
                                .stream()
                                .toList())
                        .flatMap(Collection::stream))),
            members,
            answers.list(),
            clusterId(statuses),
            leftovers(
                settings,
                storeMembers,
                strays(clusterRecord, storeMembers, pods, statuses),
                volumes,
                claimsRead.values()),
            new ObservedState.Rejected(
                SpaceRules.quotaRejection(settings.desired(), members)
                    .or(() ->
                        movedVolume(
                                naming,
                                storeMembers.keySet().stream()
                                    .map(volumes::get)
                                    .filter(Objects::nonNull))
                            .filter(_ -> recovery == null))
                    .map(why -> new Finding(Reason.INVALID_SPEC, why))
                    .or(() -> podRejection)
                    .orElse(null),
                around.rejected()),
            OperationMapper.requests(operations),
            recoveries.observe(
                cluster,
                clusterRecord,
                recovery == null ? null : candidate(settings, recovery, nodes),
                statuses.values(),
                pods,
                members.stream()
                    .anyMatch(member -> member.seed() && member.pod() instanceof PodState.Present)),
            around.certificates(),
            nodes,
            standby,
            Objects.requireNonNullElse(cluster.getMetadata().getGeneration(), 0L),
            schedules(settings, clusterRecord));
    return new ClusterView(
        observed, details(pods, statuses, now), answers.endpoints(), storeMembers, state);
  }

  /// Takes in the members' replies between two observations.
  void note(Collection<StatusOutcome> replies) {
    recoveries.note(replies);
  }

  /// Only a hibernation looks at the schedules, so they are in no cache.
  private ReadResult<List<ObservedState.Schedule>> schedules(
      ClusterSettings settings, ClusterRecord clusterRecord) {
    if (settings.replicas() > 0) {
      return new ReadResult.Known<>(List.of());
    }
    Naming naming = settings.naming();
    try {
      return new ReadResult.Known<>(
          Pages.list(client.resources(StoreBackupSchedule.class).inNamespace(naming.namespace()))
              .filter(each -> new ObjectRef(naming.cluster()).equals(each.getSpec().clusterRef()))
              .filter(each -> !each.isMarkedForDeletion())
              .map(each -> schedule(each, clusterRecord))
              .toList());
    } catch (KubernetesClientException e) {
      return new ReadResult.Unknown<>(ApiRejection.message(e));
    }
  }

  private static ObservedState.Schedule schedule(
      StoreBackupSchedule schedule, ClusterRecord clusterRecord) {
    return new ObservedState.Schedule(
        schedule.getMetadata().getName(),
        Boolean.TRUE.equals(schedule.getSpec().paused()),
        Optional.ofNullable(schedule.getStatus())
            .filter(status -> Objects.equals(status.clusterID(), clusterRecord.clusterId()))
            .map(StoreBackupScheduleStatus::lastBackup)
            .map(StoreBackupScheduleStatus.Point::revision)
            .orElse(0L));
  }

  /// The size of the smallest volume that a member has. A claim that is not bound counts with the
  /// size that it asks for.
  long smallestVolumeBytes(ClusterSettings settings) {
    Map<String, StoreMember> storeMembers = storeMembers(settings);
    long smallest = Long.MAX_VALUE;
    for (PersistentVolumeClaim claim : volumes(settings.naming()).values()) {
      StoreMember record = storeMembers.get(claim.getMetadata().getName());
      if (record != null
          && volumeState(settings, record, claim) instanceof VolumeState.Present volume) {
        smallest = Math.min(smallest, volume.capacity() > 0 ? volume.capacity() : volume.bytes());
      }
    }
    return smallest;
  }

  /// Its member would call the members in the other namespace.
  private static Optional<String> movedVolume(
      Naming naming, Stream<PersistentVolumeClaim> volumes) {
    return volumes
        .filter(volume ->
            !List.of("", naming.namespace())
                .contains(PodMapper.annotation(volume, Labels.NAMESPACE)))
        .findFirst()
        .map(volume ->
            "PersistentVolumeClaim %s comes from another namespace; delete the members' Pods, if any, and run %s"
                .formatted(
                    volume.getMetadata().getName(),
                    naming.kubectl("kvorum recover", naming.cluster())));
  }

  /// Why the desired Pod cannot be created.
  private Optional<Finding> podRejection(
      ClusterSettings settings, CertificateState certificates, Collection<Pod> pods) {
    if (!certificates.usable()) {
      String why =
          Optional.ofNullable(certificates.fault())
              .or(() -> TlsRotationRules.progress(certificates))
              .orElse("the members have no certificates yet");
      return Optional.of(new Finding(Reason.INVALID_CERTIFICATES, why));
    }
    return PodTemplate.fault(settings)
        .or(() -> PodTemplate.rejectionOfMemory(settings, pods))
        .map(why -> new Finding(Reason.INVALID_SPEC, why))
        .or(() ->
            caches.mayCreatePods(settings.naming().namespace())
                ? dryRun.rejection(settings, pods, clock.instant())
                : Optional.empty());
  }

  /// A recovery's new member is in no cache, and is not asked for its status. It is as old as its
  /// Pod.
  private ObservedMember candidate(
      ClusterSettings settings, RecoveryRecord recovery, Map<String, NodeView> nodes) {
    Naming naming = settings.naming();
    String name = recovery.member();
    StoreMember record =
        ClusterObjects.record(
            settings,
            new Step.CreateStoreMember(
                name, naming.serial(name).orElse(0), Step.Origin.FIRST, recovery.peerUrl(), ""));
    Optional<Pod> pod = ownPod(settings, name);
    pod.ifPresent(there ->
        record.getMetadata().setCreationTimestamp(there.getMetadata().getCreationTimestamp()));
    return member(
        record,
        podState(settings, pod.orElse(null), settings.podSpec(), nodes),
        volume(settings, record, new TreeMap<>()),
        new MemberHealth.Silent("it was not asked"));
  }

  private Optional<Pod> ownPod(ClusterSettings settings, String name) {
    return Optional.ofNullable(
            client.pods().inNamespace(settings.naming().namespace()).withName(name).get())
        .filter(pod -> ClusterObjects.isOwn(settings, pod));
  }

  /// A recovery must not miss a Pod that the cache does not show yet.
  private Map<String, Pod> pods(ClusterSettings settings, Set<String> members, boolean uncached) {
    Naming naming = settings.naming();
    Map<String, Pod> pods = new TreeMap<>();
    List<Pod> labelled =
        uncached
            ? Pages.list(
                    client
                        .pods()
                        .inNamespace(naming.namespace())
                        .withLabel(Labels.CLUSTER, naming.cluster()))
                .map(
                    pod -> members.contains(pod.getMetadata().getName()) ? pod : Trimming.trim(pod))
                .toList()
            : caches.list(Pod.class, naming);
    for (Pod pod : labelled) {
      if (Labels.areOf(settings, pod.getMetadata().getLabels())) {
        pods.put(pod.getMetadata().getName(), pod);
      }
    }
    return pods;
  }

  private Map<String, StoreMember> storeMembers(ClusterSettings settings) {
    var storeMembers = new LinkedHashMap<String, StoreMember>();
    caches.list(StoreMember.class, settings.naming()).stream()
        .filter(r -> ClusterObjects.isOwn(settings, r))
        .filter(r -> r.getMetadata().getDeletionTimestamp() == null)
        .sorted(Comparator.comparingInt(Observer::serial))
        .forEach(r -> storeMembers.put(r.getMetadata().getName(), r));
    return storeMembers;
  }

  private static int serial(StoreMember record) {
    return record.getSpec().serial();
  }

  private Map<String, PersistentVolumeClaim> volumes(Naming naming) {
    var volumes = new TreeMap<String, PersistentVolumeClaim>();
    for (PersistentVolumeClaim volume : caches.list(PersistentVolumeClaim.class, naming)) {
      volumes.put(volume.getMetadata().getName(), volume);
    }
    return volumes;
  }

  private static String clusterId(Map<String, StatusOutcome> statuses) {
    for (StatusOutcome outcome : statuses.values()) {
      if (outcome instanceof StatusOutcome.Replied(var reply) && !reply.leader().isEmpty()) {
        return reply.clusterId();
      }
    }
    return "";
  }

  private static ObservedMember member(
      StoreMember stored, PodState pod, ReadResult<VolumeState> volume, MemberHealth health) {
    String created = stored.getMetadata().getCreationTimestamp();
    return new ObservedMember(
        stored.getMetadata().getName(),
        stored.getMetadata().getUid(),
        serial(stored),
        stored.getSpec().seed(),
        created == null ? Instant.EPOCH : Instant.parse(created),
        MemberMapper.record(stored),
        pod,
        volume,
        health);
  }

  private PodState podState(
      ClusterSettings settings, @Nullable Pod pod, PodSpec next, Map<String, NodeView> nodes) {
    Instant now = clock.instant();
    return pod == null
        ? new PodState.Absent()
        : nodeOrders.complete(PodMapper.state(settings, pod, next, nodes, now), pod, nodes, now);
  }

  /// On a cache miss, reads the claim from the API server. The cache may be stale, and holds only
  /// claims with the operator's labels. The claim is added to `claims`.
  private ReadResult<VolumeState> volume(
      ClusterSettings settings, StoreMember record, Map<String, PersistentVolumeClaim> claims) {
    try {
      PersistentVolumeClaim there =
          claims.computeIfAbsent(
              record.getMetadata().getName(),
              name ->
                  client
                      .persistentVolumeClaims()
                      .inNamespace(settings.naming().namespace())
                      .withName(name)
                      .get());
      return new ReadResult.Known<>(
          there == null ? new VolumeState.Absent() : volumeState(settings, record, there));
    } catch (KubernetesClientException e) {
      return new ReadResult.Unknown<>("cannot read the PersistentVolumeClaim: " + e.getMessage());
    }
  }

  private static VolumeState volumeState(
      ClusterSettings settings, StoreMember record, PersistentVolumeClaim claim) {
    boolean known = claim.getMetadata().getUid().equals(MemberMapper.record(record).volumeUid());
    if (!known && !Labels.areOf(settings, claim.getMetadata().getLabels())) {
      return new VolumeState.Foreign();
    }
    String phase = claim.getStatus() == null ? "" : claim.getStatus().getPhase();
    long capacity = bytes(claim.getStatus() == null ? null : claim.getStatus().getCapacity());
    return new VolumeState.Present(
        claim.getMetadata().getUid(),
        claim.getMetadata().getDeletionTimestamp() != null,
        "Lost".equals(phase),
        bytes(claim.getSpec().getResources().getRequests()),
        capacity,
        ClusterObjects.isOutdated(settings, claim, capacity),
        !PodMapper.annotation(claim, Labels.CREATED_FOR).equals(record.getMetadata().getUid()));
  }

  private static long bytes(@Nullable Map<String, Quantity> resources) {
    Quantity size = resources == null ? null : resources.get("storage");
    return size == null ? 0 : ClusterSettings.bytes(size);
  }

  private ObservedState.Supports supports(
      StoreCluster cluster, ClusterSettings settings, List<ObservedState.ObjectName> mislabelled) {
    Naming naming = settings.naming();
    // Others may copy the labels to their own Services, but not the owner.
    List<String> formerServices =
        caches.list(Service.class, naming).stream()
            .filter(each -> ClusterObjects.isOwned(settings, each) && !each.isMarkedForDeletion())
            .map(each -> each.getMetadata().getName())
            .filter(name ->
                !name.equals(naming.peerService()) && !name.equals(settings.clientService()))
            .sorted()
            .toList();
    return new ObservedState.Supports(
        isCurrent(ClusterObjects.peerService(settings)),
        isCurrent(ClusterObjects.clientService(settings)),
        formerServices,
        caches
            .get(PodDisruptionBudget.class, naming.namespace(), naming.cluster())
            .map(budget -> minAvailable(settings, budget))
            .orElse(OptionalInt.empty()),
        caches
            .get(ConfigMap.class, naming.namespace(), naming.bootstrapState())
            .filter(m -> Labels.areOf(settings, m.getMetadata().getLabels()))
            .map(Observer::bootstrapState)
            .orElse(BootstrapState.ABSENT),
        cluster.hasFinalizer(Labels.FINALIZER),
        mislabelled,
        cluster.getStatus() != null && cluster.getStatus().clusterID() != null);
  }

  private boolean isCurrent(Service wanted) {
    return caches
        .get(Service.class, wanted.getMetadata().getNamespace(), wanted.getMetadata().getName())
        .filter(there -> applied.isCurrent(there, wanted))
        .isPresent();
  }

  /// The cluster's objects whose metadata needs repair. A volume that lost its labels is missing
  /// from the cache, and is known by its UID.
  private static List<ObservedState.ObjectName> mislabelled(
      ClusterSettings settings,
      List<ObservedMember> members,
      Stream<? extends HasMetadata> cached) {
    List<? extends HasMetadata> own =
        cached.filter(object -> ClusterObjects.isOwn(settings, object)).toList();
    Stream<ObservedState.ObjectName> uncached =
        members.stream()
            .filter(member ->
                member.volume() instanceof ReadResult.Known<VolumeState>(VolumeState.Present volume)
                    && volume.uid().equals(member.record().volumeUid())
                    && own.stream()
                        .noneMatch(object -> volume.uid().equals(object.getMetadata().getUid())))
            .map(member ->
                new ObservedState.ObjectName(ObservedState.ObjectName.Kind.VOLUME, member.name()));
    return Stream.concat(
            uncached,
            own.stream()
                // An outline does not show what the object has inherited.
                .filter(object -> !Trimming.isOutline(object))
                .filter(object -> !ClusterObjects.hasItsMetadata(settings, object))
                .map(Ownership::name))
        .toList();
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

  private static List<ObservedState.Stray> strays(
      ClusterRecord clusterRecord,
      Map<String, StoreMember> storeMembers,
      Map<String, Pod> pods,
      Map<String, StatusOutcome> statuses) {
    var strays = new ArrayList<ObservedState.Stray>();
    pods.forEach((name, pod) -> {
      if (!storeMembers.containsKey(name)) {
        strays.add(
            new ObservedState.Stray(
                name,
                pod.getMetadata().getUid(),
                pod.getMetadata().getDeletionTimestamp() != null,
                MemberCalls.health(clusterRecord, statuses.get(name))));
      }
    });
    return strays;
  }

  private ObservedState.Leftovers leftovers(
      ClusterSettings settings,
      Map<String, StoreMember> storeMembers,
      List<ObservedState.Stray> strays,
      Map<String, PersistentVolumeClaim> volumes,
      Collection<PersistentVolumeClaim> claimsRead) {
    var orphans = new TreeMap<String, Scheme>();
    int highest = 0;
    for (var volume : volumes.entrySet()) {
      highest = Math.max(highest, settings.naming().serial(volume.getKey()).orElse(0));
      if (!storeMembers.containsKey(volume.getKey())
          && Ownership.mayHoldData(volume.getValue())
          && Labels.areOf(settings, volume.getValue().getMetadata().getLabels())) {
        String scheme = PodMapper.annotation(volume.getValue(), Labels.PEER_SCHEME);
        orphans.put(
            volume.getKey(),
            scheme.isEmpty() ? settings.desired().peerScheme() : Scheme.of(scheme + ":"));
      }
    }
    return new ObservedState.Leftovers(
        strays,
        orphans,
        highest,
        earlier(settings, volumes.values()),
        marked(claimsRead, Labels.REDUNDANT),
        marked(claimsRead, Labels.OTHER_DATA));
  }

  private static List<String> marked(Collection<PersistentVolumeClaim> claims, String annotation) {
    return claims.stream()
        .filter(claim -> PodMapper.annotation(claim, annotation).equals("true"))
        .map(claim -> claim.getMetadata().getName())
        .toList();
  }

  private ObservedState.Earlier earlier(
      ClusterSettings settings, Collection<PersistentVolumeClaim> volumes) {
    List<StoreMember> storeMembers = caches.list(StoreMember.class, settings.naming());
    return new ObservedState.Earlier(
        Stream.of(caches.list(Pod.class, settings.naming()), storeMembers, volumes)
            .flatMap(Collection::stream)
            .filter(object -> !ClusterObjects.isOwn(settings, object))
            .filter(object -> !ClusterObjects.isOrphan(settings, object))
            .map(object -> object.getKind() + " " + object.getMetadata().getName())
            .sorted()
            .toList(),
        storeMembers.stream().anyMatch(record -> ClusterObjects.isOrphan(settings, record)),
        byCluster(Ownership.adoptable(settings, storeMembers, volumes)),
        byCluster(volumes.stream().filter(volume -> ClusterObjects.isOrphan(settings, volume))),
        volumes.stream()
            .filter(volume ->
                ClusterObjects.isOwn(settings, volume)
                    || volumes.stream().noneMatch(any -> ClusterObjects.isOwn(settings, any)))
            .map(volume -> PodMapper.annotation(volume, Labels.RESTORED_FROM))
            .filter(source -> !source.isEmpty())
            .collect(Collectors.toSet()));
  }

  private static List<List<String>> byCluster(Stream<PersistentVolumeClaim> volumes) {
    return List.copyOf(
        volumes
            .filter(Ownership::mayHoldData)
            .collect(
                Collectors.groupingBy(
                    Labels::clusterOf,
                    LinkedHashMap::new,
                    Collectors.mapping(
                        volume -> volume.getMetadata().getName(), Collectors.toList())))
            .values());
  }

  private Map<String, MemberDetails> details(
      Map<String, Pod> pods, Map<String, StatusOutcome> statuses, Instant now) {
    var details = new TreeMap<String, MemberDetails>();
    pods.forEach((name, pod) -> {
      StatusReply reply =
          statuses.get(name) instanceof StatusOutcome.Replied(StatusReply said) ? said : null;
      Optional<String> unbound =
          reply != null || now.isBefore(PodMapper.created(pod).plus(PodMapper.SLOW_TO_START))
              ? Optional.empty()
              : startProblems.unboundClaim(pod, now);
      details.put(
          name,
          new MemberDetails(
              pod.getSpec().getNodeName(),
              reply == null ? null : reply.version(),
              reply == null ? 0 : reply.featureLevel(),
              reply == null
                  ? PodMapper.throttlingMillicores(pod, now)
                  : reply.throttlingMillicores(),
              PodTemplate.memoryLimitBytes(pod.getSpec()),
              reply == null ? 0 : reply.space().databaseBytes(),
              unbound.or(() -> problem(pod, reply != null, now)).orElse(null),
              unbound.isPresent(),
              PodMapper.created(pod)));
    });
    return details;
  }

  private Optional<String> problem(Pod pod, boolean answers, Instant now) {
    boolean slow = now.isAfter(PodMapper.readinessSince(pod).plus(PodMapper.SLOW_TO_START));
    return PodMapper.messageOf(pod)
        .filter(_ -> !answers && !PodMapper.awaitsVolume(pod, now))
        .or(() ->
            PodMapper.terminationMessage(pod, now).filter(_ -> !answers && !PodMapper.isReady(pod)))
        .or(() ->
            slow && PodMapper.isBeingCreated(pod)
                ? startProblems.warning(pod, now)
                : Optional.empty())
        .or(() -> PodMapper.otherContainer(pod, slow));
  }
}
