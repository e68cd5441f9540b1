package io.kvorum.operator.observe;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.kvorum.crds.StoreMember;
import io.kvorum.crds.StoreOperation;
import java.util.List;
import java.util.Optional;

/// Cached reads of a cluster's Kubernetes objects and of Nodes.
public interface ObjectCache {

  List<StoreMember> records(String namespace, String cluster);

  List<StoreOperation> operations(String namespace, String cluster);

  List<Pod> pods(String namespace, String cluster);

  List<PersistentVolumeClaim> volumes(String namespace, String cluster);

  Optional<Service> service(String namespace, String name);

  Optional<ConfigMap> configMap(String namespace, String name);

  Optional<PodDisruptionBudget> disruptionBudget(String namespace, String name);

  /// False without permission to read Nodes. A Node that `node` does not find is then unknown, not
  /// deleted.
  default boolean knowsNodes() {
    return true;
  }

  Optional<Node> node(String name);
}
