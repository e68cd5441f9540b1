package io.kvorum.operator.cluster;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/// Remembers each applied object and its resulting version. If the version differs later, someone
/// has changed the object, and it is applied again.
public final class AppliedObjects {

  private record Version(HasMetadata wanted, String uid, Object content) {}

  private final Map<String, Version> versions = new ConcurrentHashMap<>();

  /// Records the version that the API server returned when the object was applied.
  public void remember(HasMetadata wanted, HasMetadata answer) {
    versions.put(key(wanted), version(wanted, answer));
  }

  boolean isCurrent(HasMetadata there, HasMetadata wanted) {
    return Objects.equals(versions.get(key(wanted)), version(wanted, there));
  }

  private static Version version(HasMetadata wanted, HasMetadata there) {
    ObjectMeta metadata = there.getMetadata();
    // A PodDisruptionBudget's status changes with every Pod, so use its generation instead.
    return new Version(
        wanted,
        metadata.getUid(),
        there instanceof PodDisruptionBudget && metadata.getGeneration() != null
            ? List.of(metadata.getGeneration(), metadata.getLabels(), metadata.getOwnerReferences())
            : metadata.getResourceVersion());
  }

  private static String key(HasMetadata object) {
    return String.join(
        "/", object.getMetadata().getNamespace(), object.getKind(), object.getMetadata().getName());
  }
}
