package io.kvorum.plugin;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Pod;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// What is left to do of a rollback to etcd.
///
/// @param directory gets the restored data on each of etcd's claims
/// @param copy null if the data is restored, and the StoreCluster was told to stop
/// @param start null if etcd was started already
record RollbackPlan(String directory, int replicas, @Nullable Copy copy, @Nullable Start start) {
  /// The part that starts etcd, in this order. Each of its steps can be repeated.
  ///
  /// @param begin notes that etcd may have newer data than the StoreCluster from now on
  /// @param replace put the restored data in the place of the old data, and unblock it
  /// @param scaleUp fails if the StatefulSet was edited since the plan
  record Start(Patch begin, List<Pod> replace, Patch scaleUp, Patch finish) {}

  /// The part that moves the data and the clients. Each list has one Pod for each claim.
  ///
  /// @param handOver redirects the Services, and then stops the StoreCluster
  record Copy(List<Pod> rehearsal, List<Pod> restore, long quotaBytes, List<Patch> handOver) {}

  /// A JSON patch. It fails if the object has changed in a way that the check has not seen.
  record Patch(HasMetadata object, List<Map<String, Object>> edits) {
    static Map<String, Object> set(String path, Object value) {
      return Map.of("op", "add", "path", path, "value", value);
    }

    static Map<String, Object> require(String path, Object value) {
      return Map.of("op", "test", "path", path, "value", value);
    }

    static Map<String, Object> requireSameSpec(HasMetadata object) {
      return require("/metadata/generation", object.getMetadata().getGeneration());
    }
  }
}
