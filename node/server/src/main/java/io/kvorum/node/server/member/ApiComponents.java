package io.kvorum.node.server.member;

import io.grpc.BindableService;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.kvorum.node.config.Retention;
import io.kvorum.node.config.Version;
import io.kvorum.node.core.replica.Replica;
import io.kvorum.node.server.api.ClusterService;
import io.kvorum.node.server.api.DrainInterceptor;
import io.kvorum.node.server.api.PreconditionInterceptor;
import io.kvorum.node.server.api.ResponseAccounting;
import io.kvorum.node.server.api.admission.WriteAdmission;
import io.kvorum.node.server.api.auth.LoginForwarding;
import io.kvorum.node.server.api.auth.OperatorConfirmation;
import io.kvorum.node.server.api.auth.TenancyService;
import io.kvorum.node.server.api.export.ArchiveService;
import io.kvorum.node.server.api.kv.KvService;
import io.kvorum.node.server.api.kv.Listings;
import io.kvorum.node.server.api.lease.LeaseService;
import io.kvorum.node.server.api.lock.ConcurrencyServices;
import io.kvorum.node.server.api.maintenance.Defragmentation;
import io.kvorum.node.server.api.maintenance.MaintenanceService;
import io.kvorum.node.server.api.maintenance.StatusTrailers;
import io.kvorum.node.server.api.standby.StandbyService;
import io.kvorum.node.server.api.watch.WatchService;
import io.kvorum.node.server.cluster.peer.HealthService;
import io.kvorum.node.server.config.MemberConfig;
import io.kvorum.node.server.http.v2.V2Api;
import io.kvorum.node.server.pipeline.CompactionStage;
import io.kvorum.node.server.pipeline.space.SpaceGuard;
import io.kvorum.node.server.status.RaftStatus;
import io.kvorum.node.transport.rpc.CallScope;
import java.time.Instant;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// The parts that take clients' requests: the admission of writes, the gRPC services and API v2.
final class ApiComponents {
  private final MemberConfig config;
  private final StorageComponents storage;
  private final LocalComponents local;
  private final PeerComponents peers;
  private final ClusterService clusterService;
  final Listings listings;
  final SpaceGuard space;
  final WriteAdmission admission;
  final V2Api v2;

  ApiComponents(
      MemberConfig config,
      StorageComponents storage,
      LocalComponents local,
      PeerComponents peers,
      Runnable freeSpace,
      Consumer<Throwable> failed) {
    this.config = config;
    this.storage = storage;
    this.local = local;
    this.peers = peers;
    MemberBackend backend = local.backend;
    RaftStatus raft = local.raft;
    listings = new Listings(backend.pageCounts(), backend.memory());
    clusterService =
        new ClusterService(
            backend,
            raft,
            local.ids,
            peers.network.peerClient(),
            peers.departure,
            ApiComponents::unixSeconds);
    space =
        new SpaceGuard(
            raft,
            backend,
            config.limits(),
            new SpaceGuard.Parts(
                storage.views, storage.disk, freeSpace, config.machine().protections(), failed));
    admission =
        new WriteAdmission(
            backend,
            raft,
            local.ids,
            config.limits().admittedRequestBytes(config.machine().requests()),
            space,
            storage.views::isStandby);
    v2 =
        new V2Api(
            raft,
            storage.views,
            backend,
            admission,
            clusterService,
            peers::serves,
            config.identity().name(),
            config.limits().maxRequestBytes(),
            ApiComponents::unixNanos);
  }

  /// Creates the gRPC services for clients, each behind the interceptors.
  List<ServerServiceDefinition> services(CompactionStage compaction) {
    MemberBackend backend = local.backend;
    RaftStatus raft = local.raft;
    var accounting = new ResponseAccounting(backend.memory());
    var gate = new PreconditionInterceptor(raft, peers::leaderForLeases);
    // The operator and its Jobs mean the member that they call.
    var drain =
        new DrainInterceptor(need -> peers.serves(need) || CallScope.current().isFromAdminPort());
    var keys =
        new KvService(
            backend,
            raft,
            admission,
            listings,
            config.limits().maxTxnOperations(),
            config.limits().retention() instanceof Retention.Pressure,
            compaction::whenFinished);
    var leaseService =
        new LeaseService(backend, admission, local.lessor, peers.leases, local.streams);
    var concurrency =
        new ConcurrencyServices(backend, keys, leaseService, local.hub, local.streams);
    Stream<BindableService> own =
        Stream.of(
            keys,
            new WatchService(local.hub, storage.views, local.streams),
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
                        local.pace,
                        new Defragmentation(
                            () -> storage.stateHolder.current().store().defragment(),
                            backend.counters())),
                    new OperatorConfirmation(
                        raft.clusterId(),
                        storage.views::accounts,
                        config.auth().hasAdminPort(),
                        () -> local.raftStage.post(Replica::quorumConfirmed)),
                    new StatusTrailers(
                        Version.product(),
                        backend,
                        peers.snapshotSender::progress,
                        () -> storage.stateHolder.current().id())),
            new ArchiveService(backend, admission),
            new StandbyService(backend, raft.clusterId(), admission),
            new TenancyService(backend, admission),
            local.authentication.service(backend, raft, admission, loginForwarding()),
            new HealthService(raft.clusterId(), backend, backend.grpcHealth));
    return Stream.concat(own, concurrency.services().stream())
        .map(service ->
            ServerInterceptors.intercept(
                service, accounting, local.authentication.interceptor(), gate, drain))
        .toList();
  }

  private LoginForwarding loginForwarding() {
    return new LoginForwarding(
        () -> local.raft.leaderId() == 0 ? peers.leaderForLeases() != 0 : local.drainsClients(),
        (user, digest) ->
            peers.network.peerClient().proposeLogin(peers.leaderForLeases(), user, digest));
  }

  private static long unixNanos() {
    Instant now = Instant.now();
    return Math.addExact(Math.multiplyExact(now.getEpochSecond(), 1_000_000_000L), now.getNano());
  }

  private static long unixSeconds() {
    return System.currentTimeMillis() / 1_000;
  }
}
