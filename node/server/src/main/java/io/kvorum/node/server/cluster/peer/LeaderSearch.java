package io.kvorum.node.server.cluster.peer;

import io.kvorum.node.core.raft.MemberId;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// Finds a leader that this member can call although it does not hear it, as when its own peer port
/// is blocked. Its clients can then keep their leases. It runs on the Raft loop.
public final class LeaderSearch {
  private final Function<MemberId, CompletableFuture<?>> confirm;
  private final Runnable quorumConfirmed;
  private final Runnable onLost;
  private final Set<MemberId> asked = new HashSet<>();
  private volatile MemberId found = MemberId.NONE;

  /// @param confirm succeeds if a member leads
  /// @param quorumConfirmed runs at each success, which shows that the others serve
  public LeaderSearch(
      Function<MemberId, CompletableFuture<?>> confirm, Runnable quorumConfirmed, Runnable onLost) {
    this.confirm = confirm;
    this.quorumConfirmed = quorumConfirmed;
    this.onLost = onLost;
  }

  /// Asks the leader that was found again, or else all these members.
  public void ask(Collection<MemberId> peers) {
    for (MemberId peer : found.isNone() ? peers : Set.of(found)) {
      if (asked.add(peer)) {
        var _ = confirm.apply(peer).whenComplete((_, failure) -> answered(peer, failure == null));
      }
    }
  }

  private void answered(MemberId peer, boolean leads) {
    if (asked.remove(peer) && leads) {
      found = peer;
      quorumConfirmed.run();
    } else if (!leads && found.equals(peer)) {
      found = MemberId.NONE;
      onLost.run();
    }
  }

  /// Forgets the leader, and the questions that are open.
  public void end() {
    asked.clear();
    found = MemberId.NONE;
  }

  /// Any thread may call it.
  public MemberId found() {
    return found;
  }
}
