package io.kvorum.node.backup.catalog;

import java.time.Instant;
import java.util.List;

/// Who writes a backup, and what it knows of its past.
///
/// @param id tells a cluster from a clone of its volumes. Without one, a run may add to any
///   timeline that the store continues, but is rejected if one of its cluster has a writer.
/// @param site a place that has one cluster at a time; empty if it is unknown
/// @param witnesses names of things that end when a store's volumes are exchanged, such as its
///   processes. One that the last backup names too proves that the store continues it.
/// @param witnessedAt when they were seen. They do not vouch for a member that started later.
/// @param ancestors what its restores have reported, and the cluster IDs that it had before
/// @param superseded each [Timeline#end] that a person gives up for the timeline `supersededBy`
public record ArchiveWriter(
    String id,
    String site,
    List<String> witnesses,
    Instant witnessedAt,
    List<String> ancestors,
    List<String> superseded,
    String supersededBy) {

  public ArchiveWriter(String id) {
    this(id, "", List.of(), Instant.MAX, List.of(), List.of(), "");
  }
}
