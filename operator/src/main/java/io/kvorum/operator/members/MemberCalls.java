package io.kvorum.operator.members;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.crds.StoreMember;
import io.kvorum.node.net.dns.Hosts;
import io.kvorum.node.proto.standby.GetStandbyRequest;
import io.kvorum.node.proto.standby.StandbyGrpc;
import io.kvorum.node.proto.standby.StandbyState;
import io.kvorum.operator.certificates.CertificateObserver;
import io.kvorum.operator.certificates.Secrets;
import io.kvorum.operator.kubernetes.ApiRejection;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.MemberHealth;
import io.kvorum.operator.model.MemberListEntry;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.Plane;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.SnapshotProgress;
import io.kvorum.operator.model.SpaceUsage;
import io.kvorum.operator.model.StoreAlarm;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.objects.MemberArguments;
import io.kvorum.operator.objects.PodTemplate;
import io.kvorum.operator.store.AdminClient;
import io.kvorum.operator.store.AdminClient.StatusOutcome;
import io.kvorum.operator.store.DataHash;
import io.kvorum.operator.store.MemberEndpoint;
import io.kvorum.operator.store.MemberReply;
import io.kvorum.operator.store.SpaceHistory;
import io.kvorum.operator.store.StatusReply;
import io.kvorum.operator.store.StoreException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Fetches each member's status and the member list over the etcd API.
public final class MemberCalls implements MemberStatusSource {
  private static final Logger LOG = LoggerFactory.getLogger(MemberCalls.class);

  /// The number of members to ask for the member list before it counts as unknown.
  private static final int LIST_ATTEMPTS = 2;

  private static final Duration FIRST_HASH_WAIT = Duration.ofSeconds(1);

  private final CertificateObserver certificates;
  private final AdminClient stores;
  private final InstantSource clock;
  private final HashComparison comparison = new HashComparison();

  /// By member ID.
  private final Map<String, SnapshotProgress> snapshots = new TreeMap<>();

  private @Nullable MemberCheck check;

  public MemberCalls(CertificateObserver certificates, AdminClient stores, InstantSource clock) {
    this.clock = clock;
    this.certificates = certificates;
    this.stores = stores;
  }

  @Override
  public Answers ask(
      ClusterSettings settings,
      ClusterRecord clusterRecord,
      Collection<StoreMember> storeMembers,
      Map<String, Pod> pods) {

    var statuses = new TreeMap<String, StatusOutcome>();
    Map<String, MemberEndpoint> endpoints = endpoints(settings, pods, statuses);
    var memberIds = new HashMap<String, @Nullable String>();
    storeMembers.forEach(
        each -> memberIds.put(each.getMetadata().getName(), MemberMapper.record(each).memberId()));
    endpoints.replaceAll(
        (name, each) -> each.expecting(clusterRecord.clusterId(), memberIds.get(name)));
    Map<String, StatusOutcome> answered = stores.statuses(endpoints);
    statuses.putAll(answered);
    var replies = new TreeMap<String, StatusReply>();
    statuses.forEach((name, outcome) -> {
      if (health(clusterRecord, outcome) instanceof MemberHealth.Up
          && outcome instanceof StatusOutcome.Replied(var reply)) {
        replies.put(name, reply);
      }
    });
    Set<String> incompatible = incompatibleIds(replies.values());
    replies.replaceAll((name, reply) ->
        !reply.degradation().isEmpty() || incompatible.contains(reply.memberId())
            ? confirmed(reply, Objects.requireNonNull(endpoints.get(name)))
            : reply);
    Map<String, MemberHealth.Hash> hashes = dataHashes(replies, endpoints, pods);
    replies.forEach((name, reply) ->
        statuses.put(
            name,
            new StatusOutcome.Replied(
                reply.with(
                    space(settings, Objects.requireNonNull(pods.get(name)), reply),
                    hashes.getOrDefault(name, new MemberHealth.Hash.Unknown())))));
    stores.keepOnly(List.copyOf(endpoints.values()));
    ReadResult<MemberCheck.Listing> list = list(clusterRecord, statuses, endpoints);
    MemberCheck.Listing listing =
        list instanceof ReadResult.Known<MemberCheck.Listing>(var known) ? known : null;
    if (listing != null) {
      noteSnapshots(replies.values(), listing.entries());
    }
    String clusterId = clusterRecord.clusterId();
    var watched = new ArrayList<MemberEndpoint>();
    if (listing != null && clusterId != null && !settings.runsEtcd()) {
      // A member that hears no peer cannot know that its clients would be served elsewhere.
      replies.forEach((name, reply) -> {
        MemberEndpoint endpoint = Objects.requireNonNull(endpoints.get(name));
        if (reply.leader().isEmpty()) {
          stores.confirmQuorum(endpoint, clusterId);
        } else if (!reply.learner() && replies.size() > 2) {
          watched.add(endpoint);
        }
      });
    }
    watched.forEach(stores::watchLeader);
    var quotas = new HashMap<String, Long>();
    pods.forEach((name, pod) -> quotas.put(name, MemberArguments.quotaBytes(pod)));
    // A Kvorum member finds out by itself that it cannot serve, and says so.
    check =
        new MemberCheck(
            stores,
            clock,
            endpoints,
            watched,
            quotas,
            answered,
            settings.runsEtcd() ? listing : null);
    return new Answers(statuses, endpoints, listed(settings, clusterRecord, list, storeMembers));
  }

