package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/// The identity of a member, and what the operator has learned of it.
@JsonClassDescription("Identity of the member, and what the operator must remember of it.")
@ApiType
public record StoreMemberSpec(
    @Required
        @ValidationRule(value = "self == oldSelf", message = "cannot be changed")
        @JsonPropertyDescription("The StoreCluster that the member belongs to.")
        ObjectRef clusterRef,
    @Required
        @Min(1)
        @ValidationRule(value = "self == oldSelf", message = "cannot be changed")
        @JsonPropertyDescription(
            "Number in the member's name. A cluster never uses a number twice.")
        int serial,
    @Required
        @ValidationRule(value = "self == oldSelf", message = "cannot be changed")
        @JsonPropertyDescription("True for a member that starts without joining another.")
        boolean seed,
    @Required
        @Size(max = 512)
        @ValidationRule(value = "self == oldSelf", message = "cannot be changed")
        @JsonPropertyDescription("Peer URL with which the member was added to the cluster.")
        String peerURL,
    @JsonPropertyDescription("What the operator has observed since.") @Nullable Observed observed) {
  /// The part that the operator updates.
  @ApiType
  public record Observed(
      @Required
          @JsonPropertyDescription(
              "UID of the StoreMember that this was written to. A copy that a backup tool has restored is ignored, because its volume has a new UID too.")
          String objectUID,
      @Required @JsonPropertyDescription("Unreachable is a voter that is down.") MemberPhase phase,
      @JsonPropertyDescription(
              "Member ID in hexadecimal. It is set once the member has been added.")
          @Nullable String memberID,
      @Required
          @JsonPropertyDescription(
              "Peer URL of the member in the store's member list, as last seen.")
          String peerURL,
      @JsonPropertyDescription("UID of the PersistentVolumeClaim that holds the member's data.")
          @Nullable String volumeUID,
      @JsonPropertyDescription("Node that the member last ran on.") @Nullable String nodeName,
      @JsonPropertyDescription("Start of the member's current outage.")
          @Nullable Instant outageStartTime,
      @JsonPropertyDescription(
              "Last time the operator saw the member down. It is updated once a minute.")
          @Nullable Instant outageSeenTime,
      @JsonPropertyDescription("True if the member was waiting for a cordoned node at that time.")
          @Nullable Boolean drained,
      @JsonPropertyDescription(
              "True if the member has exited because its volume holds other data than the majority's, and has not been healthy since. The operator then never deletes the volume.")
          @Nullable Boolean otherData,
      @JsonPropertyDescription(
              "Why the operator removes the member. It is set just before the removal, and cleared if the member stays after all. The volume of a member that leaves without it is kept. Abandoned is a learner that was given up.")
          @Nullable RemovalCause removalCause,
      @JsonPropertyDescription("Why the member is in this phase.") @Nullable String message) {}
}
