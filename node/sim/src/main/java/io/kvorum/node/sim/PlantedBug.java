package io.kvorum.node.sim;

/// A deliberate bug in the simulated driver, to prove that the checks find it.
public enum PlantedBug {
  /// No bug.
  NONE,
  /// A write is reported as durable before its sync, so votes, accepted entries and
  /// acknowledgements are ahead of the disk.
  ACKNOWLEDGES_BEFORE_SYNC,
  /// Votes are not written.
  FORGETS_VOTE,
  /// Clients are told that a command is done when the leader has it in its log, committed or not.
  ACKNOWLEDGES_UNCOMMITTED,
  /// A crash keeps the newest applied index, but not all of the data.
  APPLIED_INDEX_AHEAD_OF_DATA,
  /// A leader answers reads from its own state without a ReadIndex round.
  READS_WITHOUT_ROUND,
  /// A leader answers a follower's read without a round, although the two are no quorum.
  FOLLOWER_READS_WITHOUT_QUORUM,
  /// Readers are answered as soon as the round is confirmed, before its index is applied.
  READS_BEFORE_APPLIED,
  /// The log is compacted up to the applied index instead of the flushed index.
  CUTS_LOG_AHEAD_OF_STATE,
  /// The log restarts after a snapshot whose content is not durable yet.
  LEAVES_SNAPSHOT_VOLATILE,
  /// An installed snapshot lacks the mark that says the log may not be restarted yet.
  INSTALLS_WITHOUT_MARK,
  /// Membership changes take effect on the leader only.
  FOLLOWERS_SKIP_MEMBERSHIP,
  /// A command is resent after a timeout, although it may have been applied.
  REPEATS_COMMANDS_OF_UNKNOWN_FATE,
  /// Lease checkpoints are not logged, so each new leader restarts the full TTL.
  LOSES_LEASE_CHECKPOINT,
  /// Members tell clients that their lease is renewed without asking the leader.
  RENEWS_LEASES_WITHOUT_LEADING,
  /// A watcher skips to the current revision when a snapshot replaces the state.
  WATCH_GAP_AT_RESTORE,

  /// Raft's own run performs work although the apply thread still has earlier work.
  OVERTAKES_APPLY_THREAD,

  /// Raft's own run answers the callers of a batch, and publishes its view later.
  ANSWERS_BEFORE_PUBLISHING,

  /// A commit that waited goes to all followers, also to those that lack the entries.
  TELLS_ALL_OF_HELD_COMMIT,

  /// A quorum probe succeeds at any peer that runs, with or without a quorum.
  PROBE_NEEDS_NO_QUORUM,

  /// A restore does not record which backup it has restored.
  RESTORES_WITHOUT_ORIGIN,

  /// Members compare where their logs began, but not how they went on.
  COMPARES_NO_EPOCHS,

  /// A client that is drained repeats its unanswered writes on the next member.
  REPEATS_WRITES_WHEN_SENT_AWAY,

  /// A member that finds its log damaged loses its keys. Only a run that loses its quorum with that
  /// member can show this.
  LOSES_KEYS_WITH_DAMAGED_LOG
}
