package io.kvorum.node.server.cluster.peer;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.kvorum.node.server.status.RaftStatus;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Asks the other voters on their client URLs whether they serve, until it is closed. That tells a
/// member that hears no peer whether it is cut off or the quorum is lost.
final class QuorumProbe implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(QuorumProbe.class);

  /// A question outlasts an election among the others.
  private static final long ANSWER_MILLIS = 5_000;

  private static final long PAUSE_MILLIS = 500;

  private final PeerChannels channels;
  private final long clusterId;
  private final Runnable quorumConfirmed;
  private volatile boolean closed;

  QuorumProbe(PeerChannels channels, RaftStatus raft, Runnable quorumConfirmed) {
    this.channels = channels;
    this.clusterId = raft.clusterId();
    this.quorumConfirmed = quorumConfirmed;
    raft.cluster().voters().stream()
        .filter(voter -> voter.id().value() != raft.memberId())
        .flatMap(voter -> voter.attributes().clientUrls().stream())
        .filter(url -> url.startsWith("http"))
        .distinct()
        .forEach(url -> Thread.ofVirtual().name("quorum-probe").start(() -> keepAsking(url)));
  }

  /// Each question takes a new connection, and the addresses of a name take turns. Whoever has
  /// answered before may be a stranger.
  private void keepAsking(String url) {
    for (int question = 0; !closed; question++) {
      try {
        List<PeerAddress> addresses = PeerAddress.lookUp(URI.create(url)).join();
        if (serves(addresses.get(question % addresses.size())) && !closed) {
          quorumConfirmed.run();
        }
      } catch (CompletionException | StatusRuntimeException unanswered) {
        LOG.debug("{} does not confirm a quorum", url, unanswered);
      } catch (RuntimeException unusable) {
        // Neither a peer's URL nor an unreadable certificate may stop this member.
        LOG.warn("cannot ask {} whether it serves: {}", url, unusable.getMessage());
        return;
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(PAUSE_MILLIS));
    }
  }

  private boolean serves(PeerAddress address) {
    ManagedChannel channel = channels.open(address);
    try {
      return HealthGrpc.newBlockingStub(channel)
              .withDeadlineAfter(ANSWER_MILLIS, TimeUnit.MILLISECONDS)
              .check(HealthService.question(clusterId))
              .getStatus()
          == ServingStatus.SERVING;
    } finally {
      channel.shutdownNow();
    }
  }

  @Override
  public void close() {
    closed = true;
  }
}
