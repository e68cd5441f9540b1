package io.kvorum.operator.kubernetes;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import java.util.Objects;

/// Adds and removes the operator's finalizers.
public final class Finalizers {
  private Finalizers() {}

  /// Returns the object as it is afterwards. One that is being deleted gets no new finalizer.
  ///
  /// @throws KubernetesClientException if the object has changed since it was `seen`. The next pass
  ///   decides again, because the name may belong to another object by then.
  public static <T extends HasMetadata> T set(
      KubernetesClient client, T seen, String finalizer, boolean wanted) {
    if (seen.hasFinalizer(finalizer) == wanted || (wanted && seen.isMarkedForDeletion())) {
      return seen;
    }
    T changed =
        client
            .resource(seen)
            .edit(copy -> {
              if (wanted) {
                copy.addFinalizer(finalizer);
              } else {
                copy.removeFinalizer(finalizer);
              }
              return copy;
            });
    return Objects.requireNonNullElse(changed, seen);
  }
}
