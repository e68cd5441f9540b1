package io.kvorum.operator.objects;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Node;
import io.kvorum.operator.model.Naming;
import java.util.List;
import java.util.Optional;

/// Cached reads of a cluster's Kubernetes objects and of Nodes.
public interface ObjectCache {
  /// The objects with the cluster's label. StoreMembers and StoreOperations go by `clusterRef`.
  <T extends HasMetadata> List<T> list(Class<T> type, Naming cluster);

  /// An object with a cluster's label, or a StoreState.
  <T extends HasMetadata> Optional<T> get(Class<T> type, String namespace, String name);

  /// All Nodes; empty without permission to read them.
  List<Node> nodes();

  /// False if Pods cannot be validated with a dry run.
  default boolean mayCreatePods(String namespace) {
    return true;
  }
}
