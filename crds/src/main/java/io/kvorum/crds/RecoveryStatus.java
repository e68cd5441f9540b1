package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A recovery from a lost quorum. The operator records each stage before it does the work.
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
public record RecoveryStatus(
    @JsonPropertyDescription("UID of the StoreOperation.") @Nullable String operationUID,
    @JsonPropertyDescription("The member whose data is kept.") @Nullable String survivor,
    @JsonPropertyDescription("Cluster ID before the recovery.") @Nullable String formerClusterID,
    @JsonPropertyDescription("The first member of the new cluster.") @Nullable String member,
    @JsonPropertyDescription("Peer URL of that member.") @Nullable String peerURL,
    @JsonPropertyDescription("Number of voters that the quorum lacked.")
        @Nullable Integer missingVoters,
    @JsonPropertyDescription(
            "Nodes of voters that were not ready. If enough return in time, the recovery is undone.")
        @Nullable List<String> lostNodes,
    @JsonPropertyDescription(
            "Stopping, Copying, Starting, Undoing, Switching (it cannot be undone any more), Done or Acknowledged.")
        @Nullable String stage,
    @JsonPropertyDescription("What was kept.") RestoreStatus.@Nullable Data data,
    @JsonPropertyDescription(
            "Highest revision of the old cluster that the operator or a backup has seen.")
        @Nullable Long highestRevision,
    @JsonPropertyDescription("Why the recovery is undone, in one word.") @Nullable String reason,
    @JsonPropertyDescription("Why the recovery is undone.") @Nullable String message) {}
