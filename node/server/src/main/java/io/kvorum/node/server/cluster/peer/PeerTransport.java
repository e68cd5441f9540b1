package io.kvorum.node.server.cluster.peer;

import io.grpc.Metadata;
import io.kvorum.node.config.ExitCode;
import io.kvorum.node.core.disk.DiskBudget;
import io.kvorum.node.core.health.Report;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.Message;
import io.kvorum.node.core.replica.Cluster;
import io.kvorum.node.core.replica.Lineage;
import io.kvorum.node.core.replica.MemberRecord;
import io.kvorum.node.core.replica.PeerMessage;
import io.kvorum.node.core.replica.PeerSender;
import io.kvorum.node.core.replica.Replica;
import io.kvorum.node.server.api.PeerUrls;
import io.kvorum.node.server.cluster.peer.PeerHeaders.Caller;
import io.kvorum.node.server.cluster.peer.PeerHeaders.Sender;
import io.kvorum.node.server.pipeline.RaftStage;
import io.kvorum.node.server.status.IncompatiblePeer;
import io.kvorum.node.server.status.MemberCounters;
import io.kvorum.node.transport.logging.RateLimitedLog;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The links to all other members, on the Raft loop. Messages from the replica are queued on their
/// link and flushed at the end of its run.
public final class PeerTransport implements PeerSender {
  private static final Logger LOG = LoggerFactory.getLogger(PeerTransport.class);

  /// The limit of unknown peers: a whole cluster may have joined while this member was down.
  private static final int MAX_UNKNOWN_PEERS = 7;

  private final Self self;
  private final RaftStage raftStage;
  private final PeerChannels channels;
  private final MemberCounters counters;
  private final DiskBudget disks;
  private final Runnable onRemoved;
  private final Predicate<MemberId> snapshotReaders;
  private final TreeMap<MemberId, PeerLink> links = new TreeMap<>();
  private final RateLimitedLog conflicts = new RateLimitedLog(LOG);
  private final RateLimitedLog incompatibleCallers = new RateLimitedLog(LOG);

  /// The members according to the local state.
  private Set<MemberId> members = Set.of();

  /// Peers that have a link but are not known members.
  private final TreeSet<MemberId> unknownPeers = new TreeSet<>();

  /// This member's URLs according to the local state, or else to its flags.
  private List<String> ownUrls;

  private MemberId leader = MemberId.NONE;
  private boolean closed;

  /// This member's identity, as sent to peers.
  public record Self(long clusterId, MemberId id, List<String> urls, Supplier<Lineage> lineage) {
    public Self {
      urls = List.copyOf(urls);
    }
  }

  /// @param onRemoved another member says that this one was removed
  /// @param snapshotReaders whether a member is fetching a snapshot from this one
  PeerTransport(
      Self self,
      RaftStage raftStage,
      PeerChannels channels,
      MemberCounters counters,
      DiskBudget disks,
      Runnable onRemoved,
      Predicate<MemberId> snapshotReaders) {
    this.self = self;
    this.ownUrls = self.urls();
    this.raftStage = raftStage;
    this.channels = channels;
    this.counters = counters;
    this.disks = disks;
    this.onRemoved = onRemoved;
    this.snapshotReaders = snapshotReaders;
  }

  void keepAlive() {
    counters.load.sample(counters.callsAnswered(), System.nanoTime());
    publishLoad();
    links.values().forEach(link -> link.watch(System.nanoTime()));
    counters.incompatiblePeers =
        links.values().stream().flatMap(link -> link.incompatibility().stream()).toList();
  }

  /// Connects to the cluster's members, and disconnects from removed ones.
  void follow(Cluster cluster) {
    if (closed) {
      return;
    }
    members = cluster.members().keySet();
    unknownPeers.removeAll(members);
    for (MemberRecord member : cluster.members().values()) {
      if (member.id().equals(self.id())) {
        ownUrls = member.peerUrls();
      } else {
        link(member.id(), member.peerUrls());
      }
    }
    cluster.removed().forEach(this::unlink);
    publishLoad();
  }

