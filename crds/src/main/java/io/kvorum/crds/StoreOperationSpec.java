package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Max;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import org.jspecify.annotations.Nullable;

/// The action and the cluster to run it on. It is immutable.
@JsonClassDescription("The action to perform. It cannot be changed.")
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
@ValidationRule(
    value = "self == oldSelf",
    message = "spec: an operation cannot be changed; delete it and create another")
@ValidationRule(
    value = "(self.type == 'ReplaceMember') == has(self.replaceMember)",
    message = "spec.replaceMember: required when type is ReplaceMember, and not allowed otherwise")
@ValidationRule(
    value = "self.type == 'MoveLeader' || !has(self.moveLeader)",
    message = "spec.moveLeader: allowed only when type is MoveLeader")
@ValidationRule(
    value = "(self.type == 'RecoverQuorum') == has(self.recoverQuorum)",
    message = "spec.recoverQuorum: required when type is RecoverQuorum, and not allowed otherwise")
public record StoreOperationSpec(
    @Required
        @JsonPropertyDescription(
            "The StoreCluster to operate on. It must be in the same namespace.")
        @Nullable ClusterRef clusterRef,
    @Required
        @Size(max = 32)
        @Pattern("^(MoveLeader|ReplaceMember|RecoverQuorum)$")
        @JsonPropertyDescription(
            "MoveLeader transfers leadership to another voting member. ReplaceMember"
                + " replaces a voting member with a new member on a new volume. RecoverQuorum starts a cluster that has lost its quorum anew, from the data of one member.")
        @Nullable String type,
    @JsonPropertyDescription("Parameters for type MoveLeader.") @Nullable MoveLeader moveLeader,
    @JsonPropertyDescription("Parameters for type ReplaceMember.")
        @Nullable ReplaceMember replaceMember,
    @JsonPropertyDescription("Parameters for type RecoverQuorum.")
        @Nullable RecoverQuorum recoverQuorum,
    @Min(0)
        @Max(Integer.MAX_VALUE)
        @JsonPropertyDescription(
            "Seconds after which a finished operation is deleted. Default: it is never deleted.")
        @Nullable Integer ttlSecondsAfterFinished) {

  /// A reference to a StoreCluster in the same namespace.
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record ClusterRef(
      @Required
          @Size(min = 1, max = 40)
          @Pattern("^[a-z]([-a-z0-9]*[a-z0-9])?$")
          @JsonPropertyDescription("Name of the StoreCluster.")
          @Nullable String name) {}

  /// The parameters of a leadership transfer.
  @JsonIgnoreProperties(ignoreUnknown = true)
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record MoveLeader(
      @Size(min = 1, max = 63)
          @JsonPropertyDescription(
              "Name of the member that should become the leader. Default: the healthy"
                  + " follower that was added last.")
          @Nullable String to) {}

  /// The parameters of a replacement.
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record ReplaceMember(
      @Required
          @Size(min = 1, max = 63)
          @JsonPropertyDescription("Name of the voting member to replace.")
          @Nullable String member) {}

  /// The parameters of a recovery from a lost quorum.
  @JsonIgnoreProperties(ignoreUnknown = true)
  @JsonInclude(JsonInclude.Include.NON_NULL)
  @ValidationRule(
      value = "!(has(self.saveTo) && has(self.skipSave))",
      message = "spec.recoverQuorum: set at most one of saveTo and skipSave")
  public record RecoverQuorum(
      @Required
          @Size(min = 1, max = 63)
          @JsonPropertyDescription("Name of the member whose data the cluster continues with.")
          @Nullable String survivor,
      @Required
          @Size(max = 16)
          @Pattern("^[0-9a-f]{1,16}$")
          @JsonPropertyDescription(
              "The StoreCluster's status.clusterID. It confirms that writes the survivor lacks may be lost.")
          @Nullable String confirmClusterID,
      @Min(0)
          @Max(BootstrapSpec.LARGEST_BUMP)
          @JsonPropertyDescription(
              "Raises the revision by this much and marks it compacted, so that no revision is used twice. 0 turns that off. Default: 1000000000.")
          @Nullable Long bumpRevision,
      @JsonPropertyDescription(
              "Where the survivor's data is saved first. Default: the destination of the cluster's StoreBackupSchedule, if it has one.")
          @Nullable BackupDestination saveTo,
      @JsonPropertyDescription(
              "If true, the survivor's data is not saved to the schedule's destination. Its volume is kept in any case.")
          @Nullable Boolean skipSave,
      @JsonPropertyDescription(
              "Customizes the Job that copies the data. Default: as in the schedule whose destination is used.")
          @Nullable BackupJobSpec job) {}
}
