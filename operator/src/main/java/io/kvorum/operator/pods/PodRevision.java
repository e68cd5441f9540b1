package io.kvorum.operator.pods;

import io.fabric8.kubernetes.api.model.Pod;
import io.kvorum.crds.TlsPlaneSpec;
import io.kvorum.crds.TlsSpec;
import io.kvorum.operator.plan.Scheme;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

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

  /// The part of `spec.tls` that affects Pods. Pods mount bundles, so the source is irrelevant.
  private static TlsSpec tlsOfPods(ClusterSettings settings) {
    return new TlsSpec(tlsOfPods(settings, Plane.PEER), tlsOfPods(settings, Plane.CLIENT));
  }

  private static @Nullable TlsPlaneSpec tlsOfPods(ClusterSettings settings, Plane plane) {
    return settings.tls(plane) == null
        ? null
        : new TlsPlaneSpec(
            null, null, settings.asksForCertificates(plane) ? "Required" : "None", null);
  }

  /// The hash of the Pod template, without a member's identity and initial cluster.
  static String hash(ClusterSettings settings, Scheme peerScheme) {
    return ContentHash.hash(
        new PodTemplate(settings, peerScheme).build(PodTemplate.placeholderPod(peerScheme), ""));
  }

  /// The value of the annotation [Labels#SPEC] for a new Pod: the hash of the spec fields that
  /// affect Pods.
  static String specHash(ClusterSettings settings, Scheme peerScheme) {
    return ContentHash.hash(List.of(peerScheme, settings.specOfPods(tlsOfPods(settings))));
  }
}
