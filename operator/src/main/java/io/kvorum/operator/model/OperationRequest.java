package io.kvorum.operator.model;

import io.kvorum.crds.OperationType;
import io.kvorum.crds.Reason;
import io.kvorum.crds.RunPhase;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// An unfinished StoreOperation, as the planner sees it.
///
/// @param member the member that its spec names; empty if the operator chooses
/// @param startedAt when it began to wait at the front of the queue, and then when it began to run;
///   null while it is queued
/// @param confirmedClusterId the cluster ID that a recovery names; empty for the other types
/// @param clusterGeneration the spec that a rollout is for; 0 for the other types
@RecordBuilder
public record OperationRequest(
    String name,
    String uid,
    OperationType type,
    String member,
    Progress progress,
    @Nullable Instant startedAt,
    String confirmedClusterId,
    long clusterGeneration)
    implements OperationRequestBuilder.With {

  /// Invariant: a request only moves down this list, and the last two are final.
  public enum Phase {
    /// An older request comes first.
    QUEUED(RunPhase.PENDING),
    /// The request is first in the queue, but the cluster is not ready for it yet.
    WAITING(RunPhase.PENDING),
    RUNNING(RunPhase.RUNNING),
    SUCCEEDED(RunPhase.SUCCEEDED),
    FAILED(RunPhase.FAILED);

    private final RunPhase shown;

    Phase(RunPhase shown) {
      this.shown = shown;
    }

    public RunPhase shown() {
      return shown;
    }

    public boolean isFinal() {
      return this == SUCCEEDED || this == FAILED;
    }
  }

  /// The progress of a request. `member` and `memberId` are set when it starts running, and never
  /// change after that. A replacement that has lost its status is queued again, with its `member`.
  public record Progress(
      Phase phase,
      Reason reason,
      String message,
      String member,
      String memberId,
      List<String> warnings) {

    /// The progress of a request that has no status yet.
    public static final Progress NONE = new Progress(Phase.QUEUED, Reason.QUEUED, "", "", "");

    public Progress(Phase phase, Reason reason, String message, String member, String memberId) {
      this(phase, reason, message, member, memberId, List.of());
    }

    /// Whether the request begins to wait or to run with its next progress. Each has a time limit.
    public boolean isStartedBy(Progress next) {
      return next.phase != phase && (phase == Phase.QUEUED || next.phase == Phase.RUNNING);
    }

    /// A copy in another phase, for the same member.
    public Progress to(Phase next, Reason nextReason, String nextMessage) {
      return new Progress(next, nextReason, nextMessage, member, memberId, warnings);
    }
  }

  /// The request after this progress was saved.
  public OperationRequest at(Progress next, Instant now) {
    return withProgress(next).withStartedAt(progress.isStartedBy(next) ? now : startedAt);
  }

  public boolean runs() {
    return progress.phase() == Phase.RUNNING;
  }
}
