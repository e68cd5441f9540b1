package io.kvorum.operator.objects;

import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.Pod;
import io.kvorum.crds.MetadataSpec;
import java.util.Optional;
import java.util.TreeMap;

/// The annotation that keeps Karpenter from removing the node of a member that could not be
/// replaced, because the others are no quorum. Karpenter spares no node for a local volume.
final class DoNotDisrupt {
  static final String KEY = "karpenter.sh/do-not-disrupt";

  /// In `inheritedMetadata`, this value declines the annotation.
  private static final String DECLINED = "false";

  private DoNotDisrupt() {}

  /// The value that the Pod inherits, if it needs the protection.
  static Optional<String> valueFor(ClusterSettings settings, Pod pod) {
    String value =
        MetadataSpec.NONE
            .and(settings.spec().inheritedMetadata())
            .allAnnotations()
            .getOrDefault(KEY, "true");
    return !value.equals(DECLINED)
            && isIndispensable(settings, pod.getMetadata())
            && !hasItFromTemplate(settings, pod.getMetadata())
        ? Optional.of(value)
        : Optional.empty();
  }

  /// Leaves out a declined annotation, because an admission policy may forbid the key.
  static MetadataSpec withoutDeclined(MetadataSpec inherited) {
    var annotations = new TreeMap<>(inherited.allAnnotations());
    return annotations.remove(KEY, DECLINED)
        ? new MetadataSpec(inherited.labels(), annotations)
        : inherited;
  }

  /// A hibernation changes nothing, because the members still run for their last backup.
  private static boolean isIndispensable(ClusterSettings settings, ObjectMeta pod) {
    int replicas = settings.spec().replicas();
    return pod.getLabels().containsKey(Labels.MEMBER)
        && (replicas == 0 ? "true".equals(pod.getAnnotations().get(KEY)) : replicas <= 2);
  }

  /// The template's value comes only with a restart, which may wait for a maintenance window.
  private static boolean hasItFromTemplate(ClusterSettings settings, ObjectMeta pod) {
    MetadataSpec template = MetadataSpec.NONE.and(settings.podTemplate().metadata());
    return template.allAnnotations().containsKey(KEY)
        && Labels.inherit(pod, MetadataSpec.NONE).getAnnotations().containsKey(KEY);
  }
}
