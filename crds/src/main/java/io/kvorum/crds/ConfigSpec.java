package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Max;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import org.jspecify.annotations.Nullable;

/// `spec.config`: the configuration of the store. It has no free-form flags, because the operator
/// manages names, addresses and bootstrapping.
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
@ValidationRule(
    value =
        "duration(self.electionTimeout) >= duration(self.heartbeatInterval)"
            + " + duration(self.heartbeatInterval) + duration(self.heartbeatInterval)"
            + " + duration(self.heartbeatInterval) + duration(self.heartbeatInterval)",
    message =
        "spec.config.electionTimeout: must be at least five times spec.config.heartbeatInterval")
@ValidationRule(
    value = "duration(self.electionTimeout) <= duration('50s')",
    message = "spec.config.electionTimeout: must be at most 50s")
public record ConfigSpec(
    @Size(max = 32)
        @Pattern("^[1-9][0-9]*(Ki|Mi|Gi|Ti|k|M|G|T)?$")
        @JsonPropertyDescription(
            "Storage quota for keys and their history, such as 8Gi. The store rejects"
                + " writes when it exceeds the quota. Default: 2Gi.")
        @Nullable String quotaBackendBytes,
    @Default("100ms")
        @Size(max = 16)
        @Pattern("^[1-9][0-9]*(ms|s)$")
        @JsonPropertyDescription("Interval between the leader's heartbeats.")
        @Nullable String heartbeatInterval,
    @Default("1s")
        @Size(max = 16)
        @Pattern("^[1-9][0-9]*(ms|s)$")
        @JsonPropertyDescription(
            "How long a follower waits for a heartbeat before it starts an election. Must"
                + " be at least five times heartbeatInterval and at most 50s.")
        @Nullable String electionTimeout,
    @Min(1)
        @JsonPropertyDescription(
            "Number of log entries between snapshots. Applies only to upstream etcd.")
        @Nullable Long snapshotCount,
    @Min(1) @JsonPropertyDescription("Maximum size of a client request in bytes. Default: 1572864.")
        @Nullable Long maxRequestBytes,
    @Min(1) @JsonPropertyDescription("Maximum number of operations in a transaction. Default: 128.")
        @Nullable Integer maxTxnOps,
    @JsonPropertyDescription(
            "Automatic compaction of old revisions. Default: revisions are kept until a"
                + " client compacts them.")
        @Nullable AutoCompactionSpec autoCompaction,
    @Min(1)
        @Max(1000)
        @JsonPropertyDescription(
            "Upper limit for status.featureLevel. To keep a rollback possible, set it to"
                + " the current level when you upgrade spec.version, and remove it afterwards."
                + " Upstream etcd ignores it. Default: no limit.")
        @Nullable Integer maxFeatureLevel) {}
