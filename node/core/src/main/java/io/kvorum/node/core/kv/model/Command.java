package io.kvorum.node.core.kv.model;

import io.kvorum.node.core.invariant.Invariant;
import java.util.List;

/// The content of a command entry in the log: a change that a member proposes to the cluster.
public sealed interface Command
    permits Command.Put,
        Command.DeleteRange,
        Command.Txn,
        Command.Compact,
        Command.LeaseGrant,
        Command.LeaseRevoke,
        Command.LeaseCheckpoint,
        Command.AlarmRequest,
        Command.MemberAttributes,
        Command.ClusterVersion,
        Command.FeatureLevel,
        Command.ChangeRecords,
        Command.OnBehalf,
        ArchiveCommand,
        AuthCommand,
        StandbyCommand,
        V2Command {

  /// Writes one key. `ignoreValue` and `ignoreLease` keep the current value or lease, so the key
  /// must exist.
  record Put(
      Bytes key,
      Bytes value,
      long lease,
      boolean previousWanted,
      boolean ignoreValue,
      boolean ignoreLease)
      implements Command, Operation {

    public static Put of(Bytes key, Bytes value) {
      return new Put(key, value, 0, false, false, false);
    }
  }

  /// Deletes every key of a range in etcd's notation.
  record DeleteRange(Bytes key, Bytes rangeEnd, boolean previousWanted)
      implements Command, Operation {

    public KeyRange range() {
      return KeyRange.of(key, rangeEnd);
    }
  }

  /// Runs `success` if all compares hold, and `failure` otherwise. All changes share one revision.
  record Txn(List<Compare> compares, List<Operation> success, List<Operation> failure)
      implements Command, Operation {

    public Txn {
      compares = List.copyOf(compares);
      success = List.copyOf(success);
      failure = List.copyOf(failure);
    }

    /// Whether neither branch can write: such a transaction is read from a view, not logged.
    public boolean isReadOnly() {
      return readsOnly(success) && readsOnly(failure);
    }

    private static boolean readsOnly(List<Operation> operations) {
      for (Operation operation : operations) {
        boolean reads =
            switch (operation) {
              case RangeQuery _ -> true;
              case Put _, DeleteRange _ -> false;
              case Txn nested -> nested.isReadOnly();
            };
        if (!reads) {
          return false;
        }
      }
      return true;
    }
  }

  /// Discards every version that is not visible at or after the revision.
  record Compact(long revision) implements Command {}

  /// Registers a lease. The proposer has chosen the id and raised the TTL to its minimum.
  record LeaseGrant(long id, long ttlSeconds) implements Command {}

  /// Revokes a lease and deletes its keys.
  record LeaseRevoke(long id) implements Command {}

  /// Records the remaining time of leases, so that a new leader does not reset them to the full
  /// TTL.
  record LeaseCheckpoint(List<Remaining> leases) implements Command {

    /// The remaining time of one lease.
    public record Remaining(long id, long seconds) {}

    public LeaseCheckpoint {
      leases = List.copyOf(leases);
    }
  }

  /// Lists, raises or clears alarms.
  record AlarmRequest(Alarm.Action action, long memberId, Alarm.Type type) implements Command {}

  /// Publishes a member's name, client URLs and supported versions. It is stored as the record
  /// `RecordNames.attributes(memberId)`, unless the replica rejects it first.
  record MemberAttributes(
      long memberId, String name, List<String> clientUrls, String apiVersion, int featureLevel)
      implements Command {

    public MemberAttributes {
      clientUrls = List.copyOf(clientUrls);
    }
  }

  /// The API version that all members have in common. Stored as the record
  /// `RecordNames.CLUSTER_VERSION`.
  record ClusterVersion(String version) implements Command {}

  /// Raises the feature level, which gates every later change to how entries are applied. It never
  /// lowers the level.
  record FeatureLevel(int level) implements Command {}

  /// Changes named records atomically.
  record ChangeRecords(List<RecordChange> changes) implements Command {

    public ChangeRecords {
      changes = List.copyOf(changes);
    }
  }

  /// A command with the identity of its user. While auth is enabled, a command without this wrapper
  /// is anonymous.
  record OnBehalf(Identity identity, Command command) implements Command {

    public OnBehalf {
      Invariant.check(!(command instanceof OnBehalf), "a command is for one identity");
    }
  }
}
