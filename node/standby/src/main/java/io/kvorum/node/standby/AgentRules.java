package io.kvorum.node.standby;

import io.kvorum.node.proto.standby.SourceStatus;
import io.kvorum.node.proto.standby.StandbyRecord;
import io.kvorum.node.proto.standby.StandbyRecord.Phase;
import io.kvorum.node.proto.standby.StandbyRecord.Problem;
import io.kvorum.node.standby.AgentState.Action;
import io.kvorum.node.standby.AgentState.Copy;
import io.kvorum.node.standby.AgentState.Finding;
import io.kvorum.node.standby.AgentState.Streak;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/// Decides what an agent does, from what it knows and the time. Times are in milliseconds.
///
/// All agents are equal. One is the follower, which copies and raises the fence. Another is the
/// witness: it allows the fence, so that two nodes know of it. Each rolls back after `maxPause` by
/// its own clock. No clock matters for safety, see [Phases].
final class AgentRules {
  static final long HEARTBEAT = 1_000;

  /// Longer than a call that connects, during which the follower is silent.
  private static final long TAKEOVER = 12_000;

  /// A failure is reported, and a silent source is lost, after this long and this many attempts.
  private static final long PERSISTENT = 10_000;

  private static final int ATTEMPTS = 3;

  /// A failure is forgotten once its action has not been due for this long.
  static final long FORGET = 120_000;

  /// Nobody expects a fence long after the request. The comparison of the keys does not count.
  private static final long CATCH_UP = 600_000;

  private static final long WITNESS_WAIT = 30_000;
  private static final long TIMEOUT = 5_000;
  private static final long FENCED_TIMEOUT = 2_000;
  private static final long FAST = 20;
  private static final long RETRY = 250;
  private static final long LEASES_EVERY = 5_000;
  private static final long MAINTENANCE_EVERY = 30_000;
  private static final long COMPARE_EVERY = 600_000;

  private AgentRules() {}

  static boolean isDue(Action action, AgentState s, long now) {
    long since = s.since(action, now);
    boolean isUrgent = s.phase() == Phase.PREPARED || Phases.mayBeFenced(s.record());
    // A login costs the source a bcrypt.
    if (since < RETRY * Math.min(s.failureCount(action), isUrgent ? 1 : 12)) {
      return false;
    }
    return switch (action) {
      case READ -> !s.isCurrent || since >= (isUrgent ? FAST : RETRY);
      // A call to a stopped source may outlast DRAINING, so a split brain is reported first.
      case CONNECT ->
          s.source == null
              && since >= RETRY
              && !(s.isCurrent
                  && s.hasSplitBrain()
                  && s.record().getProblem() != Problem.SOURCE_UNFENCED);
      case POLL -> s.source != null && now - s.polledAt >= (isUrgent ? RETRY : HEARTBEAT);
      case LIFT -> fenceToLift(s, now).isPresent();
      case WRITE -> s.isCurrent && mustWrite(s, now);
      case RAISE ->
          s.isCurrent
              && s.phase() == Phase.FENCED
              && s.copy != null
              && s.raised != s.record().getFence()
              && reasonToRollBack(s, now).isEmpty();
      case WATCH ->
          s.source != null
              && s.phase() != Phase.OPEN
              && ((s.copy == null || isOver(s))
                  ? since >= (hasLastRevision(s.record()) ? FAST : RETRY)
                  : s.isCurrent && !s.isWatching && !resigns(s, now));
      case CHECK_SOURCE -> s.source != null && s.phase() == Phase.DRAINING && since >= LEASES_EVERY;
      case RELEASE ->
          s.isCurrent && s.isFollower() && s.phase() == Phase.DRAINING && since >= HEARTBEAT;
      case COMPARE, APPEND, LEASES, ACCOUNTS, COMPACT ->
          s.copy != null
              && s.isCurrent
              && s.isWatching
              && !isOver(s)
              && isCopyDue(action, s, s.copy, since);
    };
  }

  /// Whether nothing more may be copied.
  static boolean isOver(AgentState s) {
    return s.finalProblem != null
        || Phases.isFinal(s.record().getProblem())
        || Phases.takesWrites(s.record());
  }

