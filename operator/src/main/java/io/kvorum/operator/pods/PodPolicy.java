package io.kvorum.operator.pods;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.ImageVolumeSource;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.Volume;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/// The defaults and limits that the operator's flags set for the Pods of all clusters.
///
/// @param storeRepository the default image repository for members
/// @param allowedImages images, repositories, or prefixes that end in `/*`; empty allows any
/// @param allowsOverrides whether a spec may set the command, user, environment, volumes and
///   sidecars
public record PodPolicy(
    String storeRepository, List<String> allowedImages, boolean allowsOverrides) {

  public static final String DEFAULT_REPOSITORY = "ghcr.io/kvorum/store";

  public static final PodPolicy DEFAULT = new PodPolicy(DEFAULT_REPOSITORY, List.of(), true);

  PodPolicy withoutLimits() {
    return new PodPolicy(storeRepository, List.of(), true);
  }

  /// The reason why the spec's overrides are forbidden; empty if they are allowed or there are
  /// none.
  String refusalOfOverrides(ClusterSettings settings) {
    var fields = new ArrayList<String>();
    if (settings.imageSpec().command() != null) {
      fields.add("spec.image.command");
    }
    if (settings.podTemplate().securityContext() != null) {
      fields.add("spec.podTemplate.securityContext");
    }
    if (settings.podTemplate().spec() != null) {
      fields.add("spec.podTemplate.spec");
    }
    return refusalOfFields(fields);
  }

  /// The reason why these overrides are forbidden; empty if they are allowed or there are none.
  String refusalOfFields(List<String> fields) {
    return allowsOverrides || fields.isEmpty()
        ? ""
        : "the operator runs with --allow-pod-overrides=false; remove " + String.join(", ", fields);
  }

  /// The reason why one of the Pod's images is forbidden; empty if all are allowed.
  String refusalOfImages(PodSpec pod) {
    Stream<String> ofContainers =
        Stream.of(pod.getContainers(), pod.getInitContainers())
            .flatMap(List::stream)
            .filter(Objects::nonNull)
            .map(Container::getImage);
    Stream<String> ofVolumes =
        pod.getVolumes().stream()
            .map(Volume::getImage)
            .filter(Objects::nonNull)
            .map(ImageVolumeSource::getReference);
    return Stream.concat(ofContainers, ofVolumes)
        .filter(image -> image != null && !allows(image))
        .findFirst()
        .map(image ->
            "the image %s is not among the operator's --allowed-images: %s"
                .formatted(image, String.join(", ", allowedImages)))
        .orElse("");
  }

  /// Strips the tag and digest from an image. A colon before a slash marks a registry port.
  public static String repository(String image) {
    return image.replaceFirst("@.*", "").replaceFirst(":[^/]*$", "");
  }

  private boolean allows(String image) {
    String repository = repository(image);
    return allowedImages.isEmpty()
        || allowedImages.stream()
            .anyMatch(allowed ->
                allowed.endsWith("/*")
                    ? repository.startsWith(allowed.substring(0, allowed.length() - 1))
                    : allowed.equals(repository) || allowed.equals(image));
  }
}
