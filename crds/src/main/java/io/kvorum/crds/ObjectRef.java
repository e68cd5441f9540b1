package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;

/// A reference to an object in the same namespace.
@ApiType
public record ObjectRef(
    @Required
        @Size(max = 253)
        @Pattern(Api.OBJECT_NAME)
        @JsonPropertyDescription("Name of the object.")
        String name) {}
