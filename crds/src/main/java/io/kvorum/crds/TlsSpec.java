package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.ValidationRule;
import org.jspecify.annotations.Nullable;

/// `spec.tls`: separate TLS settings for peer traffic and client traffic.
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
@ValidationRule(
    value = "has(oldSelf.peer) || has(oldSelf.client) || !has(self.peer) || has(self.client)",
    message =
        "spec.tls: setting only peer would turn off client encryption; add client: {}"
            + " to keep it, or client: {source: None} to turn it off")
public record TlsSpec(
    @JsonPropertyDescription(
            "Mutual TLS between members. Default: enabled, with certificates issued by"
                + " the operator.")
        @Nullable TlsPlaneSpec peer,
    @JsonPropertyDescription(
            "TLS between clients and members. Default: disabled, unless spec.tls is the"
                + " empty object {}.")
        @Nullable TlsPlaneSpec client) {}