  private static boolean isCopyDue(Action action, AgentState s, Copy copy, long since) {
    boolean isQuiet = isQuiet(s);
    boolean isSettled =
        copy.isVerified
            && (s.phase() != Phase.FENCED || copy.lastRevision == s.standby.getRevision());
    return switch (action) {
      case COMPARE ->
          copy.hasKeys ? s.phase() == Phase.FOLLOWING && since >= COMPARE_EVERY : since >= FAST / 2;
      case APPEND -> copy.mayAppend && (copy.hasBacklog || since >= FAST);
      case LEASES -> isSettled && (!copy.hasLeases || (isQuiet && since >= LEASES_EVERY));
      // Both stage their parts in the same place.
      case ACCOUNTS ->
          isSettled
              && !copy.isStaging
              && (copy.hasAccounts ? isQuiet && since >= MAINTENANCE_EVERY : since >= FAST);
      // The first comparison of a large store outlasts many compactions, and the quota must not
      // fill.
      case COMPACT ->
          (isSettled || (copy.mayAppend && s.record().getCompleteUnixMillis() == 0))
              && isQuiet
              && since >= MAINTENANCE_EVERY;
      case READ, CONNECT, POLL, LIFT, WRITE, RAISE, WATCH, CHECK_SOURCE, RELEASE -> false;
    };
  }

  /// A call that keeps failing gets more time: slow is not dead.
  static long timeout(Action action, AgentState s) {
    int doublings = s.failureCount(action) / ATTEMPTS;
    boolean isProbe = action == Action.CONNECT || action == Action.READ;
    return (Phases.mayBeFenced(s.record()) ? FENCED_TIMEOUT : TIMEOUT)
        << Math.min(doublings, isProbe ? 1 : 3);
  }

  /// One timeout must not cost the watch: the source may have compacted what is in its spool. A
  /// connection that has broken fails again.
  static boolean keepsConnection(AgentState s, StoreFailure failure) {
    return s.phase() == Phase.FOLLOWING
        && s.source != null
        && failure.kind() == StoreFailure.Kind.UNAVAILABLE
        && s.failures.values().stream().noneMatch(old -> old.last().side() == failure.side());
  }

  /// A fence under which the standby can never open. An old record is enough to show that.
  static Optional<Long> fenceToLift(AgentState s, long now) {
    if (s.source == null) {
      return Optional.empty();
    }
    long fence = s.record().getFence();
    // Only the agent that has raised a fence reports COPIED, so it needs no standby to give up.
    boolean givesUp =
        s.phase() == Phase.FENCED && s.raised == fence && s.offered != fence && isLate(s, now);
    if ((givesUp || s.phase() == Phase.UNFENCING) && s.lifted != fence) {
      return Optional.of(fence);
    }
    return s.source.getAlarmsList().stream()
        .filter(s.record().getAbandonedFencesList()::contains)
        .findFirst();
  }

  /// Once true, it stays so for this fence.
  private static boolean isLate(AgentState s, long now) {
    return s.isStopping || now - s.fenceAt >= s.record().getRequest().getMaxPauseMillis();
  }

  /// Whether the agent has nothing more to do.
  static boolean isDone(AgentState s) {
    boolean leavesFence =
        Phases.mayBeFenced(s.record()) && (s.isCurrent || s.lifted != s.record().getFence());
    return s.phase() == Phase.OPEN
        || (s.isStopping && !leavesFence && !(s.isFollower() && s.isCurrent));
  }

  private static boolean mustWrite(AgentState s, long now) {
    StandbyRecord next = nextRecord(s, now);
    // A heartbeat would make the witness and the coordinator lose their compare-and-set.
    boolean othersWrite =
        Set.of(Phase.PREPARED, Phase.COPIED, Phase.SOURCE_LOST).contains(s.phase());
    return next.getPhase() != s.phase()
        || next.getFollower() != s.record().getFollower()
        || next.getProblem() != s.record().getProblem()
        || (s.isFollower()
            && ((s.source != null && s.copy == null)
                || now - s.versionAt >= (othersWrite ? TIMEOUT : HEARTBEAT)));
  }

