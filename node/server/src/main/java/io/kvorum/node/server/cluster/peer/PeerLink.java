package io.kvorum.node.server.cluster.peer;

import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import io.kvorum.node.core.disk.DiskBudget.Disk;
import io.kvorum.node.core.health.Report;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.Message;
import io.kvorum.node.core.replica.Lineage;
import io.kvorum.node.core.replica.PeerMessage;
import io.kvorum.node.proto.peer.DescribeRequest;
import io.kvorum.node.proto.peer.MessageBatch;
import io.kvorum.node.proto.peer.PeerGrpc;
import io.kvorum.node.server.cluster.peer.PeerHeaders.Rejection;
import io.kvorum.node.server.status.IncompatiblePeer;
import io.kvorum.node.transport.logging.RateLimitedLog;
import io.netty.channel.EventLoop;
import java.net.URI;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The link to one other member. It has a control stream for small, urgent messages and a bulk
/// stream for entries. They use separate connections, so heartbeats never queue behind entries.
final class PeerLink {
  private static final Logger LOG = LoggerFactory.getLogger(PeerLink.class);

  /// An open connection that is silent for this long is considered dead. Live members send
  /// something every second.
  private static final long SILENCE_NANOS = 5_000_000_000L;

  private static final int MAX_LOGGED_FAILURES = 32;

  /// How long a call may take that only tells the peer of a finding.
  static final long TELL_SECONDS = 2;

  private final RateLimitedLog rejections = new RateLimitedLog(LOG);
  private final RateLimitedLog failures = new RateLimitedLog(LOG);
  private final MemberId peer;
  private final Owner owner;
  private final PeerDialer dialer;
  private final Supplier<Metadata> headers;
  private final PeerCompatibility compatibility;
  private long openedNanos;
  private long lastReceivedNanos;
  private boolean announced;

  /// Whether a health report has taken the place of the next keep-alive.
  private boolean reported;

  /// The peer's last report of its load; empty while it is not connected.
  private OptionalInt load = OptionalInt.empty();

  /// The failures that were logged since the peer was last connected.
  private final Set<String> loggedFailures = new HashSet<>();

  /// The round and send time of the last heartbeat. The time is 0 once it is answered.
  private long askedRound;

  private long askedNanos;

  /// Receives the link's events.
  interface Owner {
    /// The peer is reachable.
    void connected(MemberId peer);

    void disconnected(MemberId peer);

    void unreachable(MemberId peer);

    /// The peer reports that this member was removed.
    void removalReportedBy(MemberId peer);

    /// The peer reports that its lineage and this member's conflict.
    void conflictReportedBy(MemberId peer, String conflict);

    /// The peer reports that its history has removed this member, and serves without it.
    void superseded(MemberId peer, String conflict);

    /// What the peer is told of this member's load.
    int warmCallsPerSecond();

    void sent(MemberId peer, long bytes);

    void dropped(MemberId peer, int envelopes);
  }

  PeerLink(
      MemberId peer,
      List<URI> urls,
      EventLoop loop,
      PeerChannels channels,
      Supplier<Metadata> headers,
      Owner owner) {
    this.peer = peer;
    this.owner = owner;
    this.headers = headers;
    compatibility = new PeerCompatibility(peer);
    dialer = new PeerDialer(urls, loop, channels, headers, new DialerOwner());
  }

  PeerDialer dialer() {
    return dialer;
  }

  void send(PeerMessage message) {
    PeerStream stream = streamFor(message);
    if (stream == null) {
      owner.dropped(peer, 1);
    } else {
      stream.send(PeerCodec.write(message));
    }
  }

  private @Nullable PeerStream streamFor(PeerMessage message) {
    return switch (message) {
      case PeerMessage.Consensus(Message consensus) ->
          consensus instanceof Message.Append ? dialer.bulk() : dialer.control();
      // These share their sequence numbers. The leader takes one that was overtaken for a
      // duplicate, and its callers would time out.
      case PeerMessage.Forward _, PeerMessage.ForwardMembership _ -> dialer.bulk();
      case PeerMessage.NotProposed _, PeerMessage.ChangeRejected _, PeerMessage.SnapshotFailed _ ->
          dialer.control();
    };
  }

  void report(Report report, Disk disk) {
    reported = true;
    sendSign(
        MessageBatch.newBuilder()
            .setHealth(PeerCodec.writeReport(report))
            .setDiskFreeBytes(disk.freeBytes())
            .setDiskTotalBytes(disk.totalBytes()));
  }

  private void sendSign(MessageBatch.Builder sign) {
    PeerStream control = dialer.control();
    if (control != null) {
      control.sendSign(sign.setWarmCallsPerSecond(owner.warmCallsPerSecond()).build());
    }
  }

  void flush(Lineage lineage) {
    flush(dialer.control(), lineage);
    flush(dialer.bulk(), lineage);
  }

  private static void flush(@Nullable PeerStream stream, Lineage lineage) {
    if (stream != null) {
      stream.flush(lineage);
    }
  }

  /// Records that the peer sent something on one of its own streams.
  void recordReceived(long nowNanos) {
    lastReceivedNanos = nowNanos;
  }

  void recordLoad(int warmCallsPerSecond) {
    load = OptionalInt.of(warmCallsPerSecond);
  }

  OptionalInt load() {
    return load;
  }

  /// Records a call of the peer, and why the two cannot work together, if so. Such a peer is not
  /// silent, although no message of it arrives.
  void recordCall(String version, Optional<String> incompatibility, long nowNanos) {
    compatibility.runs(version);
    if (incompatibility.isPresent()) {
      recordReceived(nowNanos);
      recordIncompatibility(incompatibility.get());
    }
  }