  private void unlink(MemberId peer) {
    unknownPeers.remove(peer);
    PeerLink link = links.remove(peer);
    if (link != null) {
      link.close();
    }
    counters.peers.remove(peer.value());
  }

  /// Whether to accept calls from a peer. While there is a leader, the log supplies all members.
  /// Without one, this member may lag and not know the current leader. It then admits a few unknown
  /// peers and dials them back.
  boolean admits(MemberId peer) {
    return members.contains(peer)
        || links.containsKey(peer)
        || (leader.isNone() && unknownPeers.size() < MAX_UNKNOWN_PEERS && !peer.equals(self.id()));
  }

  /// Drops unknown peers, except the leader, once there is a leader.
  void follow(MemberId newLeader) {
    leader = newLeader;
    if (!leader.isNone()) {
      List.copyOf(unknownPeers).stream().filter(peer -> !peer.equals(leader)).forEach(this::unlink);
    }
  }

  /// Creates the link to the member, or updates its URLs.
  void link(MemberId peer, List<String> texts) {
    List<URI> urls = PeerUrls.dialable(texts);
    if (closed || urls.isEmpty()) {
      return;
    }
    PeerLink known = links.get(peer);
    if (known != null) {
      known.dialer().moveTo(urls);
      return;
    }
    var link =
        new PeerLink(
            peer, urls, raftStage.loop(), channels, () -> headersFor(peer), new LinkOwner());
    links.put(peer, link);
    link.dialer().start();
  }

  private Metadata headersFor(MemberId peer) {
    return PeerHeaders.write(
        new Sender(
            PeerHeaders.PROTOCOL,
            self.clusterId(),
            self.id(),
            peer,
            ownUrls,
            self.lineage().get()));
  }

  /// Says why a caller is of another history than this member, if it is.
  Optional<String> conflictWith(Sender sender) {
    Optional<String> conflict =
        self.lineage().get().conflict(self.id(), sender.from(), sender.lineage());
    conflict.ifPresent(found -> conflictsWith(sender.from(), found));
    return conflict;
  }

  /// Handles a conflict of lineages, whichever side has found it.
  void conflictsWith(MemberId peer, String conflict) {
    if (conflicts.admit()) {
      LOG.atError()
          .addKeyValue("remote-peer-id", peer)
          .addKeyValue("what-to-do", ExitCode.OTHER_HISTORY.remedy())
          .log(
              "{}; they do not replicate, because a data directory was restored, emptied or copied by hand",
              conflict);
    }
    raftStage.postLocally(replica -> replica.conflictsWith(peer, conflict));
  }

  /// Records a caller's version, and why it cannot work with this member, if so. A caller without a
  /// link may be no member, and is only logged.
  void onCall(Caller caller, Optional<String> incompatibility) {
    PeerLink link = links.get(caller.from());
    if (link != null) {
      link.recordCall(caller.version(), incompatibility, System.nanoTime());
    } else if (incompatibility.isPresent()) {
      incompatibleCallers.warn(
          new IncompatiblePeer(caller.from(), caller.version(), incompatibility.get())
              .describe(self.id(), PeerHeaders.VERSION));
    }
  }

  /// See [PeerLink#reportIncompatibility].
  CompletableFuture<Void> reportIncompatibility(MemberId peer, String cause) {
    PeerLink link = links.get(peer);
    return link == null
        ? CompletableFuture.completedFuture(null)
        : link.reportIncompatibility(cause);
  }

  /// Handles a stream opened by an admitted peer. If the link to it is down, it reconnects now.
  void onStreamOpened(Sender sender) {
    PeerLink known = links.get(sender.from());
    if (known == null) {
      if (!members.contains(sender.from())) {
        unknownPeers.add(sender.from());
      }
      link(sender.from(), sender.urls());
    } else {
      // An old copy of the peer's directory may still run at a former URL, and must get no vote.
      boolean isAhead = sender.lineage().committed() > self.lineage().get().committed();
      known.dialer().calledBy(isAhead ? PeerUrls.dialable(sender.urls()) : List.of());
    }
    recordReceived(sender.from(), 0);
  }

