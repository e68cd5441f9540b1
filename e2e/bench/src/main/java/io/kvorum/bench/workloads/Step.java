package io.kvorum.bench.workloads;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/// A phase of a workload. Each is measured by itself.
enum Step {
  /// Puts every key, on the leases if there are any.
  PUT,
  OVERWRITE,
  /// Overwrites in transactions that compare, put and read each key.
  UPDATE,
  /// Deletes key by key.
  DELETE,
  DELETE_PREFIX,
  COMPACT,
  DEFRAGMENT,
  GRANT,
  REVOKE,
  /// Ends every workload: revokes, deletes, compacts and defragments everything.
  CLEAN,
  GET,
  GET_MISSING,
  /// Reads keys as they were after the last `put`.
  GET_PAST,
  FIRST,
  LAST,
  /// Reads the key that was created first, as a lock does.
  OLDEST,
  COUNT,
  LIST,
  LIST_KEYS,
  LIST_PAST,
  LIST_BY_VALUE,
  /// Lists the keys that have changed since the last `put`.
  LIST_CHANGED,
  PAGES,
  /// Asks for a lease's time to live and its keys.
  TIME_TO_LIVE,
  RENEW,
  /// Each watcher watches all keys. Later steps wait for their events.
  WATCH,
  /// Each watcher watches one key.
  WATCH_KEYS,
  /// Like `watch`, from the start of the history.
  REPLAY,
  REPLAY_KEYS,
  /// Later steps go through the slow link.
  LINK;

  static Set<Step> reads() {
    return EnumSet.range(GET, PAGES);
  }

  /// Whether etcd commits some of it after the last answer. It commits deletions of rows at once.
  boolean leavesCommit() {
    return EnumSet.of(PUT, OVERWRITE, UPDATE, DELETE, DELETE_PREFIX, GRANT).contains(this);
  }

  /// The dimensions that matter only to some steps.
  List<Dimension> dimensions() {
    return switch (this) {
      case PUT, DELETE, DELETE_PREFIX, COMPACT, DEFRAGMENT, REVOKE, CLEAN -> List.of();
      case OVERWRITE, UPDATE, RENEW -> List.of(Dimension.ROUNDS);
      case GRANT -> List.of(Dimension.LEASES);
      case GET,
          GET_MISSING,
          GET_PAST,
          FIRST,
          LAST,
          OLDEST,
          COUNT,
          LIST,
          LIST_KEYS,
          LIST_PAST,
          LIST_BY_VALUE,
          LIST_CHANGED ->
          List.of(Dimension.READS, Dimension.SERIALIZABLE);
      case PAGES -> List.of(Dimension.READS, Dimension.LIMIT);
      case TIME_TO_LIVE -> List.of(Dimension.READS);
      case WATCH, WATCH_KEYS, REPLAY, REPLAY_KEYS -> List.of(Dimension.WATCHERS);
      case LINK -> List.of(Dimension.MBITS, Dimension.DELAY);
    };
  }
}