  private void recordIncompatibility(String cause) {
    compatibility
        .found(cause)
        .ifPresent(news ->
            LOG.atError()
                .addKeyValue("remote-peer-id", peer)
                .addKeyValue("remote-peer-urls", dialer.urls())
                .addKeyValue("what-to-do", IncompatiblePeer.REMEDY)
                .log(news.describe(self(), PeerHeaders.VERSION)));
  }

  private MemberId self() {
    return Objects.requireNonNull(PeerHeaders.readCaller(headers.get())).from();
  }

  /// Records a finding that the peer cannot make itself, and tells it. The future completes when
  /// that call has ended, in whatever way.
  CompletableFuture<Void> reportIncompatibility(String cause) {
    recordIncompatibility(cause);
    var ended = new CompletableFuture<Void>();
    dialer
        .channel(PeerDialer.Purpose.CALLS)
        .ifPresentOrElse(
            channel ->
                PeerGrpc.newFutureStub(channel)
                    .withInterceptors(
                        MetadataUtils.newAttachHeadersInterceptor(
                            PeerHeaders.incompatibility(cause)))
                    .withDeadlineAfter(TELL_SECONDS, TimeUnit.SECONDS)
                    .describe(DescribeRequest.getDefaultInstance())
                    .addListener(() -> ended.complete(null), Runnable::run),
            () -> ended.complete(null));
    return ended;
  }

  Optional<IncompatiblePeer> incompatibility() {
    return compatibility.finding();
  }

  /// Records that a heartbeat was sent.
  void asked(long round, long nowNanos) {
    askedRound = round;
    askedNanos = nowNanos;
  }

  /// Returns the round-trip time of an answered heartbeat, or a negative value if it is unknown.
  long sinceAsked(long round, long nowNanos) {
    if (round != askedRound || askedNanos == 0) {
      return -1;
    }
    long nanos = nowNanos - askedNanos;
    askedNanos = 0;
    return nanos;
  }

  /// Sends a keep-alive and reconnects if the peer is silent. Called every second.
  void watch(long nowNanos) {
    compatibility.tick();
    if (!reported) {
      sendSign(MessageBatch.newBuilder());
    }
    reported = false;
    if (announced
        && nowNanos - openedNanos > SILENCE_NANOS
        && nowNanos - lastReceivedNanos > SILENCE_NANOS) {
      LOG.warn("no message from member {} for 5 seconds", peer);
      dialer.restart("silence");
    }
  }

  void close() {
    if (announced) {
      announced = false;
      owner.disconnected(peer);
    }
    dialer.close();
  }

  /// The peer counts as connected only while both streams are open, because messages for a closed
  /// stream are lost.
  private final class DialerOwner implements PeerDialer.Owner {
    @Override
    public void opened() {
      if (!announced && dialer.isConnected()) {
        openedNanos = System.nanoTime();
        announced = true;
        loggedFailures.clear();
        if (logsConnections()) {
          LOG.atInfo().addKeyValue("peer-id", peer).log("peer became active");
          // Start scripts wait for these words of etcd.
          LOG.atInfo()
              .addKeyValue("remote-peer-id", peer)
              .log("established TCP streaming connection with remote peer");
        }
        sendSign(MessageBatch.newBuilder());
        owner.connected(peer);
      }
    }

    /// Each message that an incompatible peer cannot read ends a stream.
    private boolean logsConnections() {
      return incompatibility().isEmpty();
    }

    @Override
    public void broke(String reason) {
      if (announced) {
        if (logsConnections()) {
          LOG.atWarn()
              .addKeyValue("peer-id", peer)
              .addKeyValue("error", reason)
              .log("peer became inactive (message send to peer failed)");
        }
        announced = false;
        load = OptionalInt.empty();
        owner.disconnected(peer);
      }
    }

    @Override
    public void rejected(PeerAddress address, Rejection rejection, Status status) {
      if (rejection == Rejection.REMOVED) {
        owner.removalReportedBy(peer);
        return;
      }
      if (rejection == Rejection.SUPERSEDED) {
        owner.superseded(peer, String.valueOf(status.getDescription()));
        return;
      }
      if (rejection == Rejection.HISTORY) {
        owner.conflictReportedBy(peer, String.valueOf(status.getDescription()));
        return;
      }
      if (rejection == Rejection.PROTOCOL && incompatibility().isPresent()) {
        return;
      }
      rejections
          .atWarn()
          .addKeyValue("error", rejection == Rejection.CLUSTER ? "cluster ID mismatch" : "rejected")
          .log(
              "a connection for member %s was rejected at %s, and will be tried again: %s"
                  .formatted(peer, address, status.getDescription()));
    }

    @Override
    public void incompatible(String version, String cause) {
      compatibility.runs(version);
      recordIncompatibility(cause);
    }

    @Override
    public void notUnderstood(Status status) {
      if (compatibility.runsAnotherVersion()) {
        recordIncompatibility(PeerCompatibility.unreadable(self(), peer, status));
      }
    }

    @Override
    public void lacksMethod(String method) {
      if (compatibility.runsAnotherVersion()) {
        var _ =
            reportIncompatibility(
                "member %s calls the method %s, which member %s does not know"
                    .formatted(self(), method, peer));
      }
    }

    @Override
    public void failed(String reason) {
      if (!loggedFailures.contains(reason) && failures.admit()) {
        if (loggedFailures.size() == MAX_LOGGED_FAILURES) {
          loggedFailures.clear();
        }
        loggedFailures.add(reason);
        LOG.warn("cannot reach member {}: {}", peer, reason);
      }
    }

    @Override
    public void dropped(int envelopes, boolean overflowed) {
      owner.dropped(peer, envelopes);
      if (overflowed) {
        owner.unreachable(peer);
      }
    }

    @Override
    public void sent(long bytes) {
      owner.sent(peer, bytes);
    }
  }
}
