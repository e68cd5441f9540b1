package io.kvorum.node.core.replica;

import io.kvorum.node.core.raft.MembershipChange;
import java.util.List;

/// The apply stage's report to the [Replica] about entries that changed the membership or the
/// feature level.
///
/// @param index everything up to here is applied
/// @param changes the membership changes in these entries that took effect, in order
/// @param cluster the members afterwards
/// @param featureLevel the feature level in force afterwards
public record AppliedReport(
    long index, List<MembershipChange> changes, Cluster cluster, int featureLevel) {
  public AppliedReport {
    changes = List.copyOf(changes);
  }
}
