package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Max;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.kubernetes.api.model.ResourceRequirements;
import io.fabric8.kubernetes.model.annotation.SpecReplicas;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// What the owner of a cluster wants. An absent field takes the default its description names.
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
public record StoreClusterSpec(
    @SpecReplicas
        @Min(0)
        @Max(9)
        @Default("3")
        @JsonPropertyDescription(
            "Number of voting members. Use an odd number: 4 members survive no more"
                + " failures than 3. With 0 all members stop and keep their volumes.")
        @Nullable Integer replicas,
    @Required
        @Pattern("^[0-9A-Za-z_][0-9A-Za-z_.-]{0,63}$")
        @JsonPropertyDescription("The version of the store, which is the tag of its image.")
        @Nullable String version,
    @JsonPropertyDescription(
            "If true, the operator only reports. It changes nothing and repairs nothing.")
        @Nullable Boolean paused,
    @JsonPropertyDescription("Which image the members run.") @Nullable ImageSpec image,
    @Default("{\"size\": \"" + StorageSpec.DEFAULT_SIZE + "\"}")
        @JsonPropertyDescription("The volume of each member.")
        @Nullable StorageSpec storage,
    @JsonPropertyDescription("Requests and limits of each member.")
        @Nullable ResourceRequirements resources,
    @JsonPropertyDescription("Settings of the store itself.") @Nullable ConfigSpec config,
    @JsonPropertyDescription("What is added to each member's Pod.")
        @Nullable PodTemplateSpec podTemplate,
    @JsonPropertyDescription(
            "TLS. Without this field only traffic between members is encrypted. With {}"
                + " client traffic is encrypted, too.")
        @Nullable TlsSpec tls,
    @JsonPropertyDescription("When a failed member is replaced by a new one.")
        @Nullable FailurePolicySpec failurePolicy,
    @Size(max = 16)
        @JsonPropertyDescription(
            "Times at which an edit may restart healthy members. Repairs do not wait for"
                + " them. Default: at any time.")
        @Nullable List<MaintenanceWindowSpec> maintenanceWindows,
    @JsonPropertyDescription("The Service by which clients reach the members.")
        @Nullable ServiceSpec service) {}
