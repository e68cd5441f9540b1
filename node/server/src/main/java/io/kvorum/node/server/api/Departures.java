package io.kvorum.node.server.api;

import io.kvorum.node.core.raft.MemberId;

/// Lets a member finish its calls before it is removed. Afterwards it cannot: the others no longer
/// take its proposals, and no longer tell it what became of earlier ones.
public interface Departures {
  /// Has the member drain its clients, then runs `removal` on any thread. It also runs it if the
  /// member does not answer in time, and at once if the removal is going to be rejected.
  void before(MemberId member, Runnable removal);
}