  /// The record as this agent would have it. It makes at most one transition.
  static StandbyRecord nextRecord(AgentState s, long now) {
    Optional<String> failure = reasonToRollBack(s, now);
    StandbyRecord.Builder next =
        failure.isPresent()
            ? Phases.rollBack(s.record(), failure.get()).toBuilder()
            : advance(s, now);
    if (s.isStopping || resigns(s, now) || next.getPhase() == Phase.OPEN) {
      return (s.isFollower() ? next.clearFollower() : next).build();
    }
    boolean follows = s.isFollower() || takesOver(s, now);
    if ((follows || s.finalProblem != null || s.hasSplitBrain())
        && !Phases.isFinal(next.getProblem())) {
      Finding finding = finding(s, now);
      next.setProblem(finding.problem()).setMessage(finding.message());
    }
    if (follows) {
      next.setFollower(s.id).setFollowerNode(s.node);
      next.setComparedPercent(s.copy == null ? 0 : s.copy.comparedPercent);
    }
    if (s.source != null && s.copy != null && s.copy.isVerified && !isOver(s)) {
      next.setSource(s.source);
      if (s.copy.completeUnixMillis != 0) {
        next.setCompleteUnixMillis(s.copy.completeUnixMillis);
      }
    } else if (s.source != null && (isQuiet(s) || Phases.isFinal(next.getProblem()))) {
      // A promotion counts from here. The source may have bumped its own revision.
      next.getSourceBuilder()
          .setRevision(Math.max(next.getSource().getRevision(), s.source.getRevision()));
    }
    return next.build();
  }

  /// An agent that lacks changes gives the others time to take over.
  private static boolean resigns(AgentState s, long now) {
    return isQuiet(s) && now - s.resignedAt < TAKEOVER;
  }

  private static boolean isQuiet(AgentState s) {
    return s.phase() == Phase.FOLLOWING || s.phase() == Phase.PREPARING;
  }

  /// Two agents that both fail must not take turns: neither would get far enough to succeed.
  private static boolean takesOver(AgentState s, long now) {
    return s.record().getFollower() == 0
        || now - s.versionAt >= TAKEOVER
        || (s.record().getProblem() == Problem.SOURCE_UNAVAILABLE
            && hasFreshSource(s, now)
            && s.failures.values().stream().noneMatch(streak -> isPersistent(streak, now)));
  }

  private static boolean hasFreshSource(AgentState s, long now) {
    return s.source != null && now - s.polledAt <= 2 * HEARTBEAT;
  }

  private static StandbyRecord.Builder advance(AgentState s, long now) {
    StandbyRecord.Builder next = s.record().toBuilder();
    Copy copy = s.copy;
    boolean isEqual = copy != null && copy.hasKeys && copy.hasLeases && copy.hasAccounts;
    return switch (s.phase()) {
      case PREPARING ->
          copy != null && isEqual && copy.isClose ? next.setPhase(Phase.PREPARED) : next;
      case PREPARED -> isWitness(s, now) ? next.setPhase(Phase.FENCED).setFence(newFence(s)) : next;
      case FENCED ->
          copy != null && isEqual && copy.lastRevision == s.standby.getRevision()
              ? next.setPhase(Phase.COPIED)
                  .setFencedUnixMillis(s.raisedUnixMillis)
                  .setAuthFingerprint(copy.authFingerprint)
              : next;
      case UNFENCING -> s.lifted == next.getFence() ? next.setPhase(Phase.FOLLOWING) : next;
      case PROBING ->
          isPersistent(s.failures.get(Action.CONNECT), now)
              ? next.setPhase(Phase.SOURCE_LOST)
              : next;
      case DRAINING ->
          s.isDrained && finding(s, now).problem() != Problem.SOURCE_UNFENCED
              ? next.setPhase(Phase.OPEN).clearProblem().clearMessage()
              : next;
      case FOLLOWING, COPIED, SOURCE_LOST, OPEN, UNRECOGNIZED -> next;
    };
  }

  /// The ID is random, and each version allows one fence.
  private static long newFence(AgentState s) {
    return Phases.fence(new SplittableRandom(s.id + s.standby.getVersion()).nextLong());
  }

