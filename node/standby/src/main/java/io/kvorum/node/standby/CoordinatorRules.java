package io.kvorum.node.standby;

import io.kvorum.node.proto.standby.CutOverRequest;
import io.kvorum.node.proto.standby.StandbyRecord;
import io.kvorum.node.proto.standby.StandbyRecord.Phase;
import io.kvorum.node.proto.standby.StandbyRecord.Problem;
import io.kvorum.node.proto.standby.StandbyState;
import io.kvorum.node.proto.standby.UpdateStandbyRequest;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/// What the coordinator of a cut-over does next: the operator's planner, or `ctl migrate cut-over`.
///
/// The coordinator opens the standby, because it also redirects the clients. If it is lost before,
/// the agents roll back.
public final class CoordinatorRules {
  /// A follower changes the record every second, and another agent takes over well within this
  /// time.
  public static final Duration MAX_SILENCE = Duration.ofSeconds(60);

  private CoordinatorRules() {}

  /// The record, and how old it is by the coordinator's own clock, in milliseconds.
  ///
  /// @param changedAt when it first saw this version
  /// @param changedAfter this version was written after this time; null if it has seen no other
  /// @param phaseAfter the phase has begun after this time; null if it has seen no other phase
  public record Seen(
      StandbyState state,
      long at,
      long changedAt,
      @Nullable Long changedAfter,
      @Nullable Long phaseAfter) {
    /// Adds a state that was asked for at the time `at`. `before` is null for the first.
    public static Seen of(@Nullable Seen before, StandbyState state, long at) {
      if (before == null || before.state.getClusterId() != state.getClusterId()) {
        return new Seen(state, at, at, null, null);
      }
      boolean isSameVersion = before.state.getVersion() == state.getVersion();
      boolean isSamePhase = before.state.getRecord().getPhase() == state.getRecord().getPhase();
      return new Seen(
          state,
          at,
          isSameVersion ? before.changedAt : at,
          isSameVersion ? before.changedAfter : Long.valueOf(before.at),
          isSamePhase ? before.phaseAfter : Long.valueOf(before.at));
    }

    private boolean isRecent(@Nullable Long time) {
      return time != null && at - time <= Phases.MARGIN.toMillis();
    }

    /// Whether no agent has reported for [#MAX_SILENCE].
    public boolean isSilent() {
      return at - changedAt > MAX_SILENCE.toMillis();
    }
  }

  /// Why a request has failed.
  public enum Failure {
    NOT_A_STANDBY,
    SUPERSEDED,
    /// The record has a problem. Nothing was done.
    NOT_FOLLOWING,
    ROLLED_BACK,
    /// The source answers, or nobody could ask it.
    SOURCE_NOT_LOST
  }

  /// The coordinator's next step. Each has a message for people.
  public sealed interface Next {
    String message();

    /// Replace the record, by [CoordinatorRules#update].
    record Write(StandbyRecord record, String message) implements Next {}

    record Wait(String message) implements Next {}

    /// The cluster takes writes.
    record Succeeded(String message) implements Next {}

    /// The request has left no fence.
    record Failed(Failure failure, String message) implements Next {}
  }

  /// Returns the call that replaces the record of `state`, and no later one.
  public static UpdateStandbyRequest update(StandbyState state, StandbyRecord record) {
    return UpdateStandbyRequest.newBuilder()
        .setClusterId(state.getClusterId())
        .setVersion(state.getVersion())
        .setRecord(record)
        .build();
  }

  /// Returns the next step of a request.
  public static Next next(Seen seen, CutOverRequest request) {
    StandbyRecord record = seen.state().getRecord();
    if (!record.getRequest().getId().equals(request.getId())) {
      return begin(seen, request);
    }
    return switch (record.getPhase()) {
      case PREPARING, UNRECOGNIZED ->
          await(
              seen,
              "comparing keys, leases and users"
                  + progress(record)
                  + "; the source still takes writes");
      case PREPARED -> await(seen, "waiting for a second agent; the source still takes writes");
      case FENCED -> await(seen, "the source is fenced; copying the last changes");
      case PROBING -> await(seen, "asking the source");
      case COPIED, SOURCE_LOST -> open(seen, request);
      case UNFENCING ->
          request.getWithoutFence()
              ? new Next.Failed(Failure.SOURCE_NOT_LOST, record.getResult())
              : new Next.Wait(
                  "lifting the fence, because %s; if no agent can reach the source, run etcdctl alarm disarm there"
                      .formatted(record.getResult()));
      case FOLLOWING ->
          request.getWithoutFence()
              ? new Next.Failed(Failure.SOURCE_NOT_LOST, record.getResult())
              : new Next.Failed(
                  Failure.ROLLED_BACK,
                  "the source takes writes, and the standby does not: " + record.getResult());
      case DRAINING, OPEN -> new Next.Succeeded("the cluster takes writes; " + record.getResult());
    };
  }

