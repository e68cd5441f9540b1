package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Required;
import java.time.Instant;

/// The result of a verification: the backups were restored, and equalled the cluster by hash.
@ApiType
public record BackupVerification(
    @Required @JsonPropertyDescription("Revision at which the hashes were equal.") Long revision,
    @Required @JsonPropertyDescription("Time of the verification.") Instant time,
    @Required @JsonPropertyDescription("How long the restore took.") String restoreDuration) {}