  /// The check of the last answers; empty before the first.
  public Optional<MemberCheck> check() {
    return Optional.ofNullable(check);
  }

  /// Records the progress of each snapshot transfer, and forgets those that have ended. It uses the
  /// senders' replies, because a member that joins has not opened its ports yet.
  private void noteSnapshots(Collection<StatusReply> replies, List<MemberReply> listed) {
    var percents = new TreeMap<String, Integer>();
    replies.forEach(reply ->
        reply.snapshotPercents().forEach((id, percent) -> percents.merge(id, percent, Math::min)));
    percents.forEach((id, percent) ->
        snapshots.merge(
            id, new SnapshotProgress(percent, clock.instant(), 0), SnapshotProgress::then));
    snapshots.keySet().retainAll(listed.stream().map(MemberReply::id).toList());
    replies.stream()
        .filter(reply -> !reply.leader().isEmpty() && reply.degradation().isEmpty())
        .map(StatusReply::memberId)
        .filter(id -> !percents.containsKey(id))
        .forEach(snapshots::remove);
  }

  /// The IDs of the members on both sides of each reported incompatibility.
  private static Set<String> incompatibleIds(Collection<StatusReply> replies) {
    return replies.stream()
        .flatMap(reply ->
            reply.incompatiblePeers().stream()
                .flatMap(peer -> Stream.of(reply.memberId(), peer.id())))
        .collect(Collectors.toSet());
  }

  /// Returns the reply, but without its leader if the member fails a read. A degraded member may
  /// still name a leader, and so does one that hears a leader which rejects its answers. Neither
  /// must count towards the quorum.
  private StatusReply confirmed(StatusReply reply, MemberEndpoint endpoint) {
    try {
      if (!reply.leader().isEmpty()) {
        stores.read(endpoint);
      }
      return reply;
    } catch (StoreException _) {
      return reply.withoutLeader();
    }
  }

  @Override
  public Optional<StandbyState> standby(ClusterRecord clusterRecord, Answers answers) {
    try {
      return answers.endpoints().entrySet().stream()
          .filter(each ->
              each.getValue().port() == Naming.ADMIN_PORT
                  && health(clusterRecord, answers.statuses().get(each.getKey()))
                      instanceof MemberHealth.Up up
                  && up.leaderId().equals(up.memberId()))
          .findFirst()
          .map(leader ->
              stores.call(
                  leader.getValue(),
                  StandbyGrpc.getGetMethod(),
                  GetStandbyRequest.getDefaultInstance()));
    } catch (StoreException _) {
      return Optional.empty();
    }
  }

  /// The voters' hashes at a revision that a majority has reached, if the alarm CORRUPT is raised.
  private Map<String, MemberHealth.Hash> dataHashes(
      Map<String, StatusReply> replies,
      Map<String, MemberEndpoint> endpoints,
      Map<String, Pod> pods) {
    var voters = new TreeMap<>(replies);
    voters.values().removeIf(StatusReply::learner);
    var copies = new HashMap<HashComparison.Copy, StatusReply>();
    voters.forEach((name, reply) -> {
      String process = PodMapper.process(Objects.requireNonNull(pods.get(name)));
      copies.put(new HashComparison.Copy(name, process, reply.stateId()), reply);
    });
    // A voter that is cut off may lack the revision, and would fail every round.
    copies.values().removeIf(reply -> reply.leader().isEmpty());
    return comparison.poll(
        voters.values().stream()
            .flatMap(reply -> reply.alarms().stream())
            .filter(alarm -> alarm.type() == StoreAlarm.Type.CORRUPT && !alarm.isFence())
            .toList(),
        copies.keySet(),
        () -> startHashes(copies, endpoints));
  }