  void recordReceived(MemberId peer, long bytes) {
    counters.peer(peer.value()).bytesReceived.add(bytes);
    PeerLink link = links.get(peer);
    if (link != null) {
      link.recordReceived(System.nanoTime());
    }
  }

  void recordDisk(MemberId peer, long freeBytes, long totalBytes) {
    disks.reported(peer, new DiskBudget.Disk(freeBytes, totalBytes), System.nanoTime());
  }

  void recordLoad(MemberId peer, int warmCallsPerSecond) {
    PeerLink link = links.get(peer);
    if (link != null) {
      link.recordLoad(warmCallsPerSecond);
      publishLoad();
    }
  }

  private void publishLoad() {
    counters.load.reported(
        links.values().stream().map(PeerLink::load).toList(), members.contains(self.id()));
  }

  /// Records the round-trip time if the message is a heartbeat reply.
  void received(MemberId from, PeerMessage message) {
    PeerLink link = links.get(from);
    if (link != null
        && message instanceof PeerMessage.Consensus(Message.HeartbeatReply(_, long round))) {
      long nanos = link.sinceAsked(round, System.nanoTime());
      if (nanos >= 0) {
        counters.peer(from.value()).roundTrips.took(nanos);
      }
    }
  }

  @Override
  public void send(MemberId to, PeerMessage message) {
    PeerLink link = links.get(to);
    if (link == null) {
      counters.peer(to.value()).messagesDropped.increment();
    } else {
      if (message instanceof PeerMessage.Consensus(Message.Heartbeat(_, _, long round))) {
        link.asked(round, System.nanoTime());
      }
      link.send(message);
    }
  }

  @Override
  public void report(MemberId to, Report report) {
    PeerLink link = links.get(to);
    if (link != null) {
      link.report(report, disks.own());
    }
  }

  @Override
  public boolean transfersSnapshotTo(MemberId peer) {
    return snapshotReaders.test(peer);
  }

  /// Sends what is queued.
  void flush() {
    Lineage lineage = self.lineage().get();
    for (PeerLink link : links.values()) {
      link.flush(lineage);
    }
  }

  Optional<PeerDialer> dialerOf(MemberId peer) {
    return Optional.ofNullable(links.get(peer)).map(PeerLink::dialer);
  }

  void close() {
    closed = true;
    links.values().forEach(PeerLink::close);
    links.clear();
  }

  private final class LinkOwner implements PeerLink.Owner {
    @Override
    public void connected(MemberId peer) {
      counters.peer(peer.value()).connections.increment();
      raftStage.postLocally(replica -> replica.connected(peer));
    }

    @Override
    public void disconnected(MemberId peer) {
      counters.peer(peer.value()).connections.decrement();
      counters.peer(peer.value()).disconnections.increment();
      raftStage.postLocally(replica -> replica.disconnected(peer));
    }

    @Override
    public void unreachable(MemberId peer) {
      raftStage.postLocally(replica -> replica.peerUnreachable(peer));
    }

    @Override
    public void removalReportedBy(MemberId peer) {
      raftStage.postLocally(Replica::removalReported);
      onRemoved.run();
    }

    @Override
    public void conflictReportedBy(MemberId peer, String conflict) {
      conflictsWith(peer, conflict);
    }

    @Override
    public void superseded(MemberId peer, String conflict) {
      raftStage.postLocally(replica -> replica.superseded(peer, conflict));
    }

    @Override
    public int warmCallsPerSecond() {
      return counters.load.warmCallsPerSecond();
    }

    @Override
    public void sent(MemberId peer, long bytes) {
      counters.peer(peer.value()).bytesSent.add(bytes);
    }

    @Override
    public void dropped(MemberId peer, int envelopes) {
      counters.peer(peer.value()).messagesDropped.add(envelopes);
    }
  }
}
