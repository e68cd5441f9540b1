package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Max;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The action and the cluster to run it on. It is immutable.
@JsonClassDescription("The action to perform. It cannot be changed.")
@ApiType
@ValidationRule(
    value = "self == oldSelf",
    message = "an operation cannot be changed; delete it and create another")
@ValidationRule(
    value = "(self.type == 'ReplaceMember') == has(self.replaceMember)",
    message = "replaceMember is required when type is ReplaceMember, and not allowed otherwise")
@ValidationRule(
    value = "self.type == 'MoveLeader' || !has(self.moveLeader)",
    message = "moveLeader is allowed only when type is MoveLeader")
@ValidationRule(
    value = "(self.type == 'RecoverQuorum') == has(self.recoverQuorum)",
    message = "recoverQuorum is required when type is RecoverQuorum, and not allowed otherwise")
@ValidationRule(
    value =
        "(self.type == 'Restore') == has(self.restore) && (self.type == 'CutOver') == has(self.cutOver)",
    message = "restore and cutOver are each required for their type, and not allowed otherwise")
@ValidationRule(
    value = "(self.type == 'Rollout') == has(self.rollout)",
    message = "rollout is required when type is Rollout, and not allowed otherwise")
public record StoreOperationSpec(
    @Required
        @JsonPropertyDescription(
            "The StoreCluster to operate on. It must be in the same namespace.")
        ObjectRef clusterRef,
    @Required
        @JsonPropertyDescription(
            "MoveLeader transfers leadership to another voting member. ReplaceMember replaces a voting member with a new member on a new volume. RecoverQuorum restarts a cluster that has lost its quorum, from the data of one member. Restore replaces the data of a cluster in place. CutOver opens a standby for writes. Rollout restarts the members that wait for a maintenance window now.")
        OperationType type,
    @JsonPropertyDescription("Parameters for type MoveLeader.") @Nullable MoveLeader moveLeader,
    @JsonPropertyDescription("Parameters for type ReplaceMember.")
        @Nullable ReplaceMember replaceMember,
    @JsonPropertyDescription("Parameters for type RecoverQuorum.")
        @Nullable RecoverQuorum recoverQuorum,
    @JsonPropertyDescription("Parameters for type Restore.") @Nullable Restore restore,
    @JsonPropertyDescription("Parameters for type CutOver.") @Nullable CutOver cutOver,
    @JsonPropertyDescription("Parameters for type Rollout.") @Nullable Rollout rollout,
    @Min(0)
        @Max(Integer.MAX_VALUE)
        @JsonPropertyDescription(
            "Seconds after which this object is deleted once it has finished. Default: it is never deleted.")
        @Nullable Integer ttlSecondsAfterFinished) {

  /// The operation that takes these parameters.
  public static StoreOperationSpec of(
      ObjectRef cluster, Parameters parameters, @Nullable Integer ttlSecondsAfterFinished) {
    return new StoreOperationSpec(
        cluster,
        switch (parameters) {
          case MoveLeader _ -> OperationType.MOVE_LEADER;
          case ReplaceMember _ -> OperationType.REPLACE_MEMBER;
          case RecoverQuorum _ -> OperationType.RECOVER_QUORUM;
          case Restore _ -> OperationType.RESTORE;
          case CutOver _ -> OperationType.CUT_OVER;
          case Rollout _ -> OperationType.ROLLOUT;
        },
        parameters instanceof MoveLeader own ? own : null,
        parameters instanceof ReplaceMember own ? own : null,
        parameters instanceof RecoverQuorum own ? own : null,
        parameters instanceof Restore own ? own : null,
        parameters instanceof CutOver own ? own : null,
        parameters instanceof Rollout own ? own : null,
        ttlSecondsAfterFinished);
  }

  /// The parameters of one type of operation.
  public sealed interface Parameters {}

  /// The parameters of a leadership transfer.
  @ApiType
  public record MoveLeader(
      @Size(min = 1, max = 63)
          @JsonPropertyDescription(
              "Name of the member that should become the leader. Default: the healthy follower that was added last.")
          @Nullable String to)
      implements Parameters {}

  /// The parameters of a replacement.
  @ApiType
  public record ReplaceMember(
      @Required
          @Size(min = 1, max = 63)
          @JsonPropertyDescription("Name of the voting member to replace.")
          String member)
      implements Parameters {}

  /// The parameters of a rollout outside the maintenance windows.
  @ApiType
  public record Rollout(
      @Required
          @Min(1)
          @JsonPropertyDescription(
              "The StoreCluster's metadata.generation. Only that spec is rolled out, so a later edit waits for a maintenance window again.")
          Long clusterGeneration)
      implements Parameters {}

  /// Whether the survivor's data is saved before a recovery.
  public enum SavePolicy implements ApiName {
    IF_CONFIGURED,
    NEVER
  }

  /// The parameters of a recovery from a lost quorum.
  @ApiType
  @ValidationRule(
      value = "self.savePolicy != 'Never' || !has(self.saveTo)",
      message = "saveTo is not allowed when savePolicy is Never")
  public record RecoverQuorum(
      @Required
          @Size(min = 1, max = 63)
          @JsonPropertyDescription("Name of the member whose data the cluster continues with.")
          String survivor,
      @Required
          @Size(max = 16)
          @Pattern(Api.CLUSTER_ID)
          @JsonPropertyDescription(
              "The StoreCluster's status.clusterID. It confirms that writes the survivor lacks may be lost.")
          String confirmClusterID,
      @Default("1000000000")
          @Min(0)
          @Max(Api.LARGEST_BUMP)
          @JsonPropertyDescription(
              "Keeps clients from trusting cached writes that the recovery has lost. The revision rises by this much, and all earlier ones count as compacted. So a watch that resumes fails, and its client reads the keys again. 0 turns that off.")
          Long bumpRevision,
      @Default("IfConfigured")
          @JsonPropertyDescription(
              "IfConfigured first saves the survivor's data to saveTo, or else to the destination of the cluster's StoreBackupSchedule. Its volume is kept in any case.")
          SavePolicy savePolicy,
      @JsonPropertyDescription("Where the survivor's data is saved first.")
          @Nullable BackupDestination saveTo,
      @JsonPropertyDescription(
              "Customizes the Job that copies the data. Default: as in the schedule whose destination is used.")
          @Nullable JobSpec job)
      implements Parameters {}

  /// The parameters of a restore in place.
  @ApiType
  @ValidationRule(
      value =
          "[has(self.backupRef), has(self.destination), has(self.claimName), self.reimport].filter(isSet, isSet).size() <= 1",
      message = "set at most one of backupRef, destination, claimName and reimport")
  @ValidationRule(
      value = "!(has(self.claimName) || self.reimport) || !(has(self.at) || has(self.clusterID))",
      message = "at and clusterID are for backups, not for claimName or reimport")
  public record Restore(
      @Required
          @Size(max = 16)
          @Pattern(Api.CLUSTER_ID)
          @JsonPropertyDescription(
              "The StoreCluster's status.clusterID. It confirms that its data is to be replaced.")
          String confirmClusterID,
      @JsonPropertyDescription("A StoreBackup in the same namespace.")
          @Nullable ObjectRef backupRef,
      @JsonPropertyDescription(
              "Where the backups are. Default: the destination of the cluster's StoreBackupSchedule.")
          @Nullable BackupDestination destination,
      @Size(max = 23)
          @Pattern(Api.CLUSTER_ID_OR_TIMELINE)
          @JsonPropertyDescription(
              "ID or timeline of the cluster whose backups to use, such as the one before the last restore. Default: this cluster's, or the newest in destination.")
          @Nullable String clusterID,
      @JsonPropertyDescription(
              "The state to restore. Default: that of backupRef, or the newest backup.")
          BootstrapSpec.@Nullable At at,
      @Size(max = 253)
          @Pattern(Api.OBJECT_NAME)
          @JsonPropertyDescription(
              "Restores from a PersistentVolumeClaim that this cluster has kept. To undo a restore, name one of the claims that it replaced.")
          @Nullable String claimName,
      @Default("false")
          @JsonPropertyDescription(
              "Copies spec.bootstrap.importFrom again. The cluster is a standby afterwards.")
          Boolean reimport,
      @JsonPropertyDescription(BootstrapSpec.ACCOUNTS) BootstrapSpec.@Nullable Accounts accounts,
      @JsonPropertyDescription("Customizes the Job that restores.") @Nullable JobSpec job)
      implements Parameters {}

  /// What keeps the source from taking writes.
  public enum Fence implements ApiName {
    ALARM,
    NONE
  }

  /// The parameters of a cut-over.
  @ApiType
  public record CutOver(
      @Required
          @JsonPropertyDescription(
              "How the source is kept from taking writes that the new cluster would miss. Alarm raises the alarm CORRUPT in the source, which then rejects all writes; its data is not harmed. None promotes the standby if its source does not answer; shut the source down first, or you risk split brain.")
          Fence fence,
      @Default("10s")
          @Pattern(Api.DURATION)
          @Size(max = 28)
          @ValidationRule(
              value = "self > duration('0s')",
              message =
                  "must be more than 0s, or every cut-over is rolled back; the default is 10s")
          @JsonPropertyDescription(
              "The longest pause of writes that you accept. If the standby does not take writes this long after the source was fenced, the cut-over is rolled back and the source takes them again.")
          String maxPause,
      @JsonPropertyDescription(
              "The Service through which clients reach the source, in this namespace. The cut-over points it at the new members.")
          @Nullable ObjectRef serviceRef,
      @JsonPropertyDescription(
              "The source's StatefulSet in this namespace. It is scaled to 0 afterwards, which moves the open connections.")
          @Nullable ObjectRef statefulSetRef,
      @Size(max = 32)
          @JsonPropertyDescription(
              "Risks that you accept. The preflight check then only warns of them, instead of rejecting the cut-over. kubectl kvorum preflight prints the name to list for each. SplitBrain lets fence None go on without asking the source.")
          @Nullable Set<CutOverRisk> accept)
      implements Parameters {
    public boolean accepts(CutOverRisk risk) {
      return accept != null && accept.contains(risk);
    }
  }
}
