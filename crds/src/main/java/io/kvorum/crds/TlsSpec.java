package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.ValidationRule;
import org.jspecify.annotations.Nullable;

/// TLS for each plane by itself.
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
@ValidationRule(
    value = "has(oldSelf.peer) || has(oldSelf.client) || !has(self.peer) || has(self.client)",
    message =
        "spec.tls: with peer alone clients would not be encrypted any more; add client: {}, or client: {source: None}")
public record TlsSpec(
    @JsonPropertyDescription(
            "TLS between members. Each member presents a certificate and requires one."
                + " Default: {}.")
        @Nullable TlsPlaneSpec peer,
    @JsonPropertyDescription(
            "TLS between clients and members. Default: {} if tls is {}, otherwise" + " plaintext.")
        @Nullable TlsPlaneSpec client) {}
