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

/// Settings of the store. The set is closed: names, addresses and bootstrap belong to the operator.
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
@ValidationRule(
    value =
        "duration(self.electionTimeout) >= duration(self.heartbeatInterval)"
            + " + duration(self.heartbeatInterval) + duration(self.heartbeatInterval)"
            + " + duration(self.heartbeatInterval) + duration(self.heartbeatInterval)",
    message = "spec.config.electionTimeout: at least five times spec.config.heartbeatInterval")
@ValidationRule(
    value = "duration(self.electionTimeout) <= duration('50s')",
    message = "spec.config.electionTimeout: at most 50s")
public record ConfigSpec(
    @Size(max = 32)
        @Pattern("^[1-9][0-9]*(Ki|Mi|Gi|Ti|k|M|G|T)?$")
        @JsonPropertyDescription(
            "The store refuses writes when its keys and their history take more than"
                + " this, such as 8Gi. Default: 2Gi.")
        @Nullable String quotaBackendBytes,
    @Default("100ms")
        @Size(max = 16)
        @Pattern("^[1-9][0-9]*(ms|s)$")
        @JsonPropertyDescription("Time between two heartbeats of the leader.")
        @Nullable String heartbeatInterval,
    @Default("1s")
        @Size(max = 16)
        @Pattern("^[1-9][0-9]*(ms|s)$")
        @JsonPropertyDescription(
            "How long a follower waits for a heartbeat before it starts an election. At"
                + " least five times heartbeatInterval, and at most 50s.")
        @Nullable String electionTimeout,
    @Min(1)
        @JsonPropertyDescription("Log entries between two snapshots. Only upstream etcd uses it.")
        @Nullable Long snapshotCount,
    @Min(1) @JsonPropertyDescription("Largest request in bytes. Default: 1572864.")
        @Nullable Long maxRequestBytes,
    @Min(1)
        @JsonPropertyDescription("Largest number of operations in one transaction. Default: 128.")
        @Nullable Integer maxTxnOps,
    @JsonPropertyDescription(
            "Lets the store delete old revisions by itself. Default: it keeps them until"
                + " a client compacts.")
        @Nullable AutoCompactionSpec autoCompaction,
    @Min(1)
        @Max(1000)
        @JsonPropertyDescription(
            "The feature level does not rise above this. Set it to status.featureLevel when you"
                + " raise spec.version: you can then go back until you remove it. Upstream etcd"
                + " ignores it. Default: no limit.")
        @Nullable Integer maxFeatureLevel) {}
