package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.model.annotation.LabelSelector;
import io.fabric8.kubernetes.model.annotation.StatusReplicas;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The observed state of a cluster. Some fields are also the operator's persistent state:
/// `bootstrapped`, `clusterID`, `lastSerial`, `operation`, `lastOperationID`, `lastReplacement`,
/// `acceptedPod`, `restore`, `recovery`, `lastRecovery` and `highestRevision`.
@JsonClassDescription("State of the cluster, as last observed by the operator.")
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
public record StoreClusterStatus(
    @JsonPropertyDescription("Generation of the spec that this status describes.")
        @Nullable Long observedGeneration,
    @JsonPropertyDescription(
            "Pending, Bootstrapping, Running, Scaling, Updating, Repairing, QuorumLost,"
                + " Recovering, Unreachable, Hibernated or Paused.")
        @Nullable String phase,
    @StatusReplicas
        @JsonPropertyDescription("Number of members, including learners and members that are down.")
        @Nullable Integer replicas,
    @JsonPropertyDescription("Number of voting members that respond and have a leader.")
        @Nullable Integer readyReplicas,
    @JsonPropertyDescription("Number of voting members in the store's member list.")
        @Nullable Integer votingMembers,
    @JsonPropertyDescription(
            "Number of voting members that must be available for a write to succeed.")
        @Nullable Integer quorum,
    @LabelSelector @JsonPropertyDescription("Label selector of the members' Pods.")
        @Nullable String selector,
    @JsonPropertyDescription(
            "Cluster ID in hexadecimal. Only a recovery from a lost quorum changes it.")
        @Nullable String clusterID,
    @JsonPropertyDescription("Value of --initial-cluster-token for the members.")
        @Nullable String clusterToken,
    @JsonPropertyDescription(
            "True once the cluster has been bootstrapped. It is never bootstrapped again.")
        @Nullable Boolean bootstrapped,
    @JsonPropertyDescription(
            "Highest number used in a member name so far. Numbers are never reused.")
        @Nullable Integer lastSerial,
    @JsonPropertyDescription("Name of the leader.") @Nullable String leader,
    @JsonPropertyDescription("Lowest version that a member reports.") @Nullable String version,
    @JsonPropertyDescription("Status of each member.") @Nullable List<MemberStatus> members,
    @JsonPropertyDescription(
            "The membership change or restart in progress, if any. Only one runs at a time.")
        @Nullable OperationStatus operation,
    @JsonPropertyDescription("Sequence number of the latest operation.")
        @Nullable Long lastOperationID,
    @JsonPropertyDescription("The latest replacement of a failed member.")
        @Nullable ReplacementStatus lastReplacement,
    @JsonPropertyDescription("Alarms raised by members.") @Nullable List<String> alarms,
    @JsonPropertyDescription(
            "Ready, Reconciling, Stalled, Available, QuorumHealthy, Progressing, Degraded,"
                + " MembersUpToDate, ClusterIDConsistent, AlarmsClear, OperatorReachesMembers,"
                + " SpecAccepted, CertificatesReady, SurvivesZoneLoss, DataLossPossible.")
        @Nullable List<Condition> conditions,
    @JsonPropertyDescription(
            "Overall health in one word: Healthy, Working (a change is in progress),"
                + " Degraded, Stalled, Down, Unknown or Hibernated.")
        @Nullable String verdict,
    @JsonPropertyDescription(
            "Number of additional voting members that can fail or be drained before the"
                + " cluster loses quorum.")
        @Nullable Integer mayFail,
    @JsonPropertyDescription(
            "Internal: the last Pod settings that worked, as JSON. The operator uses them"
                + " to recreate a lost Pod while the current settings are invalid.")
        @Nullable String acceptedPod,
    @JsonPropertyDescription(
            "Version of the protocol and data format that all members use. It never"
                + " decreases. You can roll spec.version back to any version that supports this"
                + " level. Not set for upstream etcd.")
        @Nullable Integer featureLevel,
    @JsonPropertyDescription("Progress and result of spec.bootstrap.restore.")
        @Nullable RestoreStatus restore,
    @JsonPropertyDescription("The recovery from a lost quorum that is in progress.")
        @Nullable RecoveryStatus recovery,
    @JsonPropertyDescription("The latest completed recovery from a lost quorum.")
        @Nullable RecoveryStatus lastRecovery,
    @JsonPropertyDescription(
            "Highest revision that the operator has seen. It is set only while there is no quorum.")
        @Nullable Long highestRevision) {

  public static final StoreClusterStatus EMPTY =
      new StoreClusterStatus(
          null, null, null, null, null, null, null, null, null, null, null, null, null, null, null,
          null, null, null, null, null, null, null, null, null, null, null, null);
}
