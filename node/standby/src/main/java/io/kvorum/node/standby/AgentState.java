package io.kvorum.node.standby;

import io.kvorum.node.proto.standby.SourceStatus;
import io.kvorum.node.proto.standby.StandbyRecord;
import io.kvorum.node.proto.standby.StandbyRecord.Phase;
import io.kvorum.node.proto.standby.StandbyRecord.Problem;
import io.kvorum.node.proto.standby.StandbyState;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// What one agent knows. It keeps nothing over a restart. Times are those of [Stores#now].
final class AgentState {
  /// Earlier than any time, and safe to subtract.
  static final long NEVER = Long.MIN_VALUE / 2;

  /// What an agent can do. It goes round in this order, and does what is due.
  enum Action {
    READ,
    CONNECT,
    POLL,
    LIFT,
    WRITE,
    RAISE,
    WATCH,
    COMPARE,
    APPEND,
    LEASES,
    ACCOUNTS,
    COMPACT,
    CHECK_SOURCE,
    RELEASE
  }

  /// The consecutive failures of one action, all of one kind.
  record Streak(StoreFailure last, int count, long since) {}

  /// A problem that the record should have.
  record Finding(Problem problem, String message) {}

  final long id;
  final String node;

  /// When each action last ended.
  final Map<Action, Long> endedAt = new EnumMap<>(Action.class);

  final Map<Action, Streak> failures = new EnumMap<>(Action.class);
  boolean isStopping;

  /// The standby at the last answer. It is not current after a failure or a conflict.
  StandbyState standby = StandbyState.getDefaultInstance();

  boolean isCurrent;

  /// When it first saw this version, this phase and this fence.
  long versionAt;

  long phaseAt;
  long fenceAt;

  /// The source at the last poll; null while there is no connection.
  @Nullable SourceStatus source;

  long polledAt = NEVER;
  boolean isWatching;

  /// When it last lacked the changes after the standby's revision, and that revision.
  long resignedAt = NEVER;

  long resignedRevision;

  /// A final problem that it has found.
  @Nullable Finding finalProblem;

  /// Null unless it has written itself into the record as the follower, since it has connected.
  /// That write raises the version, so no earlier request can take effect any more.
  @Nullable Copy copy;

  /// The last fences that it has tried to raise, has tried to report as COPIED, and has lifted.
  long raised;

  long offered;
  long lifted;
  long raisedUnixMillis;

  /// Whether the standby is open, and no lease is pinned any more.
  boolean isDrained;

  /// What it has seen pass the record's fence. The source may stop before it is reported.
  @Nullable String splitBrain;

  /// What the follower knows of the copy, on one connection.
  static final class Copy {
    /// It has compared enough to append, and then all keys.
    boolean mayAppend;

    boolean isVerified;

    /// Each is reset when a cut-over begins, and the last two again by its fence.
    boolean hasKeys;

    boolean hasLeases;
    boolean hasAccounts;
    int comparedPercent;
    boolean isStaging;
    boolean hasBacklog;

    /// Whether the users have changed while any of them could do that. They are not copied then.
    boolean hasSuspectAccounts;

    /// See [Stores.Source#v2Obstacle], as of the end of the last comparison of all keys.
    Optional<String> v2Obstacle = Optional.empty();

    /// Whether it has reached the last polled revision within a second.
    boolean isClose;

    long completeUnixMillis;
    long authFingerprint;

    /// The source's last revision, once this connection has fenced it; 0 until then.
    long lastRevision;
  }

  AgentState(long id, String node) {
    this.id = id;
    this.node = node;
  }

  StandbyRecord record() {
    return standby.getRecord();
  }

  Phase phase() {
    return record().getPhase();
  }

  /// A fence that has failed does no harm unless the standby opens under it.
  boolean hasSplitBrain() {
    return splitBrain != null && phase() == Phase.DRAINING;
  }

  boolean isFollower() {
    return record().getFollower() == id;
  }

  long since(Action action, long now) {
    return now - endedAt.getOrDefault(action, NEVER);
  }

  int failureCount(Action action) {
    Streak streak = failures.get(action);
    return streak == null ? 0 : streak.count();
  }
}
