package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import org.jspecify.annotations.Nullable;

/// The state that the operator keeps for a member.
@JsonClassDescription("State of the member, as last observed by the operator.")
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
public record StoreMemberStatus(
    @JsonPropertyDescription(
            "Joining, Learner, Voter, Suspect (a voter that is down) or Gone (removed"
                + " from the cluster).")
        @Nullable String phase,
    @JsonPropertyDescription("Member ID in hexadecimal. It is set once the member has been added.")
        @Nullable String memberID,
    @JsonPropertyDescription("Peer URL of the member in the store's member list, as last seen.")
        @Nullable String peerURL,
    @JsonPropertyDescription("UID of the PersistentVolumeClaim that holds the member's data.")
        @Nullable String volumeUID,
    @JsonPropertyDescription("Start of the member's current outage.") @Nullable String suspectSince,
    @JsonPropertyDescription(
            "Last time the operator saw the member down. It is updated once a minute.")
        @Nullable String suspectSeen,
    @JsonPropertyDescription("Why the member is in this phase.") @Nullable String reason) {

  public static final StoreMemberStatus EMPTY =
      new StoreMemberStatus(null, null, null, null, null, null, null);
}
