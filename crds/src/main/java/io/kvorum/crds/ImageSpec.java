package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Size;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// `spec.image`: the members' image. Its tag is `spec.version`.
@ApiType
public record ImageSpec(
    @Pattern("^[a-z0-9]([a-z0-9._:/-]*[a-z0-9])?$")
        @Size(max = 255)
        @JsonPropertyDescription(
            "Image repository, without a tag. It is required with the engine Etcd. Default: the operator's --store-repository.")
        @Nullable String repository,
    @Pattern("^sha256:[0-9a-f]{64}$")
        @JsonPropertyDescription(
            "Pins the image of spec.version to this digest. Change the two together.")
        @Nullable String digest,
    @Default("IfNotPresent") @JsonPropertyDescription("When the kubelet pulls the image.")
        PullPolicy pullPolicy,
    @Size(max = 16) @JsonPropertyDescription("Secrets that hold registry credentials.")
        @Nullable List<ObjectRef> pullSecrets,
    @Size(max = 16)
        @JsonPropertyDescription(
            "Overrides the image's entrypoint. Set it if the entrypoint is not the server. The operator passes etcd's flags as arguments.")
        @Nullable List<String> command) {
  /// As a container's `imagePullPolicy`.
  public enum PullPolicy implements ApiName {
    ALWAYS,
    IF_NOT_PRESENT,
    NEVER
  }
}
