package io.kvorum.node.server.cluster.peer;

import io.grpc.ManagedChannel;
import io.grpc.ServerInterceptors;
import io.kvorum.node.core.disk.DiskBudget;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.replica.Cluster;
import io.kvorum.node.core.replica.PeerSender;
import io.kvorum.node.core.replica.Replica;
import io.kvorum.node.core.replica.RequestIds;
import io.kvorum.node.server.api.auth.TokenTable;
import io.kvorum.node.server.api.lease.LeaseRequests;
import io.kvorum.node.server.cluster.corruption.StateHashes;
import io.kvorum.node.server.cluster.peer.PeerDialer.Purpose;
import io.kvorum.node.server.cluster.peer.PeerTransport.Self;
import io.kvorum.node.server.config.MemberConfig;
import io.kvorum.node.server.pipeline.LatestView;
import io.kvorum.node.server.pipeline.Proposer;
import io.kvorum.node.server.pipeline.RaftStage;
import io.kvorum.node.server.status.MemberCounters;
import io.kvorum.node.server.status.RaftStatus;
import io.kvorum.node.transport.rpc.RequestDecoding;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Wires up everything between this member and its peers: the peer service, the links and the calls
/// to other members. All of it runs on the Raft loop.
public final class PeerNetwork {
  private final RaftStage raftStage;
  private final PeerPort port;
  private final RaftStatus raft;
  private final PeerTransport transport;
  private final PeerClient peerClient;

  final PeerClient tokenClient;

  private final Hooks hooks;
  private final Supplier<QuorumProbe> newProbe;
  private @Nullable QuorumProbe probe;
  private @Nullable PeerService service;

  /// Hooks of the network into the member.
  ///
  /// @param onRemoved another member says that this one was removed
  /// @param drain drains this member's clients, because another is about to remove it
  /// @param snapshotReaders whether a member is fetching a snapshot from this one
  public record Hooks(
      Runnable onRemoved,
      Supplier<CompletableFuture<?>> drain,
      Predicate<MemberId> snapshotReaders) {}

  public PeerNetwork(
      MemberConfig config,
      RaftStage raftStage,
      PeerPort port,
      RaftStatus raft,
      MemberCounters counters,
      DiskBudget disks,
      Hooks hooks) {
    this.raftStage = raftStage;
    this.port = port;
    this.raft = raft;
    this.hooks = hooks;
    MemberConfig.Identity identity = config.identity();
    List<String> urls = config.peers().advertiseUrls().stream().map(URI::toString).toList();
    var self =
        new Self(identity.clusterId(), new MemberId(identity.memberId()), urls, raft::lineage);
    var channels = new PeerChannels(port.loops(), raftStage.loop(), config.peers().tls());
    var toClientPorts = new PeerChannels(port.loops(), raftStage.loop(), config.quorumProbeTls());
    newProbe =
        () -> new QuorumProbe(toClientPorts, raft, () -> raftStage.post(Replica::quorumConfirmed));
    transport =
        new PeerTransport(
            self, raftStage, channels, counters, disks, hooks.onRemoved(), hooks.snapshotReaders());
    long timeoutMillis = config.timing().requestTimeoutMillis();
    tokenClient = new PeerClient(raftStage, transport, Purpose.TOKENS, timeoutMillis);
    peerClient = new PeerClient(raftStage, transport, Purpose.CALLS, timeoutMillis);
  }

  /// Begins or ends a [QuorumProbe].
  public synchronized void setProbingQuorum(boolean wanted) {
    if (wanted && probe == null) {
      probe = newProbe.get();
    } else if (!wanted && probe != null) {
      probe.close();
      probe = null;
    }
  }

  public PeerSender outbox() {
    return transport;
  }

  public PeerClient peerClient() {
    return peerClient;
  }

  /// Starts the peer service and connects to the known members.
  public void start(
      LatestView views,
      Proposer proposer,
      LeaseRequests leases,
      RequestIds ids,
      SnapshotCalls snapshots,
      StateHashes hashes,
      TokenTable tokens) {
    var peers =
        new PeerService(
            raft,
            views,
            proposer,
            raftStage,
            transport,
            leases,
            ids,
            snapshots,
            hashes,
            tokens,
            hooks.drain());
    service = peers;
    var self = new MemberId(raft.memberId());
    var gate =
        new PeerInterceptor(
            raft.clusterId(),
            self,
            id -> raft.cluster().isRemoved(id),
            transport::admits,
            transport::conflictWith,
            () -> raft.leaderId() != 0,
            transport::onCall);
    port.serve(
        ServerInterceptors.intercept(
            RequestDecoding.of(peers.bindService(), port.machine()), gate));
  }

  /// Sends keep-alives, and reconnects to silent peers. Call it each second, on the Raft loop.
  public void keepAlive() {
    transport.keepAlive();
  }

  /// Connects to a member that is not in the local log yet.
  public void introduce(MemberId member, List<String> peerUrls) {
    raftStage.loop().execute(() -> transport.link(member, peerUrls));
  }

  /// Handles a membership change. Runs on the Raft loop.
  public void follow(Cluster cluster) {
    transport.follow(cluster);
    if (service != null) {
      service.follow(cluster);
    }
  }

  /// Handles a change or loss of the leader. Runs on the Raft loop.
  public void follow(MemberId leader) {
    transport.follow(leader);
    if (service != null) {
      service.closeUnadmittedStreams();
    }
    peerClient.follow(leader);
  }

  /// Sends the messages that the replica has queued. Runs on the Raft loop.
  public void flush() {
    transport.flush();
  }

  /// Opens a separate channel to a member for a snapshot. The caller closes it.
  public Optional<ManagedChannel> openChannel(MemberId member) {
    return transport.dialerOf(member).flatMap(PeerDialer::openChannel);
  }

  /// Has both members log that this one cannot read the snapshot of the other. It blocks for a
  /// moment, because this member stops next.
  public void reportUnreadableSnapshot(MemberId sender, String why) {
    String cause =
        "member %s cannot read the snapshot of member %s: %s"
            .formatted(new MemberId(raft.memberId()), sender, why);
    try {
      CompletableFuture.completedFuture(cause)
          .thenComposeAsync(told -> transport.reportIncompatibility(sender, told), raftStage.loop())
          .get(2 * PeerLink.TELL_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException | RejectedExecutionException unheard) {
      // This member's exit still names the cause.
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  public void close() {
    setProbingQuorum(false);
    raftStage.loop().execute(transport::close);
    port.stopListening();
  }
}
