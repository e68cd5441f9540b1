package io.kvorum.node.server.cluster.peer;

import io.kvorum.node.transport.tls.PeerTls;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/// Asks running members to describe the cluster. A joining member checks its configuration against
/// the answer before it writes anything.
public interface ClusterProbe {
  /// Asks all addresses of all URLs side by side, until a wanted answer comes or the deadline
  /// passes. Blocks.
  ///
  /// @param isWanted whether an answer comes from the member that is meant. Addresses are reused,
  ///   so anybody may answer. Another answer is returned only if there is no wanted one.
  Answer ask(
      List<URI> peerUrls, Optional<PeerTls> tls, long deadlineMillis, Predicate<Answer> isWanted);

  /// The result of a probe.
  sealed interface Answer {
    /// A running member has described its cluster.
    record Known(URI from, DescribedCluster view) implements Answer {}

    /// This member has no data and is about to bootstrap this cluster.
    record Bootstrapping(long clusterId, long memberId) implements Answer {}

    /// No member answered. That proves nothing unless the connections were refused.
    ///
    /// @param attempts the failed attempts, for the log
    /// @param nobodyListens whether every URL refused the connection
    /// @param timedOut whether a call reached its deadline, so that more time may help
    record Silent(List<String> attempts, boolean nobodyListens, boolean timedOut)
        implements Answer {
      public Silent {
        attempts = List.copyOf(attempts);
      }
    }
  }
}
