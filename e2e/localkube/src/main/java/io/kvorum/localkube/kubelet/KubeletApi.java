package io.kvorum.localkube.kubelet;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/// The API operations that the kubelet needs. Returned objects are shared: copy one before changing
/// it.
public interface KubeletApi {

  /// All objects of a resource (`pods`, `nodes`, ...), in all namespaces.
  List<ObjectNode> list(String resource);

  /// One object; the namespace is "" for cluster-scoped objects.
  Optional<ObjectNode> get(String resource, String namespace, String name);

  /// Creates an object unless it exists.
  void create(String resource, ObjectNode object);

  /// Atomically applies `change` to a copy of the object, including its status and metadata. Writes
  /// nothing if the result is equal. Returns empty if the object is gone.
  Optional<ObjectNode> update(
      String resource, String namespace, String name, UnaryOperator<ObjectNode> change);

  /// Removes the object at once if it still has this uid: the last step of its deletion.
  void remove(String resource, String namespace, String name, String uid);

  /// Records an event about an object.
  ///
  /// @param type `Normal` or `Warning`
  void event(ObjectNode about, String type, String reason, String message);

  /// A kubeconfig that authenticates as this service account.
  Path credentials(String namespace, String serviceAccount);

  /// Calls `changed` soon after each change to one of these resources, never concurrently.
  AutoCloseable watch(List<String> resources, Runnable changed);
}
