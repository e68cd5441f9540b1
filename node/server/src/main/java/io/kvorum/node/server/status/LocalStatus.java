package io.kvorum.node.server.status;

import io.kvorum.node.core.health.HealthState;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// A running member's status. Health checks and metrics read it from any thread.
public interface LocalStatus {
  /// Returns the member's current status. It needs no quorum.
  Summary currentStatus();

  /// Returns the counters since the start.
  MemberCounters counters();

  /// Whether a client certificate identifies a user: auth and certificate auth are both enabled.
  boolean certificatesAreUsers();

  /// Reads the store the way a client would: through a quorum when linearizable, else locally.
  /// Completes within the request timeout.
  CompletableFuture<Probe> probe(boolean linearizable);

  /// A linearizable probe that fails at once while the member is degraded or stalled, or awaits its
  /// accounts.
  default CompletableFuture<Probe> probeReadiness() {
    return probe(true);
  }

  /// A snapshot of a member's status.
  ///
  /// @param leaderId 0 if no leader is known
  /// @param clusterVersion absent until the members have agreed on one
  /// @param pendingProposals requests that wait for their entry to be applied
  /// @param liveBytes what would remain of `storeBytesInUse` if all history were compacted
  record Summary(
      long clusterId,
      long memberId,
      long leaderId,
      boolean learner,
      long term,
      long committedIndex,
      long appliedIndex,
      long revision,
      long compactRevision,
      long storeBytes,
      long storeBytesInUse,
      long quotaBytes,
      Optional<String> clusterVersion,
      List<AlarmRaised> alarms,
      int pendingProposals,
      long keys,
      long authRevision,
      int featureLevel,
      long unarchivedRevisions,
      long heldBytes,
      long liveBytes,
      long diskFreeBytes,
      long diskTotalBytes) {
    public boolean leader() {
      return leaderId == memberId;
    }

    /// The alarms that concern this member: those of the whole cluster, and those that name it.
    public List<AlarmRaised> alarmsInEffect() {
      return alarms.stream()
          .filter(alarm -> !alarm.isItsOwn() || alarm.memberId() == memberId)
          .toList();
    }
  }

  /// An alarm of one member.
  ///
  /// @param isItsOwn whether it affects only that member
  record AlarmRaised(long memberId, Kind kind, boolean isItsOwn) {
    /// The type of an alarm.
    public enum Kind {
      NOSPACE,
      CORRUPT
    }
  }

  /// The result of a probe.
  sealed interface Probe {
    /// The read succeeded.
    record Healthy() implements Probe {}

    /// The read failed.
    record Unhealthy(String reason) implements Probe {
      /// The answer of a member with this [HealthState#stall].
      public static Unhealthy stalled(String cause) {
        return new Unhealthy("this member is stalled: " + cause);
      }
    }
  }

  /// Whether the store takes writes only from the follower of an import.
  default boolean isStandby() {
    return false;
  }

  /// Whether it rejects all clients until the accounts are set up.
  default boolean isClosed() {
    return false;
  }

  /// What the member thinks of its own health.
  default HealthState healthState() {
    return HealthState.HEALTHY;
  }
}
