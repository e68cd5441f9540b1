package io.kvorum.node.core.replica;

import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.Raft;
import io.kvorum.node.core.raft.TransferOutcome;
import java.util.ArrayDeque;
import java.util.Iterator;

/// Pending MoveLeader requests. Each is answered when its target becomes the leader, or at its
/// deadline.
final class LeadershipTransfers {

  private final Raft raft;
  private final Answers answers;
  private final ArrayDeque<Move> moves = new ArrayDeque<>();

  private record Move(MemberId target, Caller caller, long deadline) {}

  LeadershipTransfers(Raft raft, Answers answers) {
    this.raft = raft;
    this.answers = answers;
  }

  void start(Request.MoveLeadership move, long deadline) {
    switch (raft.transferLeadership(move.target())) {
      case TransferOutcome.Started _, TransferOutcome.InProgress _ ->
          moves.add(new Move(move.target(), move.caller(), deadline));
      case TransferOutcome.AlreadyLeader _ ->
          answers.answer(move.caller(), new Answer.LeadershipMoved());
      case TransferOutcome.NotLeader _ -> answers.answer(move.caller(), new Answer.NotLeader());
      case TransferOutcome.NotVoter _ -> answers.answer(move.caller(), new Answer.BadTransferee());
    }
  }

  void leaderIs(MemberId leader) {
    Iterator<Move> waiting = moves.iterator();
    while (waiting.hasNext()) {
      Move move = waiting.next();
      if (move.target().equals(leader)) {
        waiting.remove();
        answers.answer(move.caller(), new Answer.LeadershipMoved());
      }
    }
  }

  void expire(long tick) {
    while (!moves.isEmpty() && moves.getFirst().deadline() <= tick) {
      answers.answer(moves.removeFirst().caller(), new Answer.TransferTimedOut());
    }
  }

  void stop() {
    moves.forEach(move -> answers.answer(move.caller(), new Answer.Stopped()));
    moves.clear();
  }
}
