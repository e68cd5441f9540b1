package io.kvorum.operator.cluster;

import io.kvorum.crds.BackupDestination;
import io.kvorum.crds.Defaults;
import io.kvorum.crds.StorageSpec.ExistingVolumes;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// What the manifests in Git say about a cluster's data.
///
/// @param prefix where the schedule saves
/// @param source the prefix that `bootstrap.restore` reads; empty if that field is missing
/// @param timeline its `clusterID`, or empty
/// @param revision its `at.revision`, or 0
record ClusterFile(
    String prefix, String source, String timeline, long revision, ExistingVolumes volumes) {

  /// The manual's file, which is right on the first day and after a disaster.
  static final ClusterFile PRODUCTION =
      new ClusterFile("orders", "orders", "", 0, ExistingVolumes.ADOPT);

  private static final Map<String, BackupDestination> DESTINATIONS = new ConcurrentHashMap<>();

  static BackupDestination destination(String prefix) {
    return DESTINATIONS.computeIfAbsent(
        prefix,
        _ ->
            Defaults.apply(
                Map.of("s3", Map.of("bucket", "safe", "prefix", prefix)), BackupDestination.class));
  }

  /// The chart takes both prefixes from one value.
  ClusterFile withPrefix(String other) {
    return new ClusterFile(other, other, timeline, revision, volumes);
  }

  ClusterFile withSource(String other) {
    return new ClusterFile(prefix, other, timeline, revision, volumes);
  }

  ClusterFile withTimeline(String name) {
    return new ClusterFile(prefix, source, name, revision, volumes);
  }

  ClusterFile withRevision(long point) {
    return new ClusterFile(prefix, source, timeline, point, volumes);
  }

  ClusterFile withVolumes(ExistingVolumes policy) {
    return new ClusterFile(prefix, source, timeline, revision, policy);
  }

  boolean mayStartEmpty() {
    return timeline.isEmpty() && revision == 0;
  }

  /// The value of `spec.bootstrap.restore`, or empty. The operator only hashes a timeline and a
  /// revision, so all files have the same, and can share their settings.
  String restore() {
    return source.isEmpty()
        ? ""
        : "{destination: {s3: {bucket: safe, prefix: %s}}, ifEmpty: %s%s%s}"
            .formatted(
                source,
                revision == 0 ? "StartEmpty" : "Fail",
                timeline.isEmpty() ? "" : ", clusterID: a-1",
                revision == 0 ? "" : ", at: {revision: 2}");
  }
}
