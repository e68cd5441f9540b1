package io.kvorum.node.core.kv.read;

import io.kvorum.node.core.kv.auth.Access;
import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.model.Alarm;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Compare;
import io.kvorum.node.core.kv.model.EventQuery;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.core.kv.model.KeyValue;
import io.kvorum.node.core.kv.model.Lease;
import io.kvorum.node.core.kv.model.NamedRecord;
import io.kvorum.node.core.kv.model.Operation;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.RangeQuery;
import io.kvorum.node.core.kv.model.RangeResult;
import io.kvorum.node.core.kv.model.ResponseBudget;
import io.kvorum.node.core.kv.model.Standby;
import io.kvorum.node.core.kv.model.Tenant;
import io.kvorum.node.core.kv.model.TxnWork;
import io.kvorum.node.core.kv.store.AppliedState;
import io.kvorum.node.core.kv.store.CompactionProgress;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.KvStore.Space;
import io.kvorum.node.core.kv.store.MetaRows;
import io.kvorum.node.core.kv.store.RecentRevisions;
import io.kvorum.node.core.kv.store.RecentVersions;
import io.kvorum.node.core.kv.store.Rows;
import io.kvorum.node.core.kv.store.StandbyRows;
import io.kvorum.node.core.kv.store.Tally;
import io.kvorum.node.core.kv.store.TenantUsage;
import io.kvorum.node.core.kv.v2.V2Store;
import io.kvorum.node.core.kv.v2.V2View;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// An immutable view of the state after one applied batch. Any number of threads may read it while
/// writes continue.
///
/// Views are reference-counted: a reader retains the view, reads, and closes it. `maybeRetain`
/// fails if the last reader has closed it; the reader then takes the newer view.
public final class ReadView implements AutoCloseable, Access.Leases {

  /// A store without a single key still has rows of its own.
  private static final long BASE_BYTES = 4_096;

  private static final int SAMPLED_KEYS = 4;

  private final KvStore.Snapshot snapshot;
  private final AppliedState state;
  private final Facts facts;
  private final PresentKeys present;

  public ReadView(
      KvStore.Snapshot snapshot,
      AppliedState state,
      Facts facts,
      KeyCounts counts,
      RecentVersions.View recent) {
    this.snapshot = snapshot;
    this.state = state;
    this.facts = facts;
    present = new PresentKeys(snapshot, counts, recent);
  }

  /// The state that is kept in memory.
  public record Facts(List<Alarm> alarms, Accounts accounts, RecentRevisions revisions) {}

  /// Retains the view for one more reader, unless the last one has already closed it.
  public boolean maybeRetain() {
    return snapshot.maybeRetain();
  }

  @Override
  public void close() {
    snapshot.close();
  }

  /// The current revision: the one in the response header.
  public long revision() {
    return state.revision();
  }

  /// The lowest revision that can be read; -1 before the first compaction.
  public long compactRevision() {
    return state.compactRevision();
  }

  public long appliedIndex() {
    return state.appliedIndex();
  }

  /// The revision after the entry at this index, if that was applied a moment ago.
  public OptionalLong revisionAt(long index) {
    return facts.revisions().at(index, state);
  }

  public long appliedTerm() {
    return state.appliedTerm();
  }

  public int featureLevel() {
    return state.featureLevel();
  }

  /// The size of the retained keys, values and history. The quota applies to this number.
  public long bytesInUse() {
    return BASE_BYTES + retained().cost();
  }

  /// What would remain of [#bytesInUse] if all history were compacted.
  public long liveBytes() {
    return BASE_BYTES + state.sizes().added().cost() - obsoleteBytes();
  }

  /// The size of all current keys without their values, and about 30 bytes more for each.
  public long liveKeyBytes() {
    Tally live = state.sizes().added().minus(state.sizes().obsolete());
    // The quota counts a key twice, and a backup has it once.
    return live.cost() - live.backupBytes();
  }

  /// The size of all history so far, whether it is compacted or not. It never shrinks.
  public long obsoleteBytes() {
    return state.sizes().obsolete().cost();
  }

  /// The number of keys that exist.
  public long keys() {
    return present.counts().total();
  }

  /// Answers a range without a memory limit: `Ranged`, `RevisionCompacted` or `FutureRevision`.
  public Outcome range(RangeQuery query, PageCounts counts) {
    return range(query, counts, ResponseBudget.ENDLESS);
  }

  /// Answers a range: as above, or `ResponseTooLarge`.
  public Outcome range(RangeQuery query, PageCounts counts, ResponseBudget room) {
    var kvs = new ArrayList<KeyValue>();
    Outcome outcome = range(query, counts, room, kvs::add);
    return outcome instanceof Outcome.Ranged(long revision, RangeResult found)
        ? new Outcome.Ranged(revision, new RangeResult(kvs, found.more(), found.count()))
        : outcome;
  }

