package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;

/// A reference to one key of a Secret in the same namespace.
@ApiType
public record SecretKeyRef(
    @Required
        @Size(max = 253)
        @Pattern(Api.OBJECT_NAME)
        @JsonPropertyDescription("Name of the Secret.")
        String name,
    @Default("password")
        @Size(max = 253)
        @Pattern("^[-._A-Za-z0-9]+$")
        @JsonPropertyDescription("Key that holds the password.")
        String key) {}
