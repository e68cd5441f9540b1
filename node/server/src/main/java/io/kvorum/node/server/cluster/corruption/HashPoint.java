package io.kvorum.node.server.cluster.corruption;

/// Where in its history a state is hashed. The index decides, so that a member whose revision is
/// ahead or behind differs. A member that no longer knows its revision there hashes the asker's.
///
/// @param index a log index, or 0 if none is known
/// @param revision the asker's revision at that index, or 0 if any recent one will do
public record HashPoint(long index, long revision) {
  static final HashPoint RECENT = new HashPoint(0, 0);
}
