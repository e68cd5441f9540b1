package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonClassDescription;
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

/// The desired state of a cluster. Each field's description names its default.
///
/// To add a field, follow "Add a field to StoreCluster" in `CONTRIBUTING.md`.
@JsonClassDescription("Desired state of the cluster.")
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
public record StoreClusterSpec(
    @SpecReplicas
        @Min(0)
        @Max(9)
        @Default("3")
        @JsonPropertyDescription(
            "Number of voting members. Use an odd number: 4 members tolerate no more"
                + " failures than 3. Set it to 0 to stop all members and keep their volumes.")
        @Nullable Integer replicas,
    @Required
        @Pattern("^[0-9A-Za-z_][0-9A-Za-z_.-]{0,63}$")
        @JsonPropertyDescription("Version of the store. It is used as the image tag.")
        @Nullable String version,
    @JsonPropertyDescription(
            "If true, the operator only updates the status. It makes no changes and no repairs.")
        @Nullable Boolean paused,
    @JsonPropertyDescription("Container image of the members.") @Nullable ImageSpec image,
    @Default("{\"size\": \"" + StorageSpec.DEFAULT_SIZE + "\"}")
        @JsonPropertyDescription("Persistent storage of each member.")
        @Nullable StorageSpec storage,
    @JsonPropertyDescription(
            "CPU and memory requests and limits of each member. A member sizes its caches by the memory request, and its heap by the memory limit.")
        @Nullable ResourceRequirements resources,
    @JsonPropertyDescription("Configuration of the store. Most fields correspond to etcd flags.")
        @Nullable ConfigSpec config,
    @JsonPropertyDescription("Customizes the members' Pods.") @Nullable PodTemplateSpec podTemplate,
    @JsonPropertyDescription(
            "TLS settings. By default only traffic between members is encrypted. Set it"
                + " to {} to encrypt client traffic as well.")
        @Nullable TlsSpec tls,
    @JsonPropertyDescription("Controls when the operator replaces a failed member.")
        @Nullable FailurePolicySpec failurePolicy,
    @Size(max = 16)
        @JsonPropertyDescription(
            "Time windows in which a spec change may restart healthy members. Repairs do"
                + " not wait for a window. Default: any time.")
        @Nullable List<MaintenanceWindowSpec> maintenanceWindows,
    @JsonPropertyDescription("Customizes the Service that clients connect to.")
        @Nullable ServiceSpec service,
    @JsonPropertyDescription(
            "The data that a new cluster starts with. It is ignored once the cluster is bootstrapped. Default: none.")
        @Nullable BootstrapSpec bootstrap) {}
