package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Max;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.ValidationRule;
import org.jspecify.annotations.Nullable;

/// What to save, and where. Only what happens to it afterwards can be changed.
@JsonClassDescription(
    "The backup to make. Only whenDeleted and ttlSecondsAfterFinished can be changed.")
@ApiType
@ValidationRule(
    value =
        "self.clusterRef == oldSelf.clusterRef && self.type == oldSelf.type && self.destination == oldSelf.destination && has(self.job) == has(oldSelf.job) && (!has(self.job) || self.job == oldSelf.job)",
    message =
        "a backup cannot be changed, except for whenDeleted and ttlSecondsAfterFinished; delete it and create another")
public record StoreBackupSpec(
    @Required
        @JsonPropertyDescription("The StoreCluster to back up. It must be in the same namespace.")
        ObjectRef clusterRef,
    @Required
        @JsonPropertyDescription(
            "Where the backups are kept. Each timeline gets a directory there.")
        BackupDestination destination,
    @JsonPropertyDescription("Customizes the Jobs, on top of the StoreCluster's spec.job.")
        @Nullable JobSpec job,
    @Default("Full")
        @JsonPropertyDescription(
            "Full saves the whole store in etcd's format. Delta saves the changes since the newest backup in the destination. Verified is a full backup that is made by restoring the newest backups and comparing the result with the cluster.")
        BackupType type,
    @Default("Retain")
        @JsonPropertyDescription(
            "What becomes of the backup's data when this object is deleted. Even with Delete, the data stays if a later delta needs it.")
        DataPolicy whenDeleted,
    @Min(0)
        @Max(Integer.MAX_VALUE)
        @JsonPropertyDescription(
            "Seconds after which this object is deleted once it has finished. Default: it is never deleted.")
        @Nullable Integer ttlSecondsAfterFinished) {}
