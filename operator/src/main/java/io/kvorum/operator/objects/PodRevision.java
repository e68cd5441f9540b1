package io.kvorum.operator.objects;

import io.fabric8.kubernetes.api.model.Pod;
import io.kvorum.operator.model.Scheme;
import java.util.Map;
import java.util.Objects;

/// Decides whether a Pod is up to date, by the hashes in its annotations.
public final class PodRevision {

  private PodRevision() {}

  /// The Pod's effective template hash. It equals the current hash as long as the spec fields that
  /// affect Pods are unchanged, even if this operator version would build the Pod differently. So a
  /// changed default restarts no member.
  public static String identity(ClusterSettings settings, Pod pod) {
    Map<String, String> annotations =
        Objects.requireNonNullElse(pod.getMetadata().getAnnotations(), Map.<String, String>of());
    String trust = settings.trustAtStart();
    if (!trust.isEmpty() && !trust.equals(annotations.getOrDefault(Labels.TRUST, trust))) {
      return "other authorities";
    }
    String written = annotations.get(Labels.SPEC);
    for (Scheme scheme : Scheme.values()) {
      if (specHash(settings, scheme).equals(written)) {
        return settings.desired().templates().of(scheme);
      }
    }
    return annotations.getOrDefault(Labels.TEMPLATE, "");
  }

  /// The hash of the Pod template, without a member's identity and initial cluster. No Pod matches
  /// a patch that cannot be applied.
  static String hash(ClusterSettings settings, Scheme peerScheme) {
    String fault =
        PodPatch.of(PodTemplate.unpatched(settings), PodTemplate.FIELD, settings.podTemplate())
            .fault();
    return ContentHash.hash(
        fault != null
            ? fault
            : new PodTemplate(settings, peerScheme)
                .build(PodTemplate.placeholderPod(peerScheme), ""));
  }

  /// The value of the annotation [Labels#SPEC] for a new Pod: the hash of the spec fields that
  /// affect Pods.
  static String specHash(ClusterSettings settings, Scheme peerScheme) {
    return settings.specHash(peerScheme);
  }
}