  /// Answers a range as above, but passes its key-values to the sink. The result lists none.
  public Outcome range(
      RangeQuery query, PageCounts counts, ResponseBudget room, Consumer<KeyValue> sink) {
    Outcome.Failure rejection = readable().rejection(query.revision());
    if (rejection != null) {
      return rejection;
    }
    long read = revisionOf(query);
    RangeResult result = new RangeRead(keysOf(read), query, room, sink).read(read, counts);
    return result == null ? new Outcome.ResponseTooLarge() : new Outcome.Ranged(revision(), result);
  }

  /// The revision that a query reads, if this view can answer it.
  public long revisionOf(RangeQuery query) {
    return query.revision() > 0 ? Math.min(query.revision(), revision()) : revision();
  }

  Keyspace keysOf(long readable) {
    return readable < revision() ? past(readable) : present;
  }

  /// Whether a range has any keys at a readable revision.
  public boolean hasKeys(KeyRange range, long revision) {
    if (range.isEmpty()) {
      return false;
    }
    try (KeyWalk walk = keysOf(revision).walk(range)) {
      return walk.next();
    }
  }

  /// Answers a transaction that only reads: `TxnDone`, the failure of one of its ranges,
  /// `ResponseTooLarge` or `TooMuchWork`.
  public Outcome txn(Command.Txn txn, PageCounts counts, ResponseBudget room) {
    return txn(txn, (view, query) -> view.range(query, counts, room));
  }

  /// As above, but has a function answer the ranges, in the order of their responses.
  public Outcome txn(Command.Txn txn, BiFunction<ReadView, RangeQuery, Outcome> ranges) {
    return withReadLimit(txn, limited -> new TxnRead(limited, ranges).answer(txn));
  }

  /// Reads through a view with a transaction's read limit. Beyond it the outcome is `TooMuchWork`.
  Outcome withReadLimit(Command.Txn txn, Function<ReadView, Outcome> read) {
    try {
      return read.apply(TxnWork.of(txn).isLightweight() ? this : metered());
    } catch (MeteredSnapshot.Exhausted _) {
      return new Outcome.TooMuchWork();
    }
  }

  /// Counts work against the read limit, if this view has one, that no read of it shows.
  void charge(long rows, long bytes) {
    if (snapshot instanceof MeteredSnapshot meter) {
      meter.charge(rows, bytes);
    }
  }

  /// Returns this view for a thread that must not wait; see [KvStore.Snapshot#cached]. Do not
  /// retain or close the result.
  public ReadView cached() {
    return new ReadView(snapshot.cached(), state, facts, present.counts(), present.recent());
  }

  /// Returns this view with a read limit. Do not close the result.
  private ReadView metered() {
    var meter = new MeteredSnapshot(snapshot, keys(), bytesInUse());
    return new ReadView(meter, state, facts, present.counts(), RecentVersions.View.NONE);
  }

  /// Estimates the rows that the query scans, without reading any. A caller that must not block
  /// uses it to hand off large reads.
  public long maxRowsOf(RangeQuery query) {
    KeyRange range = query.range();
    if (range.isEmpty() || query.rangeEnd().isEmpty()) {
      return 1;
    }
    if (revisionOf(query) < revision()) {
      // The counts know nothing of the keys that were deleted since, or of old versions.
      return retained().rows();
    }
    long inRange = present.counts().estimate(range);
    if (!query.countOnly() && !query.endsAtLimit()) {
      return inRange;
    }
    long shown = query.countOnly() ? 0 : Math.min(query.limit(), inRange);
    // A count walks parts of two buckets.
    return shown + Math.min(2 * KeyCounts.MAX_BUCKET, inRange);
  }

  /// Guesses the memory that a plain range takes from its first current keys; 0 for other queries.
  public long estimateBytes(RangeQuery query) {
    if (query.countOnly()
        || query.keysOnly()
        || !query.filter().isNone()
        || query.range().isEmpty()) {
      return 0;
    }
    long keys =
        Math.min(
            present.counts().estimate(query.range()),
            query.limit() > 0 ? query.limit() : Long.MAX_VALUE);
    long least = keys > SAMPLED_KEYS ? Integer.MAX_VALUE : 0;
    try (KeyWalk walk = present.walk(query.range())) {
      for (int i = 0; i < SAMPLED_KEYS && least > 0; i++) {
        least =
            Math.min(
                least, walk.next() ? ResponseBudget.OVERHEAD_BYTES + walk.head().valueLength() : 0);
      }
    }
    return keys * least;
  }

  public long maxRowsOf(Command.Txn txn) {
    long rows = 0;
    for (Compare compare : txn.compares()) {
      rows += compare.rangeEnd().isEmpty() ? 1 : present.counts().estimate(compare.range());
    }
    return rows + Math.max(maxRowsOf(txn.success()), maxRowsOf(txn.failure()));
  }

  private long maxRowsOf(List<Operation> operations) {
    long rows = 0;
    for (Operation operation : operations) {
      rows +=
          switch (operation) {
            case RangeQuery range -> maxRowsOf(range);
            case Command.Put _ -> 1;
            case Command.DeleteRange delete -> present.counts().estimate(delete.range());
            case Command.Txn nested -> maxRowsOf(nested);
          };
    }
    return rows;
  }

