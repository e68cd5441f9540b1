package io.kvorum.node.server.api.lease;

import io.grpc.Context;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Command.LeaseCheckpoint.Remaining;
import io.kvorum.node.core.lease.LeaseClock;
import io.kvorum.node.core.lease.Lessor;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.core.replica.Request;
import io.kvorum.node.net.background.Timers;
import io.kvorum.node.server.api.CallFailedException;
import io.kvorum.node.server.api.lease.LeaderCalls.TimeToLive;
import io.kvorum.node.server.pipeline.PendingCall;
import io.kvorum.node.server.pipeline.Proposer;
import io.kvorum.node.server.pipeline.RaftStage;
import io.kvorum.node.server.status.MemberCounters;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.node.transport.rpc.ApiError;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Serves lease renewals and time-to-live queries: locally on the leader, through the leader
/// elsewhere.
///
/// When the lessor is not sure that it still leads, a quorum confirms it before the client gets a
/// response.
public final class LeaseRequests {
  /// The delay between attempts to reach a leader.
  private static final long RETRY_MILLIS = 50;

  private final Machine machine;
  private final long memberId;
  private final Proposer proposer;
  private final MemberCounters counters;
  private final Lessor lessor;
  private final RaftStage raftStage;
  private final LeaderCalls leaderCalls;
  private final LongSupplier leaderId;
  private final RenewalBatches batches;
  private final long timeoutMillis;
  private volatile boolean isRenewing = true;

  public LeaseRequests(
      Machine machine,
      long memberId,
      Proposer proposer,
      MemberCounters counters,
      Lessor lessor,
      RaftStage raftStage,
      LeaderCalls leaderCalls,
      LongSupplier leaderId,
      long timeoutMillis) {
    this.machine = machine;
    this.memberId = memberId;
    this.proposer = proposer;
    this.counters = counters;
    this.lessor = lessor;
    this.raftStage = raftStage;
    this.leaderCalls = leaderCalls;
    this.leaderId = leaderId;
    this.batches = new RenewalBatches(leaderCalls, leaderId, raftStage.loop());
    this.timeoutMillis = timeoutMillis;
  }

  /// While this is off, the renewals of this member's clients fail with a retryable error.
  public void setRenewing(boolean renewing) {
    isRenewing = renewing;
  }

  /// Renews a lease for a client of this member. Returns the new TTL in seconds, or 0 if the lease
  /// does not exist.
  CompletableFuture<Long> renew(long id, Context caller) {
    // The source does not learn of it, and would give the client's lock to another.
    if (lessor.isPaused()) {
      return CompletableFuture.failedFuture(new CallFailedException(ApiError.STANDBY));
    }
    if (!isRenewing) {
      return CompletableFuture.failedFuture(new CallFailedException(ApiError.TIMED_OUT));
    }
    return onLeader(() -> renewAsLeader(id), _ -> batches.renew(id), caller);
  }

  CompletableFuture<TimeToLive> timeToLive(long id, Context caller) {
    return onLeader(
        () -> timeToLiveAsLeader(id), leader -> leaderCalls.timeToLive(leader, id), caller);
  }

  /// Runs a call on the leader. The leader may be changing, so it retries until the deadline, or
  /// until the caller leaves.
  private <T> CompletableFuture<T> onLeader(
      Supplier<CompletableFuture<T>> here,
      LongFunction<CompletableFuture<T>> there,
      Context caller) {
    var result = new CompletableFuture<T>();
    long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
    attempt(here, there, () -> caller.isCancelled() || System.nanoTime() - deadline >= 0, result);
    return result;
  }

  private <T> void attempt(
      Supplier<CompletableFuture<T>> here,
      LongFunction<CompletableFuture<T>> there,
      BooleanSupplier isOver,
      CompletableFuture<T> result) {
    long leader = leaderId.getAsLong();
    CompletableFuture<T> attempt;
    if (leader == memberId) {
      attempt = here.get();
    } else if (leader != 0) {
      attempt = there.apply(leader);
    } else {
      attempt = CompletableFuture.failedFuture(new CallFailedException(ApiError.NO_LEADER));
    }
    var _ =
        attempt.whenComplete((value, failure) -> {
          if (failure == null) {
            result.complete(value);
          } else if (isOver.getAsBoolean()) {
            boolean leaderless = leaderId.getAsLong() == 0;
            result.completeExceptionally(
                new CallFailedException(leaderless ? ApiError.NO_LEADER : ApiError.TIMED_OUT));
          } else if (isPermanent(CallFailedException.errorOf(failure))) {
            result.completeExceptionally(failure);
          } else {
            Timers.after(
                raftStage.loop(),
                RETRY_MILLIS,
                TimeUnit.MILLISECONDS,
                () -> attempt(here, there, isOver, result));
          }
        });
  }

