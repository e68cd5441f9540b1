package io.kvorum.node.backup.catalog;

import java.util.List;

/// Who writes a backup, and what it knows of its past.
///
/// @param id tells a cluster from a clone of its volumes. Without one, a run may add to any
///   timeline that the store continues, but is rejected if one of its cluster has a writer.
/// @param site a place that has one cluster at a time; empty if it is unknown
/// @param ancestors what its restores have reported, and the cluster IDs that it had before
/// @param superseded each [Timeline#end] that a person gives up for the timeline `supersededBy`
public record ArchiveWriter(
    String id,
    String site,
    Purpose purpose,
    List<String> ancestors,
    List<String> superseded,
    String supersededBy) {

  /// What a person says that the cluster is for.
  public enum Purpose {
    /// The timeline stays what it is.
    UNSTATED,
    PRODUCTION,
    DRILL
  }

  public ArchiveWriter(String id) {
    this(id, "", Purpose.UNSTATED, List.of(), List.of(), "");
  }
}
