package io.kvorum.node.server.cluster.peer;

import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.server.api.auth.TokenTable;
import io.kvorum.node.server.pipeline.LatestView;
import io.kvorum.node.server.status.RaftStatus;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/// Reads from the other members which tokens are in use, while authentication is enabled.
public final class TokenPoll {
  private final RaftStatus raft;
  private final LatestView views;
  private final PeerClient peers;
  private final TokenTable table;
  private final Map<MemberId, Long> cursors = new ConcurrentHashMap<>();

  public TokenPoll(RaftStatus raft, LatestView views, PeerNetwork network, TokenTable table) {
    this.raft = raft;
    this.views = views;
    this.peers = network.tokenClient;
    this.table = table;
  }

  public void readAll() {
    var members = raft.cluster().members().keySet();
    cursors.keySet().retainAll(members);
    for (MemberId member : members) {
      var _ = read(member);
    }
  }

  /// Blocks until another member has answered, or all have failed to. The leader is asked first and
  /// again, because the first call of a new JVM may time out.
  public void catchUp() {
    var leader = new MemberId(raft.leaderId());
    if (!leader.isNone()) {
      var _ =
          Stream.concat(Stream.of(leader), raft.cluster().members().keySet().stream())
              .anyMatch(member -> member.value() != raft.memberId() && read(member).join());
    }
  }

  /// Completes when this member has all that the other has published, or a call has failed.
  private CompletableFuture<Boolean> read(MemberId member) {
    if (member.value() == raft.memberId() || !views.accounts().enabled()) {
      return CompletableFuture.completedFuture(true);
    }
    long askedNanos = table.nanos();
    return peers
        .tokenUses(member, cursors.getOrDefault(member, 0L))
        .thenCompose(page -> {
          table.merge(page, askedNanos);
          cursors.put(member, page.getCursor());
          return page.getMore() ? read(member) : CompletableFuture.completedFuture(true);
        })
        .exceptionally(_ -> false);
  }
}
