package io.kvorum.operator.model;

/// `spec.bootstrap`, as the planner needs it.
///
/// @param settings the hash of all that its Job is made from
/// @param id the hash of the place and the point alone
public record BootstrapSource(String settings, String id, Kind kind, long bumpRevision) {

  /// What it asks for.
  public enum Kind {
    /// The newest backup in a destination.
    NEWEST,
    /// The data that `at`, `file`, `backupRef` or `clusterID` names.
    POINT,
    IMPORT
  }
}
