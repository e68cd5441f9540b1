package io.kvorum.node.core.kv.model;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// The result of a command or read: a response, or one of the failures that clients expect.
///
/// `revision` goes into the response header. It is the store's revision after the command.
public sealed interface Outcome {

  /// A successful response.
  sealed interface Success extends Outcome {
    long revision();
  }

  /// The response to one operation of a transaction. Its revision goes into the inner response
  /// header, and is one higher from the transaction's first write on.
  sealed interface OperationSuccess extends Success {}

  /// A rejection. Nothing was changed by the command.
  sealed interface Failure extends Outcome {}

  record Ranged(long revision, RangeResult result) implements OperationSuccess {}

  record PutDone(long revision, @Nullable KeyValue previous) implements OperationSuccess {}

  record Deleted(long revision, long count, List<KeyValue> previous) implements OperationSuccess {}

  /// The revision of a nested transaction is 0: etcd leaves its header empty.
  record TxnDone(long revision, boolean succeeded, List<OperationSuccess> responses)
      implements OperationSuccess {

    public TxnDone atRevision(long newRevision) {
      return new TxnDone(newRevision, succeeded, responses);
    }
  }

  /// The compact revision is set and will be durable with the batch; removal happens later.
  record Compacted(long revision, long compactRevision) implements Success {}

  record LeaseGranted(long revision, Lease lease) implements Success {}

  /// `keys` is the number of keys that were deleted with the lease.
  record LeaseRevoked(long revision, long id, long keys) implements Success {}

  /// The keys that are attached to a lease.
  record Attached(long revision, List<Bytes> keys) implements Success {}

  /// Leases that no longer exist are omitted, and so are the tenants.
  record LeaseCheckpointed(long revision, List<Lease> leases) implements Success {}

  /// The alarms that match a listing, or the one that was raised or cleared.
  record Alarms(long revision, List<Alarm> alarms) implements Success {}

  /// The new feature level.
  record FeatureLevelSet(long revision, int level) implements Success {}

  /// A page of history, complete up to the start of the next page (exclusive).
  ///
  /// @param nextSub 0 if the next page starts at a revision boundary
  record EventPage(long revision, List<Event> events, long nextRevision, int nextSub)
      implements Success {}

  /// The write succeeded, but its response did not fit in memory.
  ///
  /// @param before the revision that it found; the same as `revision` if it changed nothing
  record ResponseOmitted(long revision, long before) implements Success {
    public static ResponseOmitted of(OperationSuccess done) {
      return new ResponseOmitted(done.revision(), done.revision() - (hasChanged(done) ? 1 : 0));
    }

    private static boolean hasChanged(OperationSuccess done) {
      return switch (done) {
        case Ranged _ -> false;
        case PutDone _ -> true;
        case Deleted deleted -> deleted.count() > 0;
        case TxnDone txn -> txn.responses().stream().anyMatch(ResponseOmitted::hasChanged);
      };
    }
  }

  /// A checksum over every version of every key that is retained up to `hashedRevision`.
  ///
  /// @param nextSlice if it covers only a slice of the older versions, where the next one begins
  record Hashed(long revision, long hashedRevision, long compactRevision, int hash, long nextSlice)
      implements Success {}

  /// Named records were changed, or the entry held no command at all.
  record Recorded(long revision) implements Success {}

  /// A hold was placed, moved or released.
  record HoldsChanged(long revision) implements Success {}

  /// The end of a [StandbyCommand].
  ///
  /// @param leases those that it has set, as in [StandbyCommand.SetLeases]
  record StandbyUpdated(long revision, Result result, Standby.Mode mode, List<Lease> leases)
      implements Success {
    /// After a mismatch the store has the revisions before the one that does not fit.
    public enum Result {
      APPLIED,
      CONFLICT,
      MISMATCH
    }
  }

  /// Users or roles were changed, or were already as requested.
  record AccountsChanged(long revision) implements Success {}

  /// A token was issued. The digest identifies it. `index` is the entry's log index.
  record Authenticated(long revision, String user, Bytes tokenDigest, long authRevision, long index)
      implements Success {}

  /// An API v2 node was changed or read. `index` is the v2 index.
  ///
  /// @param ended the paths of all nodes that were removed; null if there were too many to hold
  record V2Done(long revision, long index, V2Event event, @Nullable List<String> ended)
      implements Success {}

  /// An API v2 node was changed, but its previous value did not fit in memory.
  record V2ResponseOmitted(long revision) implements Success {}

  /// API v2 nodes expired. There is one `V2Done` for each, or null if there were too many to hold.
  record V2Expired(long revision, @Nullable List<V2Done> ended) implements Success {}

  /// The entry is at or below the applied index, so it was skipped.
  record AlreadyApplied(long revision) implements Success {}

  /// A read below, or a compaction at or below, the compact revision.
  record RevisionCompacted(long compactRevision) implements Failure {}

  /// A read or compaction above the current revision.
  record FutureRevision(long currentRevision) implements Failure {}

  /// A put with `ignoreValue` or `ignoreLease` found no key. Also used for an empty operation.
  record KeyNotFound() implements Failure {}

  record LeaseNotFound(long id) implements Failure {}

  record LeaseExists(long id) implements Failure {}

  record LeaseTtlTooLarge(long ttlSeconds) implements Failure {}

  /// The cluster has [Hold#MAX_HOLDS] holds already.
  record TooManyHolds() implements Failure {}

  /// A member has raised NO_SPACE.
  record NoSpace() implements Failure {}

  /// A write needs more of a [Tenant]'s quota than is left. All figures are bytes.
  record TenantFull(long used, long quota, long needed) implements Failure {}

  /// A tenant has [Tenant#MAX_LEASES].
  record TenantOutOfLeases() implements Failure {}

  /// A member has raised CORRUPT.
  record Corrupt() implements Failure {}

  record EmptyKey() implements Failure {}

  record ValueProvided() implements Failure {}

  record LeaseProvided() implements Failure {}

  record DuplicateKey() implements Failure {}

  record TooManyOperations(int limit) implements Failure {}

  /// The response does not fit in memory. Only reads fail this way: a command's effect never
  /// depends on a member's memory.
  record ResponseTooLarge() implements Failure {}

  /// A transaction exceeds its read limit, see [TxnWork].
  record TooMuchWork() implements Failure {}

  /// The first revision asked for has more changes than a page may hold.
  record RevisionOversized(long revision) implements Failure {}

  /// Users, roles and permissions do not allow it.
  record Unauthorized(AuthRejection reason) implements Failure {}

  /// An API v2 request was rejected. `index` is the v2 index.
  ///
  /// @param cause the offending path or the failed comparison
  record V2Rejected(V2Event.Action action, V2Rejection reason, String cause, long index)
      implements Failure {}

  /// The entry holds no valid command. Only the applied index advances.
  record Unreadable(String reason) implements Failure {}

  /// The entry needs a feature level that the cluster has not reached.
  record FeatureLevelTooLow(int required, int current) implements Failure {}
}
