package io.kvorum.node.core.raft;

/// Runs a pre-vote: checks that it could win an election before it increases the term.
final class PreCandidate implements Role {
  private final Raft raft;
  private final VoteTally ballot;
  private final int timeout;
  private int elapsed;

  PreCandidate(Raft raft) {
    this.raft = raft;
    this.ballot = new VoteTally(raft.membership());
    this.timeout = raft.randomElectionTimeout();
  }

  void begin() {
    Message request =
        new Message.PreVoteRequest(raft.term() + 1, raft.log.last(), raft.log.committedPosition());
    raft.sendToOtherVoters(request);
    count(raft.config.self(), true);
  }

  void on(MemberId from, Message.PreVoteReply reply) {
    if (!reply.granted() || reply.term() == raft.term() + 1) {
      count(from, reply.granted());
    }
  }

  private void count(MemberId voter, boolean grants) {
    switch (ballot.count(voter, grants)) {
      case WON -> won();
      case LOST -> raft.becomeFollower(raft.term(), MemberId.NONE);
      case OPEN -> {}
    }
  }

  /// The replies may have revealed a committed membership change, which must be applied first.
  private void won() {
    if (raft.canCampaign()) {
      raft.becomeCandidate(false);
    } else {
      raft.becomeFollower(raft.term(), MemberId.NONE);
    }
  }

  @Override
  public void tick() {
    elapsed++;
    if (elapsed >= timeout) {
      raft.tryCampaign();
    }
  }

  @Override
  public MemberId leader() {
    return MemberId.NONE;
  }

  @Override
  public void end() {}
}
