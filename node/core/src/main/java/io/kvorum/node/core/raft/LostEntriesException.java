package io.kvorum.node.core.raft;

/// This member's log lacks entries that it has acknowledged to the leader. Recovery cannot detect
/// that when the last record is damaged, because it looks like a torn write.
///
/// The member must stop: its vote could elect a leader that lacks acknowledged entries.
public final class LostEntriesException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  LostEntriesException(long acknowledged, long last) {
    super(
        "this member acknowledged entries up to %d, but its log ends at %d: durable entries are lost"
            .formatted(acknowledged, last));
  }
}
