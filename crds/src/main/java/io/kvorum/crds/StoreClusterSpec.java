package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Max;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import io.fabric8.kubernetes.api.model.ResourceRequirements;
import io.fabric8.kubernetes.model.annotation.SpecReplicas;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The desired state of a cluster.
///
/// To add a field, follow "Add a field to StoreCluster" in `CONTRIBUTING.md`.
@JsonClassDescription("Desired state of the cluster.")
@ApiType
@ValidationRule(
    value =
        "self.engine != 'Etcd' || (has(self.image.repository) && self.version.matches('^v?3[.]'))",
    message = "the engine Etcd needs image.repository, and one of etcd's versions such as v3.6.5")
@ValidationRule(
    value =
        "self.engine == 'Etcd' || !has(self.image.repository) || !self.image.repository.matches('(^|/)etcd$') || !self.version.matches('^v?3[.]')",
    message = "this looks like an image of etcd; set engine to Etcd")
@ValidationRule(
    value =
        "!has(self.config.quotaBackendBytes) || !isQuantity(string(self.config.quotaBackendBytes)) || !isQuantity(string(self.storage.size)) || quantity(string(self.config.quotaBackendBytes)).isLessThan(quantity(string(self.storage.size)))",
    message =
        "config.quotaBackendBytes must be less than storage.size; remove it to get a quota that follows the size")
@ValidationRule(
    value =
        "self.engine != 'Etcd' || !has(self.tls.client.clientAuth) || self.tls.client.clientAuth != 'Optional'",
    message = "upstream etcd has no optional client certificates; choose Required or None")
@ValidationRule(
    value =
        "!has(self.bootstrap) || !has(self.bootstrap.importFrom) || (self.engine == 'Kvorum' && self.tls.peer.source != 'None')",
    message = "bootstrap.importFrom needs the engine Kvorum, and TLS between the members")
@ValidationRule(
    value =
        "self.engine != 'Etcd' || !has(self.config.auditLevel) || self.config.auditLevel == 'None'",
    message = "upstream etcd has no audit log; remove config.auditLevel")
public record StoreClusterSpec(
    @Default("3")
        @SpecReplicas
        @Min(0)
        @Max(9)
        @JsonPropertyDescription(
            "Number of voting members. Use an odd number: 4 members tolerate no more failures than 3. Set it to 0 to stop all members and keep their volumes.")
        Integer replicas,
    @Default("Kvorum")
        @ValidationRule(
            value = "self == oldSelf",
            message = "cannot be changed; restore a backup into a new cluster")
        @JsonPropertyDescription(
            "The store that the members run: Kvorum, or upstream etcd. It cannot be changed.")
        Engine engine,
    @Default(Api.STORE_VERSION)
        @Size(max = 128)
        @Pattern("^[0-9A-Za-z_][0-9A-Za-z_.-]*$")
        @JsonPropertyDescription(
            "Version of the store, which is the tag of its image. A new cluster gets the operator's version, and keeps it until you change this field.")
        String version,
    @Default("false")
        @JsonPropertyDescription(
            "If true, the operator changes and repairs no member. It still updates the status and makes backups.")
        Boolean paused,
    @Default("{}") @JsonPropertyDescription("Container image of the members.") ImageSpec image,
    @Default("{}") @JsonPropertyDescription("Persistent storage of each member.")
        StorageSpec storage,
    @Default(
            "{\"requests\": {\"cpu\": \"100m\", \"memory\": \"1Gi\"}, \"limits\": {\"memory\": \"1Gi\"}}")
        @JsonPropertyDescription(
            "CPU and memory of each member. A member sizes its caches by the memory request, and its heap by the memory limit.")
        ResourceRequirements resources,
    @Default("{}")
        @JsonPropertyDescription(
            "Configuration of the store. Most fields correspond to etcd's flags.")
        ConfigSpec config,
    @JsonPropertyDescription(
            "Labels and annotations of everything that the operator creates for the cluster. An edit restarts no member.")
        @Nullable MetadataSpec inheritedMetadata,
    @JsonPropertyDescription("Customizes the members' Pods. Jobs start from it too.")
        @Nullable PodTemplateSpec podTemplate,
    @JsonPropertyDescription(
            "Customizes every Job of the cluster. A backup, a restore or a recovery can add its own settings.")
        @Nullable JobSpec job,
    @Default("{}")
        @JsonPropertyDescription(
            "TLS settings. By default a new cluster encrypts all traffic, and serves only clients with a certificate.")
        TlsSpec tls,
    @JsonPropertyDescription(
            "Set this field, even to {}, to make clients log in. Without it a new cluster has no users, and restored or imported data keeps its own setting. If you remove it while authentication is on, the cluster keeps these settings: only enabled: false turns it off.")
        @Nullable AuthSpec auth,
    @Default("{}") @JsonPropertyDescription("Controls when the operator replaces a failed member.")
        FailurePolicySpec failurePolicy,
    @Size(max = 16)
        @JsonPropertyDescription(
            "Time windows in which a spec change may restart healthy members. Repairs do not wait for a window. Default: any time.")
        @Nullable List<MaintenanceWindowSpec> maintenanceWindows,
    @Default("{}") @JsonPropertyDescription("Customizes the Service that clients connect to.")
        ServiceSpec service,
    @JsonPropertyDescription(
            "The data that a new cluster starts with. A cluster that began empty follows an edit of restore until a client writes. A standby needs importFrom until its cut-over. Default: none.")
        @Nullable BootstrapSpec bootstrap,
    @Size(max = 16)
        @JsonDeserialize(as = LinkedHashSet.class)
        @JsonPropertyDescription(
            "Voters whose Pods run with their volumes but without the store, so that you can inspect the data. They are never replaced. A member that the quorum needs is not suspended.")
        @Nullable Set<@Pattern(Api.OBJECT_NAME) String> suspendedMembers,
    @Size(max = 16)
        @Pattern(Api.CLUSTER_ID)
        @JsonPropertyDescription(
            "Set it to status.clusterID to acknowledge that a recovery may have lost data. That ends the condition DataLossPossible. You can remove it afterwards.")
        @Nullable String dataLossAcknowledgedFor) {}
