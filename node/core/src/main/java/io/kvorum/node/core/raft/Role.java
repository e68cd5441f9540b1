package io.kvorum.node.core.raft;

/// A member's role in its term, with the state that is valid only in that role.
///
/// - A follower that misses its leader becomes a pre-candidate.
/// - A pre-candidate that wins the pre-vote becomes a candidate in a new term.
/// - A candidate that wins the election becomes the leader.
/// - Any member becomes a follower when it sees a higher term, or the leader of its own term.
/// - A leader steps down when it loses its quorum, is removed, or its disk stalls.
sealed interface Role permits Follower, PreCandidate, Candidate, Leader {
  void tick();

  /// The leader of this term, or [MemberId#NONE].
  MemberId leader();

  /// The highest index that no other member is expected to request any more.
  default long releasableIndex() {
    return Long.MAX_VALUE;
  }

  /// Ends the role and drops its pending requests.
  void end();
}