  private static boolean isWitness(AgentState s, long now) {
    return hasFreshSource(s, now)
        && switch (s.record().getRequest().getWitness()) {
          case OTHER_NODE, UNRECOGNIZED -> !s.node.equals(s.record().getFollowerNode());
          case OTHER_PROCESS -> !s.isFollower();
          case NONE -> s.isFollower();
        };
  }

  private static Optional<String> reasonToRollBack(AgentState s, long now) {
    return switch (s.phase()) {
      case PREPARING ->
          obstacle(s, now)
              .or(() ->
                  when(
                      s.copy != null && s.copy.hasKeys && s.since(Action.COMPARE, now) >= CATCH_UP,
                      "the standby has not caught up with the source's changes, leases and users in ten minutes"));
      case PREPARED ->
          when(
                  now - s.phaseAt >= WITNESS_WAIT,
                  "no second agent, on another node, reaches the source")
              .or(() -> interruption(s, now));
      case FENCED, COPIED ->
          interruption(s, now)
              .or(() ->
                  when(
                      isLate(s, now),
                      "the source's writes were stopped for more than %d ms%s"
                          .formatted(
                              s.record().getRequest().getMaxPauseMillis(),
                              s.record().getSource().getVersion().startsWith("3.4.")
                                  ? "; with users, etcd 3.4 needs a pause as long as a snapshot"
                                  : "")));
      case PROBING, SOURCE_LOST ->
          when(
              !s.record().getRequest().getWithoutProbe() && sourceAnswers(s),
              "the source answers, so both sides would take writes; use a fence, or shut the source down");
      case FOLLOWING, UNFENCING, DRAINING, OPEN, UNRECOGNIZED -> Optional.empty();
    };
  }

  /// Any answer counts: a source that rejects the agent, or has lost its data, may take writes.
  private static boolean sourceAnswers(AgentState s) {
    Streak streak = s.failures.get(Action.CONNECT);
    return s.polledAt > s.phaseAt
        || (streak != null && problem(streak.last()) != Problem.SOURCE_UNAVAILABLE);
  }

  /// What was prepared holds for one follower, on one connection.
  private static Optional<String> interruption(AgentState s, long now) {
    Copy copy = s.copy;
    boolean fenceFails =
        copy != null
            && copy.lastRevision != 0
            && s.source != null
            && (s.source.getRevision() != copy.lastRevision
                || !s.source.getAlarmsList().contains(s.raised));
    return when(s.isStopping, "an agent was stopped")
        .or(() -> Optional.ofNullable(s.failures.get(Action.RAISE)).map(each -> each.last().text()))
        .or(() -> when(!s.isFollower() && takesOver(s, now), "the follower was lost"))
        .or(() ->
            when(
                s.isFollower() && (copy == null || !copy.hasKeys),
                "the follower lost its connection to the source"))
        .or(() ->
            when(
                fenceFails || (s.phase() == Phase.COPIED && s.splitBrain != null),
                "somebody has lifted the fence"))
        .or(() ->
            when(
                copy != null && copy.hasSuspectAccounts,
                "the source's users, roles or passwords have changed, and behind the fence any user can do that; check them before you try again"))
        .or(() -> obstacle(s, now));
  }

  private static Optional<String> obstacle(AgentState s, long now) {
    StandbyRecord record = s.record();
    Finding finding =
        s.isFollower() || s.finalProblem != null
            ? finding(s, now)
            : new Finding(record.getProblem(), record.getMessage());
    // Before 3.6, etcd forgets the fence when another alarm ends.
    boolean hasOtherAlarm =
        s.source != null
            && s.polledAt >= s.phaseAt
            && s.source.getAlarmsList().stream()
                .anyMatch(
                    id -> id != record.getFence() && !record.getAbandonedFencesList().contains(id));
    return when(
            finding.problem() != Problem.NONE && finding.problem() != Problem.VERIFYING,
            finding.message())
        .or(() -> v2Obstacle(s))
        .or(() ->
            when(
                hasOtherAlarm,
                "the source has another alarm, perhaps of another cut-over; see etcdctl alarm list"));
  }

