package io.kvorum.operator.plan;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/// An unfinished StoreOperation, as the planner sees it.
///
/// @param member the member that its spec names; empty if the operator chooses
/// @param startedAt when it reached the front of the queue; null before that
/// @param confirmedClusterId the cluster ID that a recovery names; empty for the other types
public record OperationRequest(
    String name,
    String uid,
    Type type,
    String member,
    Progress progress,
    @Nullable Instant startedAt,
    String confirmedClusterId) {

  /// The requested action.
  public enum Type {
    MOVE_LEADER("MoveLeader"),
    REPLACE_MEMBER("ReplaceMember"),
    RECOVER_QUORUM("RecoverQuorum");

    private final String text;

    Type(String text) {
      this.text = text;
    }

    public String text() {
      return text;
    }
  }

  /// Invariant: a request only moves down this list, and the last two are final.
  public enum Phase {
    /// An older request comes first.
    QUEUED("Pending"),
    /// The request is first in the queue, but the cluster is not ready for it yet.
    WAITING("Pending"),
    RUNNING("Running"),
    SUCCEEDED("Succeeded"),
    FAILED("Failed");

    private final String text;

    Phase(String text) {
      this.text = text;
    }

    public String text() {
      return text;
    }

    public boolean isFinal() {
      return this == SUCCEEDED || this == FAILED;
    }
  }

  /// The progress of a request. `member` and `memberId` are set when it starts running, and never
  /// change after that.
  public record Progress(
      Phase phase, String reason, String message, String member, String memberId) {

    /// The progress of a request that has no status yet.
    public static final Progress NONE = new Progress(Phase.QUEUED, "", "", "", "");

    /// A copy in another phase, for the same member.
    public Progress to(Phase next, String nextReason, String nextMessage) {
      return new Progress(next, nextReason, nextMessage, member, memberId);
    }
  }

  /// The request after this progress was saved.
  public OperationRequest at(Progress next, Instant now) {
    boolean starts = startedAt == null && next.phase() != Phase.QUEUED;
    return new OperationRequest(
        name, uid, type, member, next, starts ? now : startedAt, confirmedClusterId);
  }

  boolean runs() {
    return progress.phase() == Phase.RUNNING;
  }
}
