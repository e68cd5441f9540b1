package io.kvorum.node.server.member;

import io.grpc.BindableService;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.kvorum.node.config.NodeConfig;
import io.kvorum.node.config.Retention;
import io.kvorum.node.config.Version;
import io.kvorum.node.core.health.Verdict;
import io.kvorum.node.core.kv.apply.Compaction;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.lease.LeaseSettings;
import io.kvorum.node.core.lease.Lessor;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.Raft;
import io.kvorum.node.core.raft.RaftConfig;
import io.kvorum.node.core.raft.Snapshot;
import io.kvorum.node.core.replica.ApplyWork;
import io.kvorum.node.core.replica.Cluster;
import io.kvorum.node.core.replica.LogWork;
import io.kvorum.node.core.replica.MemberRecord;
import io.kvorum.node.core.replica.Replica;
import io.kvorum.node.core.replica.ReplicaConfig;
import io.kvorum.node.core.replica.ReplicaEvents;
import io.kvorum.node.core.replica.RequestIds;
import io.kvorum.node.core.replica.SnapshotOffer;
import io.kvorum.node.core.replica.Stages;
import io.kvorum.node.datadir.StateHolder;
import io.kvorum.node.server.api.ClusterService;
import io.kvorum.node.server.api.KvService;
import io.kvorum.node.server.api.Listings;
import io.kvorum.node.server.api.OpenStreams;
import io.kvorum.node.server.api.PreconditionInterceptor;
import io.kvorum.node.server.api.Readers;
import io.kvorum.node.server.api.ResponseAccounting;
import io.kvorum.node.server.api.WriteAdmission;
import io.kvorum.node.server.api.auth.Authentication;
import io.kvorum.node.server.api.auth.LoginForwarding;
import io.kvorum.node.server.api.auth.OpenPeerPortWarning;
import io.kvorum.node.server.api.auth.OperatorWitness;
import io.kvorum.node.server.api.auth.TenancyService;
import io.kvorum.node.server.api.export.ArchiveService;
import io.kvorum.node.server.api.lease.LeaseObserver;
import io.kvorum.node.server.api.lease.LeaseRequests;
import io.kvorum.node.server.api.lease.LeaseService;
import io.kvorum.node.server.api.lock.ConcurrencyServices;
import io.kvorum.node.server.api.maintenance.Defragmentation;
import io.kvorum.node.server.api.maintenance.MaintenanceService;
import io.kvorum.node.server.api.maintenance.StatusTrailers;
import io.kvorum.node.server.api.standby.StandbyService;
import io.kvorum.node.server.api.watch.WatchHub;
import io.kvorum.node.server.api.watch.WatchService;
import io.kvorum.node.server.cluster.corruption.StateComparison;
import io.kvorum.node.server.cluster.corruption.StateHashes;
import io.kvorum.node.server.cluster.peer.HealthService;
import io.kvorum.node.server.cluster.peer.LeaderSearch;
import io.kvorum.node.server.cluster.peer.PeerNetwork;
import io.kvorum.node.server.cluster.peer.PeerPort;
import io.kvorum.node.server.cluster.raftsnapshot.SnapshotFetch;
import io.kvorum.node.server.cluster.raftsnapshot.SnapshotSender;
import io.kvorum.node.server.cluster.revisionclock.ArchiveDriver;
import io.kvorum.node.server.config.MemberConfig;
import io.kvorum.node.server.http.v2.V2Api;
import io.kvorum.node.server.listener.ClientListeners;
import io.kvorum.node.server.pipeline.ApplyStage;
import io.kvorum.node.server.pipeline.CompactionStage;
import io.kvorum.node.server.pipeline.LatestView;
import io.kvorum.node.server.pipeline.LogStage;
import io.kvorum.node.server.pipeline.MemberEvents;
import io.kvorum.node.server.pipeline.RaftStage;
import io.kvorum.node.server.pipeline.StateObserver;
import io.kvorum.node.server.pipeline.TransferThrottle;
import io.kvorum.node.server.pipeline.space.MemberDisk;
import io.kvorum.node.server.pipeline.space.SpaceGuard;
import io.kvorum.node.server.status.RaftStatus;
import io.kvorum.node.storage.disk.DiskReserve;
import io.kvorum.node.storage.disk.DiskSpace;
import io.kvorum.node.storage.rocksdb.StoreSettings;
import io.kvorum.node.transport.limits.ClientMemory;
import io.kvorum.node.transport.limits.HeapGrowth;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// The wiring of a member: creates its parts and connects them. [RunningMember] starts and stops
/// them.
///
/// Threads: the Raft loop (which also carries the peer connections), the log stage, the apply stage
/// and its readers, compaction, the watch hub and its reader, the slow and the disk readers,
/// housekeeping and the space guard. Client connections run on the event loops of the client ports.
/// On a small machine, the Raft loop is one of those.
final class MemberComponents {