  /// It is no problem of the record, because all else is still copied.
  private static Optional<String> v2Obstacle(AgentState s) {
    return s.copy == null || Phases.takesWrites(s.record())
        ? Optional.empty()
        : s.copy.v2Obstacle.map(why -> "the source: " + why);
  }

  /// Whether the source's revision in the record is the one at its fence.
  static boolean hasLastRevision(StandbyRecord record) {
    return record.getPhase() == Phase.COPIED || record.getPhase() == Phase.DRAINING;
  }

  /// The source must have been asked after the record was read.
  static boolean isUnfenced(StandbyRecord record, SourceStatus source) {
    return hasLastRevision(record)
        && (!source.getAlarmsList().contains(record.getFence())
            || source.getRevision() > record.getSource().getRevision());
  }

  private static Finding finding(AgentState s, long now) {
    // A source that has stopped still has the writes that this cluster lacks.
    if (s.record().getProblem() == Problem.SOURCE_UNFENCED) {
      return new Finding(Problem.SOURCE_UNFENCED, s.record().getMessage());
    }
    if (s.hasSplitBrain()) {
      return new Finding(Problem.SOURCE_UNFENCED, "split brain: " + s.splitBrain);
    }
    boolean isOpen = Phases.takesWrites(s.record());
    if (s.finalProblem != null && !isOpen) {
      return s.finalProblem;
    }
    for (Map.Entry<Action, Streak> failure : s.failures.entrySet()) {
      StoreFailure last = failure.getValue().last();
      if (isPersistent(failure.getValue(), now) && problem(last) != Problem.NONE) {
        return new Finding(problem(last), last.text());
      }
    }
    // An idle source sends nothing that the standby could reject.
    if (s.standby.getHasAlarm() && !isOpen) {
      return new Finding(
          Problem.TARGET_REJECTED,
          "the standby has an alarm, so it could take no writes; see ctl alarm list");
    }
    if (s.source == null && s.record().getProblem() != Problem.NONE) {
      return new Finding(s.record().getProblem(), s.record().getMessage());
    }
    return isOpen || (s.copy != null && s.copy.isVerified)
        ? new Finding(Problem.NONE, v2Obstacle(s).orElse(""))
        : new Finding(Problem.VERIFYING, "connecting to the source, and comparing all keys");
  }

  private static boolean isPersistent(@Nullable Streak streak, long now) {
    return streak != null && streak.count() >= ATTEMPTS && now - streak.since() >= PERSISTENT;
  }

  private static Problem problem(StoreFailure failure) {
    boolean ofSource = failure.side() == StoreFailure.Side.SOURCE;
    return switch (failure.kind()) {
      case UNAVAILABLE, STOPPED, COMPACTED, CONFLICT ->
          ofSource ? Problem.SOURCE_UNAVAILABLE : Problem.NONE;
      case REJECTED, TOO_LARGE -> ofSource ? Problem.SOURCE_REJECTED : Problem.TARGET_REJECTED;
      case WRONG_CLUSTER -> Problem.WRONG_SOURCE;
    };
  }

  /// A source that has lost its fence may also have lost a lease that is still held.
  static boolean hasLostFence(AgentState s) {
    return s.source != null && !s.source.getAlarmsList().contains(s.record().getFence());
  }

  /// Whether a pinned lease has run out at a source that no agent can ask. Silence proves nothing.
  /// The follower first reports the failure, so that an agent that reaches the source takes over.
  static boolean hasOutlivedSource(AgentState s, long ttlSeconds) {
    Streak streak = s.failures.get(Action.CONNECT);
    long askedAt = s.endedAt.getOrDefault(Action.CONNECT, AgentState.NEVER);
    return streak != null
        && s.record().getProblem() == Problem.SOURCE_UNAVAILABLE
        && streak.last().kind() == StoreFailure.Kind.STOPPED
        && isPersistent(streak, askedAt - TAKEOVER)
        && (askedAt - streak.since()) / 1_000 > ttlSeconds;
  }

  private static Optional<String> when(boolean condition, String text) {
    return condition ? Optional.of(text) : Optional.empty();
  }
}