  /// Starts to hash each voter at a revision that a majority has reached. It waits briefly, so that
  /// a small store is compared within one observation.
  private Map<HashComparison.Copy, Future<DataHash>> startHashes(
      Map<HashComparison.Copy, StatusReply> voters, Map<String, MemberEndpoint> endpoints) {
    long revision =
        voters.values().stream()
            .map(StatusReply::revision)
            .sorted()
            .toList()
            .get((voters.size() - 1) / 2);
    var calls = new HashMap<HashComparison.Copy, CompletableFuture<DataHash>>();
    voters.forEach((copy, reply) -> {
      MemberEndpoint endpoint = Objects.requireNonNull(endpoints.get(copy.member()));
      calls.put(copy, startHash(endpoint, revision, reply.space().databaseBytes()));
    });
    CompletableFuture.allOf(calls.values().toArray(CompletableFuture[]::new))
        .exceptionally(_ -> null)
        .completeOnTimeout(null, FIRST_HASH_WAIT.toMillis(), TimeUnit.MILLISECONDS)
        .join();
    return Map.copyOf(calls);
  }

  /// Starts to hash one member's data. Cancelling the result ends the call.
  private CompletableFuture<DataHash> startHash(
      MemberEndpoint endpoint, long revision, long bytes) {
    var hash = new CompletableFuture<DataHash>();
    Thread call =
        Thread.startVirtualThread(() -> {
          try {
            hash.complete(stores.dataHash(endpoint, revision, bytes));
          } catch (RuntimeException failure) {
            if (hash.completeExceptionally(failure)) {
              LOG.warn("cannot hash the data of {}: {}", endpoint.host(), failure.toString());
            }
          }
        });
    var _ =
        hash.whenComplete((_, _) -> {
          if (hash.isCancelled()) {
            call.interrupt();
          }
        });
    return hash;
  }

  private SpaceUsage space(ClusterSettings settings, Pod pod, StatusReply reply) {
    SpaceHistory memory = stores.memory();
    long old = memory.oldRevision(reply.revision(), settings.retention());
    return memory.complete(reply.space(), reply.memberId(), MemberArguments.quotaBytes(pod), old);
  }

  /// Derives each endpoint from the Pod, because the spec may have changed since the Pod was
  /// created. A member whose Secret cannot be read is added to `silent`.
  private Map<String, MemberEndpoint> endpoints(
      ClusterSettings settings, Map<String, Pod> pods, Map<String, StatusOutcome> silent) {
    var endpoints = new TreeMap<String, MemberEndpoint>();
    Secrets secrets = certificates.secrets(settings);
    for (Pod pod : pods.values()) {
      String address = pod.getStatus() == null ? null : pod.getStatus().getPodIP();
      if (address != null && !address.isEmpty()) {
        String name = pod.getMetadata().getName();
        boolean https = "https".equals(PodMapper.annotation(pod, Labels.CLIENT_SCHEME));
        try {
          endpoints.put(
              name,
              adminEndpoint(settings, secrets, pod)
                  .orElseGet(() ->
                      new MemberEndpoint(
                          address,
                          Naming.CLIENT_PORT,
                          settings.naming().host(name),
                          https
                              ? secrets.read(PodTemplate.secret(pod, Plane.CLIENT).orElseThrow())
                              : null)));
        } catch (KubernetesClientException e) {
          silent.put(
              name, new StatusOutcome.Silent(ApiRejection.messageOf(e).orElseThrow(() -> e)));
        }
      }
    }
    return endpoints;
  }

  /// The endpoint of the Pod's admin port. It is empty if the Pod has none or the peers'
  /// certificate cannot be read.
  private static Optional<MemberEndpoint> adminEndpoint(
      ClusterSettings settings, Secrets secrets, Pod pod) {
    try {
      return PodTemplate.secret(pod, Plane.PEER)
          .filter(_ -> MemberArguments.hasAdminPort(pod))
          .map(secrets::read)
          .filter(tls -> tls.missing().isEmpty())
          .map(tls ->
              new MemberEndpoint(
                  pod.getStatus().getPodIP(),
                  Naming.ADMIN_PORT,
                  settings.naming().host(pod.getMetadata().getName()),
                  tls));
    } catch (KubernetesClientException e) {
      var _ = ApiRejection.messageOf(e).orElseThrow(() -> e);
      return Optional.empty();
    }
  }