  /// History: `EventPage`, `RevisionCompacted` when it no longer reaches back that far, or
  /// `RevisionOversized`.
  public Outcome events(EventQuery query) {
    return query.fromRevision() < compactRevision()
        ? new Outcome.RevisionCompacted(compactRevision())
        : new EventRead(this, query).page();
  }

  /// Iterates over all retained changes in history order. Close the walk before the view.
  public HistoryWalk history() {
    long compacted = compactRevision();
    boolean isRemoved = CompactionProgress.read(snapshot).removed() >= compacted;
    return new HistoryWalk(
        snapshot.passing(Space.HISTORY),
        change ->
            isRemoved
                || change.main() > compacted
                || (change.isDeletion()
                    ? change.main() == compacted
                    : past(compacted).shows(change, present.head(change.key()))));
  }

  /// The changes, holds and revision clock, for incremental backups.
  public ArchiveView archive() {
    return new ArchiveView(snapshot, state);
  }

  /// The size of what [#history] yields.
  public Tally retained() {
    return state.sizes().retained();
  }

  /// The compact revision up to which obsolete versions are deleted, unless a hold keeps them.
  public long removedUpTo() {
    return CompactionProgress.read(snapshot).finished();
  }

  /// A checksum over the history up to a revision (0: the current one), equal on all members that
  /// have it: `Hashed`, `RevisionCompacted` or `FutureRevision`. Reads everything: slow.
  public Outcome hash(long revision) {
    return hash(revision, HashScope.ALL, () -> true).orElseThrow();
  }

  /// As above, but for a scope. It gives up as soon as the hash is not wanted any more.
  public Optional<Outcome> hash(long revision, HashScope scope, BooleanSupplier isWanted) {
    Outcome.Failure rejection = readable().rejection(revision);
    if (rejection != null) {
      return Optional.of(rejection);
    }
    return new HistoryHash(this, revision <= 0 ? revision() : revision, isWanted).of(scope);
  }

  @Override
  public Optional<Lease> lease(long id) {
    byte[] key = Rows.leaseKey(id);
    return Optional.ofNullable(snapshot.get(Space.LEASE, key)).map(row -> Rows.lease(key, row));
  }

  /// All leases, by id.
  public List<Lease> leases() {
    var leases = new ArrayList<Lease>();
    forEachLease(leases::add);
    return leases;
  }

  public void forEachLease(Consumer<Lease> visitor) {
    MetaRows.forEachLease(snapshot, visitor);
  }

  /// The keys attached to a lease, sorted: `Attached`, or `ResponseTooLarge`.
  public Outcome attached(long lease, ResponseBudget room) {
    var keys = new ArrayList<Bytes>();
    boolean all =
        allAttached(
            lease,
            key -> keys.add(key) && room.tryAcquire(ResponseBudget.OVERHEAD_BYTES + key.length()));
    return all ? new Outcome.Attached(revision(), keys) : new Outcome.ResponseTooLarge();
  }

  /// The number of keys attached to a lease. It stops counting at a positive limit.
  public long countAttached(long lease, long limit) {
    long[] count = {0};
    boolean _ = allAttached(lease, _ -> ++count[0] < limit);
    return count[0];
  }

  @Override
  public boolean allWithin(long lease, Function<Bytes, @Nullable KeyRange> ranges) {
    return MetaRows.allWithin(snapshot, lease, ranges);
  }

  /// Whether all keys attached to a lease match the predicate.
  public boolean allAttached(long lease, Predicate<Bytes> predicate) {
    return MetaRows.allAttached(snapshot, lease, Bytes.EMPTY, (key, _) -> predicate.test(key));
  }

  /// The alarms that are raised, sorted.
  public List<Alarm> alarms() {
    return facts.alarms();
  }

  /// The users and roles, and whether auth is enabled.
  public Accounts accounts() {
    return facts.accounts();
  }

  public Standby standby() {
    return StandbyRows.read(snapshot);
  }

  /// See [Standby.Mode#DRAINING].
  public List<Lease> pinnedLeases() {
    return StandbyRows.pinned(snapshot);
  }

  public TenantUsage usage(Tenant tenant) {
    return TenantUsage.read(snapshot, tenant.prefix());
  }

  public Optional<Bytes> record(Bytes name) {
    byte[] row = Rows.meta('r', name.array());
    return Optional.ofNullable(snapshot.get(Space.META, row)).map(Bytes::wrap);
  }

  /// The records whose names start with the prefix, sorted by name.
  public List<NamedRecord> records(Bytes prefix) {
    return MetaRows.records(snapshot, prefix);
  }

  /// The tree of API v2.
  public V2View v2() {
    return V2Store.view(snapshot);
  }

  KvStore.Reader reader() {
    return snapshot;
  }

  public PresentKeys present() {
    return present;
  }

  PastKeys past(long revision) {
    return new PastKeys(present, revision, revision());
  }

  ReadableRevisions readable() {
    return new ReadableRevisions(compactRevision(), revision());
  }
}
