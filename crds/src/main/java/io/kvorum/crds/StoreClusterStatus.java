package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Required;
import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.model.annotation.LabelSelector;
import io.fabric8.kubernetes.model.annotation.StatusReplicas;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The observed state of a cluster. It is only a report: the operator can build it again at any
/// time.
@JsonClassDescription("State of the cluster, as last observed by the operator.")
@ApiType
public record StoreClusterStatus(
    @JsonPropertyDescription(
            "Generation of the spec that this status describes. It is -1 until the operator has seen the object.")
        @Nullable Long observedGeneration,
    @JsonPropertyDescription(
            "When the operator last confirmed this status. It does so once a minute, so a status that is older than two minutes may be wrong. The column STATUS-AGE shows its age.")
        @Nullable Instant observedTime,
    @JsonPropertyDescription("The cluster's state in one word.") @Nullable Health health,
    @JsonPropertyDescription(
            "Ready, Reconciling, Stalled, Available, Degraded, Spread, SpaceAvailable, CertificatesReady and DataLossPossible. Waiting is present during a problem that may end by itself, and Stalled follows after ten minutes.")
        @Nullable List<Condition> conditions,
    @JsonPropertyDescription("What you should know, although the operator goes on.")
        @Nullable List<Finding> warnings,
    @StatusReplicas
        @JsonPropertyDescription("Number of members, including learners and members that are down.")
        @Nullable Integer replicas,
    @JsonPropertyDescription("Number of voting members that respond and have a leader.")
        @Nullable Integer readyReplicas,
    @JsonPropertyDescription("Number of voting members in the store's member list.")
        @Nullable Integer votingReplicas,
    @JsonPropertyDescription(
            "Number of failures that the store would survive now, whichever members, nodes or zones fail or are drained. At 0 the next one can stop it. It is not set without a quorum.")
        @Nullable Integer failuresTolerated,
    @LabelSelector @JsonPropertyDescription("Label selector of the members' Pods.")
        @Nullable String selector,
    @JsonPropertyDescription(
            "Cluster ID in hexadecimal. A restore or a recovery from a lost quorum changes it.")
        @Nullable String clusterID,
    @JsonPropertyDescription("Name of the leader.") @Nullable String leader,
    @JsonPropertyDescription("Lowest version that a member reports.") @Nullable String version,
    @JsonPropertyDescription(
            "Version of the protocol and data format that all members use. It never decreases. You can roll spec.version back to any version that supports this level. It is not set with the engine Etcd.")
        @Nullable Integer featureLevel,
    @JsonPropertyDescription(
            "Share of the quota that the fullest member's data takes, rounded down to a multiple of 5. History that is compacted under pressure does not count. It is not set while no member reports its size.")
        @Nullable Integer quotaUsedPercent,
    @JsonPropertyDescription(
            "Time at which the first of the members' certificates or their CAs expires. It is not set without TLS.")
        @Nullable Instant certificateExpirationTime,
    @JsonPropertyDescription("Status of each member.") @Nullable List<MemberStatus> members,
    @JsonPropertyDescription(
            "The membership change or restart in progress. Only one runs at a time.")
        @Nullable Change change,
    @JsonPropertyDescription(
            "Time at which the next maintenance window opens. It is set only while members wait for it. To restart them now, run kubectl kvorum rollout.")
        @Nullable Instant nextMaintenanceTime,
    @JsonPropertyDescription("The latest replacement of a member.")
        @Nullable Replacement lastReplacement,
    @JsonPropertyDescription(
            "The data that the latest restore or recovery started the cluster with.")
        @Nullable RestoredData restoredFrom,
    @JsonPropertyDescription(
            "How far a standby has followed its source. It is absent once the cluster takes writes.")
        @Nullable StandbyStatus standby,
    @JsonPropertyDescription(
            "The client TLS and the authentication that apply: those of the spec, and what the cluster keeps where the spec is silent.")
        @Nullable Access access) {
  public static final StoreClusterStatus EMPTY =
      new StoreClusterStatus(
          null, null, null, null, null, null, null, null, null, null, null, null, null, null, null,
          null, null, null, null, null, null, null, null);

  /// Leaves out a warning without a reason, and a change without a type. A value of a later
  /// operator is read as null, and with such a part the API server would reject the whole status.
  public StoreClusterStatus {
    if (warnings != null) {
      warnings = warnings.stream().filter(each -> Objects.nonNull(each.reason())).toList();
    }
    if (change != null && Objects.isNull(change.type())) {
      change = null;
    }
  }

  /// Whether the operator saw a quorum.
  public boolean hasQuorum() {
    return failuresTolerated != null;
  }

  /// A change in progress.
  @ApiType
  public record Change(
      @Required
          @JsonPropertyDescription(
              "What is changed. UpdateMember is a restart with a new Pod spec.")
          ChangeType type,
      @Required @JsonPropertyDescription("Name of the member that is changed.") String member,
      @Required @JsonPropertyDescription("Time at which the change started.") Instant startTime,
      @Required @JsonPropertyDescription("Why it was started.") String cause,
      @Required @JsonPropertyDescription("How far the change is, and what it waits for.")
          String message) {}

  /// A replacement of a member.
  @ApiType
  public record Replacement(
      @Required @JsonPropertyDescription("Name of the member that was replaced.") String member,
      @Required @JsonPropertyDescription("Time at which the replacement started.") Instant time,
      @Required @JsonPropertyDescription("Why the member was replaced.") String cause) {}

  /// The progress of an import.
  @ApiType
  public record StandbyStatus(
      @Required @JsonPropertyDescription("Revision up to which the standby has the source's data.")
          long revision,
      @JsonPropertyDescription(
              "The standby has every write that the source acknowledged before this time.")
          @Nullable Instant time,
      @Required
          @JsonPropertyDescription("Revisions that the source was ahead when it was last asked.")
          long lagRevisions,
      @JsonPropertyDescription("How many seconds the standby is behind: the age of the field time.")
          @Nullable Long lagSeconds,
      @Required @JsonPropertyDescription("Version of the source; empty until it has answered.")
          String sourceVersion,
      @Required @JsonPropertyDescription("Whether the source has authentication enabled.")
          boolean sourceAuthEnabled,
      @JsonPropertyDescription("Tenants of the source, as NAMESPACE:PREFIX.")
          @Nullable List<String> sourceTenants,
      @Required
          @JsonPropertyDescription(
              "Number of the source's alarms. The one that a cut-over raises to stop its writes is not counted.")
          int sourceAlarms,
      @JsonPropertyDescription("Number of voting members of the source.") int sourceVoters,
      @JsonPropertyDescription(
              "Size of the largest database among the voters of etcd 3.4 or 3.5, once each has answered.")
          @Nullable Long sourceDatabaseBytes) {}
}
