package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Required;
import org.jspecify.annotations.Nullable;

/// The two parts of a spec that say whom a cluster serves.
@ApiType
public record Access(
    @Required @JsonPropertyDescription("As spec.tls.client, but always with a source.")
        TlsSpec.Client clientTLS,
    @JsonPropertyDescription(
            "As spec.auth. It is not set while the operator does not manage authentication.")
        @Nullable AuthSpec auth) {}
