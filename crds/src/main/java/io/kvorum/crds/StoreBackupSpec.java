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
import io.fabric8.generator.annotation.ValidationRule;
import org.jspecify.annotations.Nullable;

/// What to save, and where. Only what happens to it afterwards can be changed.
@JsonClassDescription(
    "The backup to make. Only onDelete and ttlSecondsAfterFinished can be changed.")
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
@ValidationRule(
    value =
        "self.clusterRef == oldSelf.clusterRef && self.type == oldSelf.type && self.destination == oldSelf.destination && has(self.job) == has(oldSelf.job) && (!has(self.job) || self.job == oldSelf.job) && has(self.authSecretRef) == has(oldSelf.authSecretRef) && (!has(self.authSecretRef) || self.authSecretRef == oldSelf.authSecretRef)",
    message =
        "spec: a backup cannot be changed, except for onDelete and ttlSecondsAfterFinished; delete it and create another")
public record StoreBackupSpec(
    @Required
        @JsonPropertyDescription("The StoreCluster to back up. It must be in the same namespace.")
        StoreOperationSpec.@Nullable ClusterRef clusterRef,
    @Required
        @JsonPropertyDescription("Where the backups are kept. Each cluster ID gets a folder there.")
        @Nullable BackupDestination destination,
    @JsonPropertyDescription("Customizes the Jobs.") @Nullable BackupJobSpec job,
    @JsonPropertyDescription(
            "Secret with the keys username and password of a user with the role root. It is needed if the store has authentication enabled and asks for no client certificates.")
        TlsPlaneSpec.@Nullable SecretRef authSecretRef,
    @Default("Full")
        @Size(max = 16)
        @Pattern("^(Full|Delta|Verify)$")
        @JsonPropertyDescription(
            "Full saves the whole store in etcd's format. Delta saves the changes since the newest backup in the destination. Verify restores the newest backups, compares the result with the cluster, and saves it as a full backup.")
        @Nullable String type,
    @Size(max = 16)
        @Pattern("^(Retain|Delete)$")
        @JsonPropertyDescription(
            "Retain or Delete the backup's data when this object is deleted. Delete also removes the deltas that need it. Default: Retain.")
        @Nullable String onDelete,
    @Min(0)
        @Max(Integer.MAX_VALUE)
        @JsonPropertyDescription(
            "Seconds after which this object is deleted once it has finished. Default: it is never deleted.")
        @Nullable Integer ttlSecondsAfterFinished) {}
