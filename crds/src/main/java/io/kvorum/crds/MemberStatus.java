package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import org.jspecify.annotations.Nullable;

/// An entry of `status.members`.
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
public record MemberStatus(
    @JsonPropertyDescription(
            "Name of the member. Its Pod, PersistentVolumeClaim and StoreMember have the same name.")
        @Nullable String name,
    @JsonPropertyDescription("Member ID in hexadecimal, as shown by etcdctl member list.")
        @Nullable String memberID,
    @JsonPropertyDescription(
            "Leader, Voter, Learner, or None if the member has not joined yet or has left.")
        @Nullable String role,
    @JsonPropertyDescription("True if the member responds and has a leader.")
        @Nullable Boolean healthy,
    @JsonPropertyDescription("Why the member is unhealthy.") @Nullable String message,
    @JsonPropertyDescription("Version that the member reports.") @Nullable String version,
    @JsonPropertyDescription("Node that runs the member's Pod.") @Nullable String node,
    @JsonPropertyDescription("Size of the member's database, rounded up to a power of two.")
        @Nullable String dbSize,
    @JsonPropertyDescription("Time at which the member stopped responding.")
        @Nullable String downSince) {}
