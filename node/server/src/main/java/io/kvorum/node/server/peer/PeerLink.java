package io.kvorum.node.server.peer;

import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.Message;
import io.kvorum.node.core.replica.PeerMessage;
import io.kvorum.node.runtime.logging.RateLimitedLog;
import io.kvorum.node.server.peer.PeerHeaders.Refusal;
import io.netty.channel.EventLoop;
import java.net.URI;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The link to one other member. It has a control stream for small, urgent messages and a bulk
/// stream for entries. They use separate connections, so heartbeats never queue behind entries.
final class PeerLink {
  private static final Logger LOG = LoggerFactory.getLogger(PeerLink.class);

  /// Silence after which a connection that looks open is taken for dead. Members that live are
  /// heard every second.
  private static final long SILENCE_NANOS = 5_000_000_000L;

  private final RateLimitedLog refusals = new RateLimitedLog(LOG);
  private final RateLimitedLog failures = new RateLimitedLog(LOG);
  private final MemberId peer;
  private final Owner owner;
  private final PeerStream control;
  private final PeerStream bulk;
  private List<URI> urls;
  private long openedNanos;
  private long heardNanos;
  private boolean announced;

  /// Why the member could not be reached, as it was logged last.
  private String toldFailure = "";

  /// The last heartbeat that was sent, and when; 0 nanos when it is answered.
  private long askedRound;

  private long askedNanos;

  /// Who is told what becomes of the link.
  interface Owner {
    /// The member can be reached.
    ///
    /// @param keepsTerms whether the member keeps the terms of what is forwarded to it
    void connected(MemberId peer, boolean keepsTerms);

    void disconnected(MemberId peer);

    void unreachable(MemberId peer);

    /// The other side says that this member was removed.
    void removedSays(MemberId peer);

    void sent(MemberId peer, long bytes);

    void dropped(MemberId peer, int letters);
  }

  PeerLink(
      MemberId peer,
      List<URI> urls,
      EventLoop loop,
      Function<URI, ManagedChannel> channels,
      Supplier<Metadata> headers,
      Owner owner) {
    this.peer = peer;
    this.urls = urls;
    this.owner = owner;
    control =
        new PeerStream(
            loop, PeerStream.Bounds.CONTROL, urls, channels, headers, new LaneOwner(true));
    bulk =
        new PeerStream(loop, PeerStream.Bounds.BULK, urls, channels, headers, new LaneOwner(false));
  }

  /// Opens what is not open yet.
  void open() {
    control.open();
    bulk.open();
  }

  /// The member has called this one, so it can be reached.
  void hurry() {
    control.hurry();
    bulk.hurry();
  }

  List<URI> urls() {
    return urls;
  }

  void moveTo(List<URI> newUrls) {
    urls = newUrls;
    control.moveTo(newUrls);
    bulk.moveTo(newUrls);
  }

  void send(PeerMessage message) {
    lane(message).send(PeerCodec.write(message));
  }

  private PeerStream lane(PeerMessage message) {
    return switch (message) {
      case PeerMessage.Consensus(Message consensus) ->
          consensus instanceof Message.Append ? bulk : control;
      case PeerMessage.Forward _ -> bulk;
      case PeerMessage.ForwardMembership _,
          PeerMessage.NotProposed _,
          PeerMessage.ChangeRefused _,
          PeerMessage.SnapshotFailed _ ->
          control;
    };
  }

  void flush() {
    control.flush();
    bulk.flush();
  }

  /// The other member was heard on one of its own streams.
  void heard(long nowNanos) {
    heardNanos = nowNanos;
  }

  /// A heartbeat goes out.
  void asked(long round, long nowNanos) {
    askedRound = round;
    askedNanos = nowNanos;
  }

  /// How long ago the heartbeat went out that is answered now; negative when that is unknown.
  long sinceAsked(long round, long nowNanos) {
    if (round != askedRound || askedNanos == 0) {
      return -1;
    }
    long nanos = nowNanos - askedNanos;
    askedNanos = 0;
    return nanos;
  }

  /// Every second: shows that this member lives, and looks whether the other one does.
  void watch(long nowNanos) {
    control.sendSign();
    if (announced
        && nowNanos - openedNanos > SILENCE_NANOS
        && nowNanos - heardNanos > SILENCE_NANOS) {
      LOG.warn("no message from member {} for 5 seconds", peer);
      control.restart("silence");
      bulk.restart("silence");
    }
  }

  void close() {
    control.close();
    bulk.close();
    if (announced) {
      announced = false;
      owner.disconnected(peer);
    }
  }

  private void tellOnce(Status status) {
    String failure =
        String.valueOf(
            status.getCause() == null ? status.getDescription() : status.getCause().getMessage());
    if (!failure.equals(toldFailure)) {
      toldFailure = failure;
      failures.warn("cannot reach member " + peer + ": " + failure);
    }
  }

  /// What becomes of one of the lanes. The member counts as connected while both stand: what is
  /// sent on a lane that does not is lost.
  private final class LaneOwner implements PeerStream.Owner {
    private final boolean tellsRefusals;

    /// @param tellsRefusals one lane is enough for that: the other meets the same
    LaneOwner(boolean tellsRefusals) {
      this.tellsRefusals = tellsRefusals;
    }

    @Override
    public void opened() {
      if (!announced && control.isOpen() && bulk.isOpen()) {
        openedNanos = System.nanoTime();
        announced = true;
        toldFailure = "";
        LOG.info("connected to member {}", peer);
        owner.connected(peer, control.keepsTerms() && bulk.keepsTerms());
      }
    }

    @Override
    public void broke(boolean wasOpen, Status status, @Nullable Refusal refusal) {
      if (refusal == Refusal.REMOVED) {
        owner.removedSays(peer);
      } else if (refusal != null && tellsRefusals) {
        refusals.warn("member " + peer + " refuses this member: " + status.getDescription());
      } else if (tellsRefusals && !wasOpen) {
        tellOnce(status);
      }
      if (announced) {
        LOG.warn("lost the connection to member {}: {}", peer, status.getDescription());
        announced = false;
        owner.disconnected(peer);
      }
    }

    @Override
    public void dropped(int letters, boolean open) {
      owner.dropped(peer, letters);
      if (open) {
        owner.unreachable(peer);
      }
    }

    @Override
    public void sent(long bytes) {
      owner.sent(peer, bytes);
    }
  }
}
