package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Max;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import io.fabric8.kubernetes.api.model.Quantity;
import org.jspecify.annotations.Nullable;

/// `spec.config`: the configuration of the store. It has no free-form flags, because the operator
/// manages names, addresses and bootstrapping.
@ApiType
@ValidationRule(
    value =
        "self.electionTimeout >= self.heartbeatInterval + self.heartbeatInterval + self.heartbeatInterval + self.heartbeatInterval + self.heartbeatInterval",
    message = "electionTimeout must be at least five times heartbeatInterval")
public record ConfigSpec(
    @JsonPropertyDescription(
            "Storage quota for keys and their history, such as 8Gi. The store rejects writes when it exceeds the quota. It must be less than storage.size. Default: half of storage.size, or a quarter for the engine Etcd, and at most 8Gi.")
        @Nullable Quantity quotaBackendBytes,
    @Default("100ms")
        @Pattern(Api.DURATION)
        @Size(max = 28)
        @ValidationRule(value = "self >= duration('1ms')", message = "must be at least 1ms")
        @JsonPropertyDescription("Interval between the leader's heartbeats.")
        String heartbeatInterval,
    @Default("1s")
        @Pattern(Api.DURATION)
        @Size(max = 28)
        @ValidationRule(value = "self <= duration('50s')", message = "must be at most 50s")
        @JsonPropertyDescription(
            "How long a follower waits for a heartbeat before it starts an election. It must be at least five times heartbeatInterval and at most 50s.")
        String electionTimeout,
    @Default("1572864")
        @Min(1024)
        @JsonPropertyDescription(
            "Maximum size of a client request in bytes. Above 2 MiB, the memory limit must allow it: 1Gi allows 10 MiB.")
        Long maxRequestBytes,
    @Default("128")
        @Min(1)
        @JsonPropertyDescription("Maximum number of operations in a transaction.")
        Integer maxTxnOps,
    @Default("{}") @JsonPropertyDescription("Automatic compaction of old revisions.")
        AutoCompaction autoCompaction,
    @Min(1)
        @Max(1000)
        @JsonPropertyDescription(
            "Keeps a rollback possible by limiting status.featureLevel, which otherwise rises after an upgrade and then shuts out older versions. Set it to the current level when you upgrade spec.version, and remove it afterwards. The engine Etcd ignores it. Default: no limit.")
        @Nullable Integer maxFeatureLevel,
    @JsonPropertyDescription(
            "What the members record in their audit log. Administration covers logins, users, roles, members, alarms, compactions, snapshots and each denied call. Writes adds each change of a key or a lease. It needs the engine Kvorum. Default: None.")
        @Nullable AuditLevel auditLevel) {

  /// What the audit log records.
  public enum AuditLevel implements ApiName {
    NONE,
    ADMINISTRATION,
    WRITES
  }

  /// What decides which revisions are compacted.
  public enum CompactionMode implements ApiName {
    PRESSURE,
    PERIODIC,
    REVISION,
    NONE
  }

  /// How much history is kept.
  @ApiType
  @ValidationRule(
      value = "(self.mode == 'Revision') == has(self.revisions)",
      message = "revisions is required when mode is Revision, and not allowed otherwise")
  public record AutoCompaction(
      @Default("Pressure")
          @JsonPropertyDescription(
              "Pressure keeps history until the store nears its quota, and then drops the oldest. Periodic keeps the history of a period of time, and Revision a number of revisions. None keeps it until a client compacts it; without such a client the store fills up.")
          CompactionMode mode,
      @Default("2m")
          @Pattern(Api.DURATION)
          @Size(max = 28)
          @ValidationRule(value = "self >= duration('1s')", message = "must be at least 1s")
          @JsonPropertyDescription(
              "The period to keep if mode is Periodic. If mode is Pressure, the period that is never compacted.")
          String retention,
      @Min(1) @JsonPropertyDescription("The number of revisions to keep if mode is Revision.")
          @Nullable Long revisions) {}
}
