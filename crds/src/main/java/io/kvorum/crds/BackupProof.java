package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import org.jspecify.annotations.Nullable;

/// The result of a verification: the backups were restored, and equalled the cluster by hash.
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
public record BackupProof(
    @JsonPropertyDescription("Revision at which the hashes were equal.") @Nullable Long revision,
    @JsonPropertyDescription("Time of the verification.") @Nullable String time,
    @JsonPropertyDescription("Seconds that the restore took.") @Nullable Double restoreSeconds) {}
