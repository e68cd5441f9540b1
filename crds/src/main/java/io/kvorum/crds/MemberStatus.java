package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Required;
import io.fabric8.kubernetes.api.model.Quantity;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// An entry of `status.members`.
@ApiType
public record MemberStatus(
    @Required
        @JsonPropertyDescription(
            "Name of the member. Its Pod, PersistentVolumeClaim and StoreMember have the same name.")
        String name,
    @JsonPropertyDescription("Member ID in hexadecimal, as shown by etcdctl member list.")
        @Nullable String memberID,
    @Required @JsonPropertyDescription("None means that the member has not joined yet or has left.")
        Role role,
    @Required @JsonPropertyDescription("True if the member responds and has a leader.")
        boolean healthy,
    @JsonPropertyDescription(
            "True while the member is away for a planned restart, and nothing has gone wrong with it.")
        @Nullable Boolean restarting,
    @JsonPropertyDescription("Why the member is unhealthy.") @Nullable String message,
    @JsonPropertyDescription("Evidence that the member is degraded.") @Nullable String degradation,
    @JsonPropertyDescription("Version that the member reports.") @Nullable String version,
    @JsonPropertyDescription("Node that runs the member's Pod.") @Nullable String nodeName,
    @JsonPropertyDescription(
            "Size of the member's database. It is updated when it has changed by a tenth.")
        @Nullable Quantity databaseSize,
    @JsonPropertyDescription("Time at which the member stopped responding.")
        @Nullable Instant outageStartTime,
    @JsonPropertyDescription(
            "Time from which the operator replaces the member, unless it returns. It is not set if no replacement is planned.")
        @Nullable Instant replacementTime) {
  /// A role of a later operator is read as null, which the API server would reject.
  public MemberStatus {
    role = Objects.requireNonNullElse(role, Role.NONE);
  }

  /// A member's part in the consensus.
  public enum Role implements ApiName {
    LEADER,
    VOTER,
    LEARNER,
    NONE
  }
}