  /// An ending for a message about the comparison of all keys.
  public static String progress(StandbyRecord record) {
    return record.getComparedPercent() == 0 ? "" : ": " + record.getComparedPercent() + "%";
  }

  /// Returns the next step of a request that is no longer wanted.
  public static Next cancel(Seen seen, CutOverRequest request, String why) {
    StandbyRecord record = seen.state().getRecord();
    if (!record.getRequest().getId().equals(request.getId())) {
      return new Next.Failed(Failure.ROLLED_BACK, why);
    }
    return Phases.rollBack(record, "").equals(record) ? next(seen, request) : rollBack(seen, why);
  }

  private static Next begin(Seen seen, CutOverRequest request) {
    StandbyRecord record = seen.state().getRecord();
    StandbyRecord.Builder next = record.toBuilder().setRequest(request);
    Phase phase = record.getPhase();
    if (phase == Phase.DRAINING && request.getWithoutFence()) {
      if (!request.getWithoutProbe()
          && (record.getProblem() != Problem.SOURCE_UNAVAILABLE || seen.isSilent())) {
        return new Next.Failed(Failure.SOURCE_NOT_LOST, "the source may still renew leases");
      }
      // The agent that has missed the source may be gone, and the source back.
      return request.getWithoutProbe() || seen.isRecent(seen.changedAfter())
          ? new Next.Write(sourceStopped(next.build()), "the source is shut down")
          : new Next.Wait("waiting for an agent to ask the source");
    }
    if (Phases.takesWrites(record)) {
      return new Next.Failed(Failure.NOT_A_STANDBY, "the cluster takes writes already");
    }
    if (phase != Phase.FOLLOWING && !(phase == Phase.UNFENCING && request.getWithoutFence())) {
      return new Next.Failed(Failure.SUPERSEDED, "another cut-over is under way");
    }
    next.clearResult().clearFencedUnixMillis();
    if (request.getWithoutFence()) {
      next.setFence(phase == Phase.UNFENCING ? record.getFence() : 0);
      return new Next.Write(
          next.setPhase(request.getWithoutProbe() ? Phase.SOURCE_LOST : Phase.PROBING).build(),
          "the promotion begins");
    }
    return record.getProblem() == Problem.NONE || record.getProblem() == Problem.VERIFYING
        ? new Next.Write(next.setPhase(Phase.PREPARING).build(), "the cut-over begins")
        : new Next.Failed(Failure.NOT_FOLLOWING, record.getMessage());
  }

  private static Next await(Seen seen, String message) {
    return seen.isSilent()
        ? rollBack(seen, "no agent has reported for %d s".formatted(MAX_SILENCE.toSeconds()))
        : new Next.Wait(message);
  }

  private static Next rollBack(Seen seen, String why) {
    return new Next.Write(Phases.rollBack(seen.state().getRecord(), why), why);
  }

  /// An old report proves nothing: the agents may be gone, and the source at work again.
  private static Next open(Seen seen, CutOverRequest request) {
    if (!seen.isRecent(seen.phaseAfter())) {
      return rollBack(seen, "its coordinator was interrupted");
    }
    StandbyRecord record = seen.state().getRecord();
    long revision = seen.state().getRevision();
    long complete = record.getCompleteUnixMillis();
    String until =
        complete == 0 ? "" : ", with all writes before " + Instant.ofEpochMilli(complete);
    String result =
        request.getWithoutFence()
            ? "it has the source's data up to revision %d%s; any later writes are lost"
                .formatted(revision, record.getProblem() == Problem.DIVERGED ? "" : until)
            : "it has all writes up to the source's last revision " + revision;
    return new Next.Write(
        record.toBuilder()
            .setPhase(request.getWithoutFence() ? Phase.OPEN : Phase.DRAINING)
            .clearProblem()
            .clearMessage()
            .setResult(result)
            .build(),
        "the standby opens");
  }

  /// Ends DRAINING, once no member of the source runs. The copied leases get their full TTL.
  public static StandbyRecord sourceStopped(StandbyRecord record) {
    return record.toBuilder().setPhase(Phase.OPEN).clearProblem().clearMessage().build();
  }
}
