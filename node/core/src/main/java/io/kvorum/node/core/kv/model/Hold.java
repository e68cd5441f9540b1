package io.kvorum.node.core.kv.model;

/// Keeps the changes from a revision on readable for an archive, although they are compacted.
///
/// @param maxBytes the hold breaks when it keeps more than this
public record Hold(String archive, long firstRevision, long maxBytes) {
  /// The most holds that a cluster has. It decides how entries are applied, so it never changes.
  public static final int MAX_HOLDS = 16;
}
