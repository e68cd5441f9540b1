package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.model.annotation.LabelSelector;
import io.fabric8.kubernetes.model.annotation.StatusReplicas;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// What the operator sees, and the few facts it must not forget (`bootstrapped`, `clusterID`,
/// `lastSerial`, `operation`, `lastOperationID`, `lastReplacement`, `acceptedPod`).
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
public record StoreClusterStatus(
    @JsonPropertyDescription("Generation of the spec that this status describes.")
        @Nullable Long observedGeneration,
    @JsonPropertyDescription(
            "Pending, Bootstrapping, Running, Scaling, Updating, Repairing, QuorumLost,"
                + " Unreachable, Hibernated or Paused.")
        @Nullable String phase,
    @StatusReplicas
        @JsonPropertyDescription("Number of members, including learners and members that are down.")
        @Nullable Integer replicas,
    @JsonPropertyDescription("Number of voting members that answer and see the leader.")
        @Nullable Integer readyReplicas,
    @JsonPropertyDescription("Number of voting members in the store's member list.")
        @Nullable Integer votingMembers,
    @JsonPropertyDescription("How many voting members must answer for a write to succeed.")
        @Nullable Integer quorum,
    @LabelSelector @JsonPropertyDescription("Label selector of the members' Pods.")
        @Nullable String selector,
    @JsonPropertyDescription("ID of the cluster in the store, in hex. Never changes.")
        @Nullable String clusterID,
    @JsonPropertyDescription("Value of --initial-cluster-token for the members.")
        @Nullable String clusterToken,
    @JsonPropertyDescription("True once the cluster was formed; it is never formed again.")
        @Nullable Boolean bootstrapped,
    @JsonPropertyDescription("The highest number given to a member so far.")
        @Nullable Integer lastSerial,
    @JsonPropertyDescription("Name of the leader.") @Nullable String leader,
    @JsonPropertyDescription("Lowest version that a member reports.") @Nullable String version,
    @JsonPropertyDescription("The members, by name.") @Nullable List<MemberStatus> members,
    @JsonPropertyDescription("The change that is under way, if any. There is at most one.")
        @Nullable OperationStatus operation,
    @JsonPropertyDescription("Number of the latest operation; it only grows.")
        @Nullable Long lastOperationID,
    @JsonPropertyDescription("The latest replacement of a failed member.")
        @Nullable ReplacementStatus lastReplacement,
    @JsonPropertyDescription("Alarms raised by members.") @Nullable List<String> alarms,
    @JsonPropertyDescription(
            "Ready, Reconciling, Stalled, Available, QuorumHealthy, Progressing, Degraded,"
                + " MembersUpToDate, ClusterIDConsistent, AlarmsClear, OperatorReachesMembers,"
                + " SpecAccepted, CertificatesReady, SurvivesZoneLoss.")
        @Nullable List<Condition> conditions,
    @JsonPropertyDescription("Healthy, Working, Degraded, Stalled, Down, Unknown or Hibernated.")
        @Nullable String verdict,
    @JsonPropertyDescription(
            "How many more voters may fail, or be drained, before the cluster stops serving.")
        @Nullable Integer mayFail,
    @JsonPropertyDescription(
            "Whether the defaults of spec.tls apply. False for a cluster that was created"
                + " before they existed, until its spec is edited.")
        @Nullable Boolean tlsDefaults,
    @JsonPropertyDescription(
            "For the operator's own use: the last Pod settings that worked, as JSON. A"
                + " lost Pod is recreated from them while the current settings would fail.")
        @Nullable String acceptedPod,
    @JsonPropertyDescription(
            "Feature level of the cluster. It never falls. spec.version can go back to any"
                + " version that knows this level. Absent with upstream etcd.")
        @Nullable Integer featureLevel) {

  public static final StoreClusterStatus EMPTY =
      new StoreClusterStatus(
          null, null, null, null, null, null, null, null, null, null, null, null, null, null, null,
          null, null, null, null, null, null, null, null, null);
}
