package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Size;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// `spec.image`: the members' image. Any server that has etcd's API and flags works.
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
public record ImageSpec(
    @Pattern("^[a-z0-9]([a-z0-9._:/-]*[a-z0-9])?$")
        @Size(max = 255)
        @JsonPropertyDescription(
            "Image repository, without a tag. A repository that ends in /etcd is treated"
                + " as upstream etcd. Default: ghcr.io/kvorum/store.")
        @Nullable String repository,
    @Pattern("^[0-9A-Za-z_][0-9A-Za-z_.-]{0,127}$")
        @JsonPropertyDescription("Image tag. Default: spec.version.")
        @Nullable String tag,
    @Pattern("^sha256:[0-9a-f]{64}$")
        @JsonPropertyDescription("Image digest. If set, it is used instead of the tag.")
        @Nullable String digest,
    @Pattern("^(Always|IfNotPresent|Never)$")
        @JsonPropertyDescription(
            "Image pull policy: Always, IfNotPresent or Never. Default: IfNotPresent.")
        @Nullable String pullPolicy,
    @JsonPropertyDescription("Names of the Secrets that hold registry credentials.")
        @Nullable List<String> pullSecrets,
    @JsonPropertyDescription(
            "Overrides the image's entrypoint. Set it if the entrypoint is not the"
                + " server. The operator passes etcd flags as arguments.")
        @Nullable List<String> command) {}