  /// Whether another attempt would end the same way.
  private static boolean isPermanent(ApiError error) {
    return switch (error) {
      case STOPPED, NOT_PRIMARY_LESSOR, TOO_MANY_REQUESTS -> true;
      default -> false;
    };
  }

  /// Serves [LeaderCalls#renewBatch].
  public CompletableFuture<List<Long>> renewBatchAsLeader(List<Long> ids) {
    if (!lessor.isLeading()) {
      return notLeader();
    }
    CompletableFuture<Boolean> sure =
        lessor.isSure(raftStage.nanosSinceTick())
            ? CompletableFuture.completedFuture(true)
            : confirmed();
    return sure.thenApply(_ ->
        ids.stream().limit(RenewalBatches.MAX_RENEWALS).map(this::renewWithoutWaiting).toList());
  }

  private long renewWithoutWaiting(long id) {
    if (lessor.renewConfirmed(id, machine.nanos()) instanceof Lessor.Renewed.Running running
        && !running.isCheckpointed()) {
      counters.leasesRenewed.increment();
      return running.ttlSeconds();
    }
    return 0;
  }

  /// Renews a lease on this member as the leader.
  public CompletableFuture<Long> renewAsLeader(long id) {
    return settle(id, lessor.renew(id, machine.nanos(), raftStage.nanosSinceTick()));
  }

  private CompletableFuture<Long> settle(long id, Lessor.Renewed renewed) {
    return switch (renewed) {
      case Lessor.Renewed.Running(long ttlSeconds, boolean isCheckpointed, long term) -> {
        counters.leasesRenewed.increment();
        yield isCheckpointed
            ? resetCheckpoint(id, term).thenApply(_ -> ttlSeconds)
            : CompletableFuture.completedFuture(ttlSeconds);
      }
      case Lessor.Renewed.Expiring(LeaseClock clock) -> {
        var gone = new CompletableFuture<Long>();
        clock.whenRevoked(() -> gone.complete(0L));
        yield gone.orTimeout(timeoutMillis, TimeUnit.MILLISECONDS);
      }
      case Lessor.Renewed.Unknown _ -> CompletableFuture.completedFuture(0L);
      case Lessor.Renewed.NotLeading _ -> notLeader();
      case Lessor.Renewed.Unsure _ ->
          confirmed().thenCompose(_ -> settle(id, lessor.renewConfirmed(id, machine.nanos())));
    };
  }

  /// Resets the lease's checkpoint in the log to the full TTL. A failure is retryable. The proposal
  /// is valid only in this term, because a later leader may already be counting down.
  private CompletableFuture<Boolean> resetCheckpoint(long id, long term) {
    var done = new CompletableFuture<Boolean>();
    var call =
        new PendingCall() {
          @Override
          protected void answered(Answer answer) {
            if (answer instanceof Answer.Applied) {
              done.complete(true);
            } else {
              done.completeExceptionally(new CallFailedException(ApiError.NOT_LEADER));
            }
          }
        };
    // Propose on the loop, so that this follows a checkpoint that a tick is about to propose.
    raftStage
        .loop()
        .execute(() ->
            proposer.propose(
                new Command.LeaseCheckpoint(List.of(new Remaining(id, 0))), term, call));
    return done;
  }

  public CompletableFuture<TimeToLive> timeToLiveAsLeader(long id) {
    if (!lessor.isLeading()) {
      return notLeader();
    }
    return lessor.left(id, machine.nanos()).isEmpty()
        ? confirmed().thenApply(_ -> left(id))
        : CompletableFuture.completedFuture(left(id));
  }

  private TimeToLive left(long id) {
    return lessor
        .left(id, machine.nanos())
        .map(left -> new TimeToLive(left.leftSeconds(), left.grantedSeconds()))
        .orElse(TimeToLive.NONE);
  }

  private static <T> CompletableFuture<T> notLeader() {
    return CompletableFuture.failedFuture(new CallFailedException(ApiError.NOT_LEADER));
  }

  /// Completes when a quorum has confirmed that this member leads, and its state is fresh.
  private CompletableFuture<Boolean> confirmed() {
    var confirmed = new CompletableFuture<Boolean>();
    raftStage.submit(
        new Request.ReadIndex(
            new PendingCall() {
              @Override
              protected void answered(Answer answer) {
                if (answer instanceof Answer.ReadReady) {
                  confirmed.complete(true);
                } else {
                  confirmed.completeExceptionally(
                      new CallFailedException(ApiError.NOT_PRIMARY_LESSOR));
                }
              }
            }));
    return confirmed.thenCompose(
        _ -> lessor.isLeading() ? CompletableFuture.completedFuture(true) : notLeader());
  }
}
