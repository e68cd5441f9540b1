package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.crd.generator.annotation.PreserveUnknownFields;
import io.fabric8.generator.annotation.Required;

/// What the operator must remember of one object.
@JsonClassDescription("The operator's record.")
@ApiType
public record StoreStateSpec(
    @Required
        @JsonPropertyDescription(
            "UID of the object. The state of an earlier object with the same name is ignored.")
        String ownerUID,
    @Required
        @PreserveUnknownFields
        @JsonPropertyDescription("The operator's record. Its format is not part of the API.")
        ObjectNode data) {}
