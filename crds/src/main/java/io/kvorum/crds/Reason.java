package io.kvorum.crds;

import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The reasons of all conditions and warnings, and of the Events about them.
public enum Reason implements ApiName {
  // The cluster as a whole.
  AS_EXPECTED,
  QUORUM_AVAILABLE,
  FORMING,
  PROGRESSING,
  HIBERNATED,
  PAUSED,
  NO_QUORUM,
  UNREACHABLE,
  ALARM_ACTIVE,
  POD_NOT_READY,
  AWAITING_MAINTENANCE_WINDOW,
  VOLUME_EXPANDING,
  LOW_SPACE,
  AWAITING_APPLICATIONS,
  RECOVERED,
  RESTORED,
  SHARED_NODE,
  QUORUM_IN_ONE_ZONE,

  // Somebody has to act.
  INVALID_SPEC,
  REQUEST_REJECTED,
  INVALID_CERTIFICATES,
  SHARED_AUTHORITY,
  VOLUMES_EXIST,
  NO_SPACE,
  CORRUPT,
  AUTHENTICATION_FAILED,
  FOREIGN_MEMBER,
  DATA_LOST,
  STATE_LOST,
  RESTORE_FAILED,

  RECOVERY_BLOCKED,
  NO_PROGRESS,
  RECONCILE_ERROR,
  OUTDATED_CRD,

  // One member.
  STARTING,
  NOT_RESPONDING,
  RESTARTING,
  NO_LEADER,
  MEMBER_DEGRADED,
  POD_MISSING,
  NODE_CORDONED,
  NODE_LOST,
  TERMINATING,
  UNSCHEDULABLE,
  CANNOT_START,
  OUT_OF_MEMORY,
  DISK_FAILED,
  VOLUME_DELETED,
  VOLUME_LOST,
  SUSPENDED,

  // Warnings.
  CLUSTER_ID_MISMATCH,

  RESTORED_WITH_WARNING,
  AUDIT_LOG_ENDS,
  UNDECLARED_AUTH,
  UNDECLARED_USERS,
  UNARCHIVED_REVISIONS,
  THROTTLED,
  MEMORY_LOWERED,

  // Warnings of values in a spec that usually are a mistake.
  EVEN_REPLICAS,
  SMALL_QUOTA,
  SMALL_VOLUME,
  LOW_MEMORY,
  SHORT_TIMEOUT,
  SHORT_WINDOW,
  SHORT_RETENTION,
  UNPROTECTED,
  UNUSUAL_PERMISSIONS,
  UNUSUAL_SCHEDULE,
  IGNORED_FIELD,

  // A standby.
  CATCHING_UP,
  SOURCE_UNAVAILABLE,
  SOURCE_CHANGED,
  TARGET_REJECTED,
  AGENT_UNAVAILABLE,
  DRAINING,
  SPLIT_BRAIN,
  STANDBY,

  // StoreOperations.
  QUEUED,
  RUNNING,
  SUCCEEDED,
  TIMED_OUT,
  CANCELLED,
  SUPERSEDED,
  SOURCE_NOT_LOST,
  PREFLIGHT_WARNING,
  ROLLED_BACK,
  CLUSTER_NOT_FOUND,
  MEMBER_NOT_FOUND,
  MEMBER_UNHEALTHY,

  // StoreUsers, and spec.auth.
  INVALID_SECRET,
  INVALID_TENANT,
  INVALID_USER,

  // Backups and schedules.
  BACKED_UP,
  HASH_MATCH,
  FIRST_BACKUP,
  INVALID_SCHEDULE,
  DATA_RETAINED,
  DISABLED,
  FORKED,
  GAP,

  // Jobs.
  JOB_CANNOT_START,
  JOB_FAILED,
  POD_LOST,

  // What `ctl` reports from within a Job.
  ACCESS_DENIED,
  DESTINATION_FULL,
  DESTINATION_UNAVAILABLE,
  DESTINATION_IN_USE,
  DAMAGED,
  NO_BACKUP,
  AMBIGUOUS_CLUSTER,
  OUT_OF_RANGE,
  HASH_MISMATCH,
  STORE_UNAVAILABLE,
  DISK_FULL,
  DATA_DIR_NOT_EMPTY,
  INVALID_ARGUMENT;

  private static final Map<String, Reason> BY_TEXT =
      Stream.of(values()).collect(Collectors.toUnmodifiableMap(Reason::text, reason -> reason));

  /// Empty for a reason that only `ctl` or another version knows.
  public static Optional<Reason> of(String text) {
    return Optional.ofNullable(BY_TEXT.get(text));
  }
}
