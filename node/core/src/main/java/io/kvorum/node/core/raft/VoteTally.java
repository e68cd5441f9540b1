package io.kvorum.node.core.raft;

import java.util.ArrayList;
import java.util.List;

/// The votes that a candidate has received. Each voter counts once; learners do not count.
final class VoteTally {
  /// The state of an election.
  enum Result {
    OPEN,
    WON,
    LOST
  }

  private final Membership membership;
  private final List<MemberId> granted = new ArrayList<>();
  private final List<MemberId> rejected = new ArrayList<>();

  VoteTally(Membership membership) {
    this.membership = membership;
  }

  Result count(MemberId voter, boolean grants) {
    if (membership.isVoter(voter) && !granted.contains(voter) && !rejected.contains(voter)) {
      (grants ? granted : rejected).add(voter);
    }
    return result();
  }

  private Result result() {
    if (granted.size() >= membership.quorum()) {
      return Result.WON;
    }
    int canStillGrant = membership.voters().size() - rejected.size();
    return canStillGrant < membership.quorum() ? Result.LOST : Result.OPEN;
  }
}