  /// How many large ranges and hashes run at once. Each occupies a core.
  private static final int SLOW_READERS = 2;

  /// How many small reads wait for the disk at once.
  private static final int DISK_READERS = 4;

  /// A learner or follower that is a few seconds behind at full load is not sent a snapshot.
  private static final int MAX_PENDING_REQUESTS = 20_000;

  /// Pending proposals may use one part in this many of the heap. The log's cache and messages hold
  /// further copies.
  private static final int PENDING_SHARE_OF_HEAP = 8;

  private static final int MAX_UNAPPLIED_ENTRIES = 20_000;

  /// How long a connection must be up to count as healthy for membership changes.
  private static final int HEALTH_MILLIS = 5_000;

  /// At this rate, the next append to each of two followers comes within a few milliseconds.
  private static final int BUSY_APPENDS_PER_SECOND = 500;

  private static final int FRAGMENT_OVERHEAD_BYTES = 512 << 10;

  private final MemberConfig config;
  private final MemberId self;
  private final SecureRandom random = new SecureRandom();

  final RequestIds ids = new RequestIds(random.nextLong());
  final OpenStreams streams = new OpenStreams();
  private final TransferThrottle pace = new TransferThrottle(System.nanoTime());
  private final PeerPort port;
  final RaftStage raftStage;
  final StateHolder stateHolder;
  final MemberRecovery.Recovered recovered;
  final LatestView views;
  final RaftStatus raft;
  private final MemberDisk disk;
  final MemberBackend backend;
  private final Readers slowReaders;
  private final Readers diskReaders;
  private final ExecutorService watchReader;
  final WatchHub hub;
  final Lessor lessor;
  final LeaderSearch leaderSearch;
  final LeaseRequests leases;
  final Departure departure;
  final PeerNetwork network;
  final SnapshotSender snapshotSender;
  private final SnapshotFetch snapshotFetch;
  private final Listings listings;
  final StateHashes hashes;
  final StateComparison comparison;
  final ApplyStage apply;
  final LogStage log;
  final CompactionStage compaction;
  final LogTrimmer logTrimmer;
  final HeapGrowth heap;
  final ScheduledExecutorService housekeeping =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().name("housekeeping").daemon().factory());
  final SpaceGuard space;
  final WriteAdmission admission;
  final Authentication authentication;
  private final ClusterService clusterService;
  final V2Api v2;

  /// @param failed called when a part fails, from any thread
  /// @param removed called when a peer reports that this member was removed
  MemberComponents(
      MemberConfig config,
      PeerPort port,
      ClientListeners listeners,
      MemberEvents events,
      Consumer<Throwable> failed,
      Runnable removed) {
    this.config = config;
    this.port = port;
    self = new MemberId(config.identity().memberId());
    NodeConfig.Timing timing = config.timing();
    raftStage = new RaftStage(port.loops().next(), timing.tickMillis(), failed);
    long heapBytes = Runtime.getRuntime().maxMemory();
    var reserve =
        new DiskReserve(
            config.directories().state().resolveSibling("RESERVE"), config.directories().state());
    reserve.makeRoomForStart();
    StoreSettings settings =
        StoreSettings.forMember(config.memoryRequestBytes(), heapBytes)
            .onDisk(DiskSpace.of(config.directories().state()).totalBytes(), reserve::makeRoomFor);
    stateHolder = new StateHolder(config.directories().state(), settings, failed::accept);
    recovered = recover(config, stateHolder, reserve);
    disk = new MemberDisk(config.directories(), stateHolder, reserve);
    views = new LatestView(stateHolder.current().kv().view());
    ClientMemory memory = listeners.memory();
    slowReaders = new Readers("slow-reader-", SLOW_READERS, memory);
    diskReaders = new Readers("disk-reader-", DISK_READERS, memory);
    watchReader =
        Executors.newSingleThreadExecutor(
            Thread.ofPlatform().name("watch-reader").daemon().factory());
    raft = new RaftStatus(config.identity().clusterId(), self, this::cluster);
    backend =
        new MemberBackend(
            config,
            raft,
            new MemberBackend.Parts(
                raftStage,
                views,
                disk,
                ids,
                memory,
                slowReaders,
                diskReaders,
                this::appliedIndex,
                events));
    long fragmentBytes = config.limits().maxRequestBytes() + (long) FRAGMENT_OVERHEAD_BYTES;
    hub =
        new WatchHub(
            backend,
            watchReader,
            backend.counters(),
            new WatchHub.Settings(timing.watchProgressInterval().toNanos(), fragmentBytes, memory),
            failed);
    try (ReadView view = views.retain()) {
      authentication =
          new Authentication(
              views,
              memory,
              config.auth(),
              timing.requestTimeoutMillis(),
              view.appliedIndex(),
              this::drainsClients);
      lessor =
          new Lessor(
              LeaseSettings.standard(timing.tickMillis(), timing.electionTicks()),
              view,
              System.nanoTime());
    }
    memory.count(() -> lessor.size() * LeaseService.LEASE_BYTES);
    snapshotSender =
        new SnapshotSender(
            stateHolder, config.directories().received(), raftStage, pace, backend.counters());
    network =
        new PeerNetwork(
            config,
            raftStage,
            port,
            raft,
            backend.counters(),
            new PeerNetwork.Hooks(removed, this::drainForPeer, snapshotSender::isReading));
    departure =
        new Departure(
            config,
            new Departure.Parts(raftStage, raft, views, network.leaderClient(), streams),
            listeners);
    snapshotFetch =
        new SnapshotFetch(
            stateHolder,
            config.directories().received(),
            reserve,
            network,
            raftStage,
            backend.counters(),
            failed);
    listings = new Listings(backend.pageCounts(), memory);
    hashes = new StateHashes(raftStage, views);
    comparison =
        new StateComparison(
            raft,
            views,
            backend,
            hashes,
            network.leaderClient(),
            config.comparisons(),
            raftStage.loop(),
            failed);
    leaderSearch =
        new LeaderSearch(
            network.leaderClient()::confirmLeader,
            () -> raftStage.post(Replica::witnessed),
            streams::endLeaderless);
    leases =
        new LeaseRequests(
            self.value(),
            backend,
            backend.counters(),
            lessor,
            raftStage,
            network.leaderClient(),
            this::leaderForLeases,
            timing.requestTimeoutMillis());
    clusterService =
        new ClusterService(
            backend, raft, ids, network.leaderClient(), departure, MemberComponents::unixSeconds);
    space =
        new SpaceGuard(
            raft,
            backend,
            config.limits(),
            new SpaceGuard.Parts(views, disk, snapshotFetch::isFetching, this::freeSpace, failed));
    admission =
        new WriteAdmission(
            backend, raft, ids, config.limits().admittedRequestBytes(), space, lessor::isStandby);
    v2 =
        new V2Api(
            raft,
            views,
            backend,
            admission,
            clusterService,
            config.identity().name(),
            config.limits().maxRequestBytes(),
            MemberComponents::unixNanos);
    apply =
        new ApplyStage(
            stateHolder.current().kv(),
            recovered.cluster(),
            new ApplyStage.Wiring(
                raftStage,
                views,
                this::restore,
                new LeaseObserver(lessor, backend.counters()),
                observers(),
                events,
                backend.counters().applyCpuNanos),
            failed);
    log =
        new LogStage(
            recovered.log().log(),
            number -> raftStage.post(replica -> replica.synced(number)),
            new Restores(),
            pace,
            events,
            failed);
    compaction =
        new CompactionStage(
            this::newCompaction,
            stateHolder::retireReplaced,
            stateHolder::requestFlush,
            apply,
            failed);
    logTrimmer =
        new LogTrimmer(
            stateHolder,
            raftStage,
            this::appliedIndex,
            () -> disk.excess(recovered.log().log(), views.stats().bytesInUse()),
            failed);
    heap = HeapGrowth.ofProcess(() -> memory.usage().reserved());
  }

  private static MemberRecovery.Recovered recover(
      MemberConfig config, StateHolder stateHolder, DiskReserve reserve) {
    try {
      return MemberRecovery.recover(config, stateHolder, reserve);
    } catch (RuntimeException | Error failure) {
      stateHolder.close();
      throw failure;
    }
  }

  private Compaction newCompaction() {
    return new Compaction(
        stateHolder.current().store(),
        () -> Math.max(0, disk.latest().spareBytes()),
        hold -> ArchiveDriver.reportBroken(hold, backend.counters()));
  }

  private CompletableFuture<?> drainForPeer() {
    return departure.drain(false);
  }

  private void freeSpace() {
    snapshotSender.endIdleSessions();
    snapshotFetch.discardUnfinished();
    compaction.checkHolds();
  }

  private List<StateObserver> observers() {
    var observers = new ArrayList<StateObserver>(List.of(hub, admission));
    observers.addAll(authentication.observers());
    if (config.peers().isOpen()) {
      observers.add(new OpenPeerPortWarning());
    }
    observers.add(v2.observer());
    observers.add(new Observers());
    return observers;
  }

  /// Creates the replica, which reports to `events`.
  Replica replica(ReplicaEvents events) {
    NodeConfig.Timing timing = config.timing();
    NodeConfig.Limits limits = config.limits();
    var consensus =
        new Raft(
            RaftConfig.standard(self, timing.electionTicks(), 1)
                .within(Runtime.getRuntime().maxMemory()),
            recovered.restored(),
            recovered.log().log(),
            new SplittableRandom(random.nextLong()));
    if (recovered.cluster().membership().voters().equals(List.of(self))) {
      consensus.campaign();
    }
    var replicaConfig =
        new ReplicaConfig(
            self,
            timing.tickMillis(),
            ticks(timing.requestTimeoutMillis()),
            timing.electionTicks(),
            timing.hastensFirstElection(),
            ticks(HEALTH_MILLIS),
            MAX_PENDING_REQUESTS,
            Runtime.getRuntime().maxMemory() / PENDING_SHARE_OF_HEAP,
            MAX_UNAPPLIED_ENTRIES,
            limits.maxLearners(),
            limits.strictReconfiguration(),
            limits.catchUpEntries(),
            BUSY_APPENDS_PER_SECOND * timing.tickMillis() / 1_000);
    var attributes =
        new MemberRecord.Attributes(
            config.identity().name(),
            config.advertiseClientUrls(),
            config.versions().api(),
            offeredFeatureLevel(limits.maxFeatureLevel()));
    return new Replica(
        replicaConfig,
        consensus,
        ids,
        new Replica.Start(
            recovered.cluster(),
            recovered.restored().applied().index(),
            recovered.featureLevel(),
            attributes),
        new Replica.Ports(new StagePorts(), network.outbox(), raftStage.answers(), events));
  }

  /// The feature level that this member publishes. The cluster uses the minimum of all members.
  private static int offeredFeatureLevel(int limit) {
    return limit == 0
        ? KvStateMachine.MAX_FEATURE_LEVEL
        : Math.min(limit, KvStateMachine.MAX_FEATURE_LEVEL);
  }

  private int ticks(long millis) {
    return (int) Math.ceilDiv(millis, (long) config.timing().tickMillis());
  }

  /// Creates the gRPC services for clients, each behind the interceptors.
  List<ServerServiceDefinition> services() {
    var accounting = new ResponseAccounting(backend.memory());
    var gate =
        new PreconditionInterceptor(
            raft,
            backend.memory(),
            streams,
            this::leaderForLeases,
            () -> backend.verdict().stuck());
    var keys =
        new KvService(
            backend,
            raft,
            admission,
            listings,
            config.limits().maxTxnOperations(),
            config.limits().retention() instanceof Retention.Pressure,
            compaction::whenFinished);
    var leaseService = new LeaseService(backend, admission, lessor, leases, streams);
    var concurrency = new ConcurrencyServices(backend, keys, leaseService, hub, streams);
    Stream<BindableService> own =
        Stream.of(
            keys,
            new WatchService(hub, views, streams),
            leaseService,
            clusterService,
            () ->
                ServerInterceptors.intercept(
                    new MaintenanceService(
                        backend,
                        raft,
                        backend,
                        backend::currentStatus,
                        admission,
                        config.versions().api(),
                        pace,
                        new Defragmentation(
                            () -> stateHolder.current().store().defragment(), backend.counters())),
                    new OperatorWitness(
                        raft.clusterId(),
                        views::accounts,
                        config.auth().hasAdminPort(),
                        () -> raftStage.post(Replica::witnessed)),
                    new StatusTrailers(
                        Version.product(),
                        backend,
                        snapshotSender::progress,
                        () -> stateHolder.current().id())),
            new ArchiveService(backend, admission),
            new StandbyService(backend, raft.clusterId(), admission),
            new TenancyService(backend, admission),
            authentication.service(backend, raft, admission, loginForwarding()),
            new HealthService(raft.clusterId(), backend));
    return Stream.concat(own, concurrency.services().stream())
        .map(service ->
            ServerInterceptors.intercept(service, accounting, authentication.interceptor(), gate))
        .toList();
  }

  private LoginForwarding loginForwarding() {
    return new LoginForwarding(
        () -> raft.leaderId() == 0 ? leaderForLeases() != 0 : drainsClients(),
        (user, digest) -> network.leaderClient().proposeLogin(leaderForLeases(), user, digest));
  }

  private boolean drainsClients() {
    return backend.verdict().step() == Verdict.Step.DRAIN;
  }

  private long leaderForLeases() {
    long heard = raft.leaderId();
    return heard != 0 ? heard : leaderSearch.found().value();
  }

  private static long unixNanos() {
    Instant now = Instant.now();
    return Math.addExact(Math.multiplyExact(now.getEpochSecond(), 1_000_000_000L), now.getNano());
  }

  private static long unixSeconds() {
    return System.currentTimeMillis() / 1_000;
  }

  // ---- Between the parts

  /// Connects the replica to the other stages.
  private final class StagePorts implements Stages {
    @Override
    public void log(LogWork work) {
      log.accept(work);
      if (work instanceof LogWork.Persist persist) {
        apply.expect(persist.entries());
      }
    }

    @Override
    public void apply(ApplyWork work) {
      apply.accept(work);
    }

    @Override
    public void fetch(SnapshotOffer offer) {
      snapshotFetch.start(offer);
    }
  }

  /// Forwards the apply stage's events to stages that are created after it.
  private final class Observers implements StateObserver {
    @Override
    public void applied(io.kvorum.node.core.kv.apply.Applied applied) {
      compaction.applied(applied);
    }

    @Override
    public void restored(ReadView view) {
      compaction.restored(view);
    }
  }

  private ApplyStage.Restored restore(Snapshot snapshot) {
    Path received = snapshotFetch.takeFetched(snapshot);
    StateHolder.Opened opened = stateHolder.replaceBy(received, snapshot.position());
    try (ReadView view = opened.kv().view()) {
      return new ApplyStage.Restored(opened.kv(), StateHolder.cluster(view));
    }
  }

  /// Coordinates the log and the state when a snapshot replaces both.
  private final class Restores implements LogStage.Restores {
    @Override
    public CompletableFuture<?> restored(Snapshot snapshot) {
      return apply.restored(snapshot);
    }

    @Override
    public void logFollows(Snapshot snapshot) {
      stateHolder.logFollows(snapshot.position());
    }
  }

  /// Ends a run of the Raft stage.
  void flush() {
    network.flush();
    apply.flush();
  }

  private Cluster cluster() {
    return apply.cluster();
  }

  long appliedIndex() {
    return apply.appliedIndex();
  }

  /// Closes the parts. A graceful close flushes the state, so that the next start replays less.
  void close(boolean graceful) {
    raftStage.close();
    network.close();
    housekeeping.shutdownNow();
    snapshotFetch.close();
    log.close();
    apply.close();
    compaction.close();
    hub.close();
    slowReaders.close();
    diskReaders.close();
    listings.close();
    hashes.close();
    authentication.close();
    watchReader.shutdownNow();
    port.close();
    recovered.log().close();
    views.close();
    if (graceful) {
      stateHolder.current().store().flush();
    }
    stateHolder.close();
  }
}
