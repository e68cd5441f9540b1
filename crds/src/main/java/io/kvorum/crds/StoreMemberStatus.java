package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import org.jspecify.annotations.Nullable;

/// What the operator must remember of the member.
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
public record StoreMemberStatus(
    @JsonPropertyDescription("Joining, Learner, Voter, Suspect or Gone.") @Nullable String phase,
    @JsonPropertyDescription("Its ID in the store, in hex, once it has one.")
        @Nullable String memberID,
    @JsonPropertyDescription("Peer URL of the member in the store's member list, as last seen.")
        @Nullable String peerURL,
    @JsonPropertyDescription("UID of the volume claim that holds its data.")
        @Nullable String volumeUID,
    @JsonPropertyDescription("Since when the operator has found the member down at every check.")
        @Nullable String suspectSince,
    @JsonPropertyDescription(
            "When the operator last found the member down. It is updated once a minute.")
        @Nullable String suspectSeen,
    @JsonPropertyDescription("Why it is in this phase.") @Nullable String reason) {

  public static final StoreMemberStatus EMPTY =
      new StoreMemberStatus(null, null, null, null, null, null, null);
}
