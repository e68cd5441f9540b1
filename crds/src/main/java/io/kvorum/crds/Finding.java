package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Required;

/// What was found: a reason, and a message that names the object and says what to do.
@ApiType
public record Finding(
    @Required @JsonPropertyDescription("The cause in one word.") Reason reason,
    @Required @JsonPropertyDescription("What is wrong, and what to do.") String message) {}
