package io.kvorum.node.server.member;

import io.kvorum.node.core.health.HealthState;
import io.kvorum.node.core.health.Need;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.replica.Replica;
import io.kvorum.node.datadir.NamedMember;
import io.kvorum.node.server.api.lease.LeaseRequests;
import io.kvorum.node.server.cluster.corruption.StateComparison;
import io.kvorum.node.server.cluster.corruption.StateHashes;
import io.kvorum.node.server.cluster.peer.LeaderSearch;
import io.kvorum.node.server.cluster.peer.PeerNetwork;
import io.kvorum.node.server.cluster.peer.PeerPort;
import io.kvorum.node.server.cluster.peer.TokenPoll;
import io.kvorum.node.server.cluster.raftsnapshot.SnapshotFetch;
import io.kvorum.node.server.cluster.raftsnapshot.SnapshotSender;
import io.kvorum.node.server.config.MemberConfig;
import io.kvorum.node.server.config.MemberConfig.BootstrapMode;
import io.kvorum.node.server.listener.ClientListeners;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/// The parts that talk to other members: the network, snapshots, corruption checks, and calls to
/// the leader.
final class PeerComponents {
  private final MemberConfig config;
  private final StorageComponents storage;
  private final LocalComponents local;
  final SnapshotSender snapshotSender;
  final PeerNetwork network;
  final Departure departure;
  final SnapshotFetch snapshotFetch;
  final StateHashes hashes;
  final StateComparison comparison;
  final LeaderSearch leaderSearch;
  final LeaseRequests leases;
  final TokenPoll tokenPoll;

  PeerComponents(
      MemberConfig config,
      StorageComponents storage,
      LocalComponents local,
      PeerPort port,
      ClientListeners listeners,
      Consumer<Throwable> failed,
      Runnable removed) {
    this.config = config;
    this.storage = storage;
    this.local = local;
    snapshotSender =
        new SnapshotSender(
            storage.stateHolder,
            config.directories().received(),
            local.raftStage,
            local.pace,
            local.backend.counters());
    network =
        new PeerNetwork(
            config,
            local.raftStage,
            port,
            local.raft,
            local.backend.counters(),
            storage.budget,
            new PeerNetwork.Hooks(removed, this::drainForPeer, snapshotSender::isReading));
    departure =
        new Departure(
            config,
            new Departure.Parts(
                local.raftStage, local.raft, storage.views, network.peerClient(), local.streams),
            listeners);
    snapshotFetch =
        new SnapshotFetch(
            storage.stateHolder,
            config.directories().received(),
            storage.reserve,
            network,
            local.raftStage,
            local.backend.counters(),
            failed);
    tokenPoll = new TokenPoll(local.raft, storage.views, network, local.authentication.table());
    hashes = new StateHashes(local.raftStage, storage.views);
    comparison =
        new StateComparison(
            config.machine(),
            local.raft,
            storage.views,
            local.backend,
            hashes,
            network.peerClient(),
            config.comparisons(),
            local.raftStage.loop(),
            failed);
    leaderSearch =
        new LeaderSearch(
            network.peerClient()::confirmLeader,
            () -> local.raftStage.post(Replica::quorumConfirmed),
            local.streams::endLeaderless);
    leases =
        new LeaseRequests(
            config.machine(),
            local.self.value(),
            local.backend,
            local.backend.counters(),
            local.lessor,
            local.raftStage,
            network.peerClient(),
            this::leaderForLeases,
            config.timing().requestTimeoutMillis());
  }

  void start() {
    var tokens = local.authentication.table();
    network.start(storage.views, local.backend, leases, local.ids, snapshotSender, hashes, tokens);
    introducePeers();
  }

  private void introducePeers() {
    List<NamedMember> named =
        switch (config.bootstrapMode()) {
          case BootstrapMode.NewCluster(List<NamedMember> members) -> members;
          case BootstrapMode.Join(List<NamedMember> members) -> members;
          case BootstrapMode.Resume _ -> List.of();
        };
    for (NamedMember member : named) {
      if (member.memberId() != local.self.value()) {
        network.introduce(new MemberId(member.memberId()), member.peerUrls());
      }
    }
    local.raftStage.loop().execute(() -> network.follow(storage.recovered.cluster()));
  }

  private CompletableFuture<?> drainForPeer() {
    return departure.drain(false);
  }

  /// Whether the member takes a new call with this need. Each API asks here.
  boolean serves(Need need) {
    HealthState health = local.backend.healthState();
    return health.step() != HealthState.Step.DRAIN
        || health.serves(need, local.raft.leaderId() != 0, !leaderSearch.found().isNone());
  }

  long leaderForLeases() {
    long heard = local.raft.leaderId();
    return heard != 0 ? heard : leaderSearch.found().value();
  }
}