  /// Gets the member list from the leader or, failing that, from a voter that has a leader.
  private ReadResult<MemberCheck.Listing> list(
      ClusterRecord clusterRecord,
      Map<String, StatusOutcome> statuses,
      Map<String, MemberEndpoint> endpoints) {
    var candidates = new ArrayList<String>();
    statuses.forEach((name, outcome) -> {
      if (health(clusterRecord, outcome) instanceof MemberHealth.Up up
          && !up.learner()
          && !up.leaderId().isEmpty()) {
        candidates.add(up.leaderId().equals(up.memberId()) ? 0 : candidates.size(), name);
      }
    });
    String why = "no reachable voter has a leader";
    for (String name : candidates.subList(0, Math.min(LIST_ATTEMPTS, candidates.size()))) {
      try {
        MemberEndpoint endpoint = Objects.requireNonNull(endpoints.get(name));
        return new ReadResult.Known<>(new MemberCheck.Listing(endpoint, stores.members(endpoint)));
      } catch (StoreException e) {
        why = Objects.requireNonNullElse(e.getMessage(), why);
      }
    }
    return new ReadResult.Unknown<>(why);
  }

  private ReadResult<List<MemberListEntry>> listed(
      ClusterSettings settings,
      ClusterRecord clusterRecord,
      ReadResult<MemberCheck.Listing> list,
      Collection<StoreMember> storeMembers) {
    return switch (list) {
      case ReadResult.Unknown<MemberCheck.Listing>(var why) -> new ReadResult.Unknown<>(why);
      case ReadResult.Known<MemberCheck.Listing>(var listing) ->
          new ReadResult.Known<>(
              listing.entries().stream()
                  .map(entry ->
                      new MemberListEntry(
                          entry.id(),
                          entry.name(),
                          entry.peerUrls().isEmpty() ? "" : entry.peerUrls().getFirst(),
                          entry.learner(),
                          healthOf(settings, clusterRecord, entry, storeMembers),
                          snapshots.get(entry.id())))
                  .toList());
    };
  }

  /// The health of a member that the operator did not add, checked at its advertised client URL.
  private MemberHealth healthOf(
      ClusterSettings settings,
      ClusterRecord clusterRecord,
      MemberReply entry,
      Collection<StoreMember> storeMembers) {
    boolean own =
        storeMembers.stream()
            .anyMatch(m ->
                entry.id().equals(MemberMapper.record(m).memberId())
                    || entry.peerUrls().stream()
                        .anyMatch(
                            u -> settings.naming().isPeerUrlOf(m.getMetadata().getName(), u)));
    if (own || entry.clientUrls().isEmpty()) {
      return new MemberHealth.Silent("it advertises no client URL");
    }
    try {
      return healthAt(
          settings, clusterRecord, entry.id(), URI.create(entry.clientUrls().getFirst()));
    } catch (IllegalArgumentException e) {
      return new MemberHealth.Silent("its client URL is invalid: " + e.getMessage());
    }
  }

  private MemberHealth healthAt(
      ClusterSettings settings, ClusterRecord clusterRecord, String id, URI url) {
    boolean https = "https".equals(url.getScheme());
    InetSocketAddress place = Hosts.place(url);
    var endpoint =
        new MemberEndpoint(
            place.getHostString(),
            place.getPort(),
            place.getHostString(),
            https
                ? certificates.secrets(settings).read(Plane.CLIENT.bundle(settings.naming()))
                : null,
            clusterRecord.clusterId(),
            id);
    return health(
        clusterRecord, stores.statuses(Map.of(endpoint.host(), endpoint)).get(endpoint.host()));
  }

  /// What a reply says about a member of this cluster.
  public static MemberHealth health(ClusterRecord clusterRecord, @Nullable StatusOutcome outcome) {
    return switch (outcome) {
      case null -> new MemberHealth.Silent("it has no running Pod");
      case StatusOutcome.Silent(var why) -> new MemberHealth.Silent(why);
      case StatusOutcome.Replied(var reply) ->
          clusterRecord.clusterId() == null || clusterRecord.clusterId().equals(reply.clusterId())
              ? new MemberHealth.Up(
                  reply.memberId(),
                  reply.leader(),
                  reply.learner(),
                  reply.space(),
                  reply.alarms(),
                  reply.dataHash(),
                  reply.clusterId(),
                  reply.degradation(),
                  reply.closed(),
                  reply.version(),
                  reply.incompatiblePeers())
              : new MemberHealth.WrongCluster(reply.clusterId());
    };
  }
}
