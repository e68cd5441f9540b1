package io.kvorum.node.core.kv.apply;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.model.Alarm;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Event;
import io.kvorum.node.core.kv.model.KeyFilter;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.core.kv.model.KeyValue;
import io.kvorum.node.core.kv.model.Lease;
import io.kvorum.node.core.kv.model.RecordChange;
import io.kvorum.node.core.kv.model.Tenant;
import io.kvorum.node.core.kv.read.HistoryRow;
import io.kvorum.node.core.kv.read.HistoryWalk;
import io.kvorum.node.core.kv.read.KeyCounts;
import io.kvorum.node.core.kv.read.KeyValueFormat;
import io.kvorum.node.core.kv.read.KeyWalk;
import io.kvorum.node.core.kv.read.Keyspace;
import io.kvorum.node.core.kv.read.PastKeys;
import io.kvorum.node.core.kv.read.PresentKeys;
import io.kvorum.node.core.kv.store.AppliedState;
import io.kvorum.node.core.kv.store.HistorySizes;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.KvStore.Space;
import io.kvorum.node.core.kv.store.MetaRows;
import io.kvorum.node.core.kv.store.PartialEntry;
import io.kvorum.node.core.kv.store.RecentVersions;
import io.kvorum.node.core.kv.store.Rows;
import io.kvorum.node.core.kv.store.StoredVersion;
import io.kvorum.node.core.kv.store.Tally;
import io.kvorum.node.core.kv.store.TenantUsage;
import io.kvorum.node.core.kv.store.Trail;
import io.kvorum.node.core.kv.store.WouldWaitException;
import io.kvorum.node.core.kv.v2.V2Store;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The state during a batch: the batch's changes on top of the store.
///
/// Each command sees the commands before it. LIVE rows are buffered and written once, however often
/// a key changes. Rows that a batch does not read (VERSIONS, HISTORY, LEASE_KEYS) go straight into
/// the store's batch; a command that needs them calls `commit` first.
///
/// All that it holds is counted in bytes. Memory stays bounded if a command calls `maybeCommitPart`
/// between any two changes. A large value is read only if somebody needs it.
final class Workspace implements Keyspace {
  final WriteCounts writeCounts = new WriteCounts();

  /// The state of one key during the batch.
  private static final class Cell {
    @Nullable StoredVersion current;
    boolean changed;

    /// The row of a changed key that exists, once it is in the store's batch.
    byte @Nullable [] row;

    /// The revision of the last change in this batch, and the version before that revision.
    long changedAt;

    @Nullable StoredVersion before;

    Cell(@Nullable StoredVersion current) {
      this.current = current;
    }

    void set(@Nullable StoredVersion next, long main) {
      if (!changed || changedAt != main) {
        before = current;
        changedAt = main;
      }
      current = next;
      changed = true;
    }
  }

  /// The overhead of an entry in `cells`, in addition to its key and value.
  private static final long CELL_BYTES = 160;

  /// Up to this size, a value is cached for the key's next event. Most of Kubernetes' objects fit.
  private static final int MAX_CACHED_VALUE_BYTES = 16 << 10;

  private final KvStore store;
  private final ApplyBounds bounds;
  private final RecentVersions recent;
  private final ReadAhead readAhead;
  private final KeyFilter previousWanted;
  private final TreeMap<Bytes, Cell> cells = new TreeMap<>();
  private final Map<Long, Optional<Lease>> leases = new HashMap<>();
  private final KeyCounts.Edit counts;

  /// The tenants whose usage has changed since the last commit, by prefix.
  private final Map<Bytes, TenantUsage> usages = new TreeMap<>();

  private @Nullable Accounts accounts;

  private final V2Store v2;
  private @Nullable CachedReader cached;
  private KvStore.Batch batch;
  private Tally added;
  private Tally obsolete;
  private Tally compacted;

  /// That of the batch's start. Trails need not reach further back.
  private final long compactRevision;

  private boolean attachmentsChanged;

  /// Null once there were too many to hold.
  private @Nullable List<Event> events = new ArrayList<>();

  private long eventBytes;

  /// The bytes of cells that can be evicted, and of cells and leases that stay until the commit.
  private long readBytes;

  private long heldBytes;

  /// Whether part of the current entry is already in the store.
  private boolean isInParts;

  /// The key counts of the store, without the buffered changes.
  private KeyCounts committed;

  /// What spares a batch reads of the store.
  ///
  /// @param previousWanted the keys whose events need the previous value
  record Lookups(RecentVersions recent, ReadAhead readAhead, KeyFilter previousWanted) {}

  Workspace(
      KvStore store, KeyCounts counts, AppliedState state, ApplyBounds bounds, Lookups lookups) {
    this.store = store;
    this.bounds = bounds;
    recent = lookups.recent();
    readAhead = lookups.readAhead();
    previousWanted = lookups.previousWanted();
    this.counts = new KeyCounts.Edit(counts);
    added = state.sizes().added();
    obsolete = state.sizes().obsolete();
    compacted = state.sizes().compacted();
    compactRevision = state.compactRevision();
    committed = counts;
    batch = store.newBatch();
    v2 = V2Store.over(store);
  }

  /// From now on, whatever may take long throws [WouldWaitException]. That includes every commit
  /// but [#commitAtOnce], so the store is still unchanged then.
  void neverWait() {
    cached = new CachedReader(store);
  }

  private void mayWait() {
    if (cached != null) {
      throw new WouldWaitException();
    }
  }

  ApplyBounds bounds() {
    return bounds;
  }

  /// Null if there are too many to hold.
  @Nullable List<Event> events() {
    return events;
  }

  KeyCounts counts() {
    return counts.counts();
  }

  /// The size of all versions and tombstones so far.
  long addedBytes() {
    return added.cost();
  }

  /// Returns the state with the sizes that include the changes so far.
  AppliedState withBytes(AppliedState state) {
    return state.withSizes(new HistorySizes(added, obsolete, compacted));
  }

  /// Takes what a compaction hides off the sizes. All changes must be committed.
  void compactTo(long revision) {
    compacted = HistoryWalk.compactedAt(stored(), revision, obsolete);
  }

  /// Compacts all history. Without the batch's events, open watches read it and are canceled.
  void bumpTo(long revision) {
    compactTo(revision);
    events = null;
  }

  /// Whether it is time to commit.
  boolean isFull() {
    return sizeBytes() > bounds.writeBytes();
  }

  private long sizeBytes() {
    return batch.sizeBytes() + v2.sizeBytes() + readBytes + heldBytes;
  }

  /// Writes part of an entry, if it is too large for one write. `state` is the state before the
  /// entry; see [PartialEntry] for the rest.
  ///
  /// Each part holds a copy of the entry, so parts would save nothing on the entry's own values.
  /// Those count twice here: in their cells and in the batch.
  void maybeCommitPart(AppliedState state, Committed.CommandEntry entry, int operation, int sub) {
    maybeWakeReaders();
    if (sizeBytes() > bounds.writeBytes() + 2L * entry.data().length) {
      new PartialEntry(entry.index(), entry.term(), operation, sub, entry.data()).write(batch);
      resumeParts();
      commit(state);
    }
  }

  private void maybeWakeReaders() {
    if (cached == null) {
      readAhead.maybeWakeReaders();
    }
  }

  /// Resumes an entry that was partly written before a restart.
  void resumeParts() {
    isInParts = true;
    events = null;
  }

  /// Ends the current entry. The next commit completes it in the store.
  void endEntry() {
    maybeWakeReaders();
    if (isInParts) {
      PartialEntry.delete(batch);
      isInParts = false;
    }
  }

  /// Writes the buffered changes together with `state`, and starts a new batch.
  void commit(AppliedState state) {
    mayWait();
    complete(state);
    store.write(batch);
    written(state);
    batch = store.newBatch();
    attachmentsChanged = false;
    forgetCells();
  }

  /// Like `commit`, but never waits. The workspace takes no further changes.
  void commitAtOnce(AppliedState state) {
    complete(state);
    store.writeAtOnce(batch);
    written(state);
  }

  /// Brings the caches up to date with the store.
  private void written(AppliedState state) {
    readAhead.written(cells.keySet(), state.appliedIndex());
    cells.forEach((key, cell) -> {
      if (cell.row != null && cell.current != null) {
        cache(key, cell.current, cell.row);
      } else if (cell.changed) {
        recent.remove(key);
      }
    });
  }

  private void cache(Bytes key, StoredVersion version, byte[] row) {
    int bytes = version.valueLength();
    boolean addsValue =
        bytes > bounds.inlineBytes()
            && bytes <= MAX_CACHED_VALUE_BYTES
            && previousWanted.wants(key);
    recent.put(key, row, addsValue ? version.value() : Bytes.EMPTY, bounds.trailBytes());
  }

  private void complete(AppliedState state) {
    writeChangedCells();
    v2.drainTo(batch);
    usages.forEach((prefix, usage) -> usage.write(batch, prefix));
    usages.clear();
    committed = counts.write(batch, this);
    withBytes(state).write(batch);
  }

  /// From now on the rows go to a loader, for an import that writes the key counts and the state
  /// once at its end.
  void loadInto(KvStore.Loader loader) {
    batch = loader;
    events = null;
  }

  /// Passes the buffered changes to the loader, and forgets them.
  void loadRows() {
    writeChangedCells();
    forgetCells();
  }

  private void forgetCells() {
    cells.clear();
    leases.clear();
    readBytes = 0;
    heldBytes = 0;
  }

  private void writeChangedCells() {
    for (Map.Entry<Bytes, Cell> entry : cells.entrySet()) {
      Cell cell = entry.getValue();
      if (cell.changed) {
        writeLive(entry.getKey(), cell);
      }
    }
  }

  private void writeLive(Bytes key, Cell cell) {
    if (cell.current == null) {
      batch.delete(Space.LIVE, key.array());
    } else {
      cell.row = Rows.live(cell.current, bounds.inlineBytes());
      batch.put(Space.LIVE, key.array(), cell.row);
    }
  }

  /// Has other threads read what deleting these keys still needs.
  ///
  /// @param showsValues whether the response has their values
  void prepareDeletion(List<Bytes> keys, boolean showsValues) {
    KeyFilter needsValue = key -> showsValues || (events != null && previousWanted.wants(key));
    var missing = new ArrayList<Bytes>();
    for (Bytes key : keys) {
      Cell cell = cells.get(key);
      if (cell == null
          || (cell.current != null && cell.current.lacksValue() && needsValue.wants(key))) {
        missing.add(key);
      }
    }
    readAhead.deleting(missing, needsValue);
  }

  /// Caches a version that a walk has read, or null for a key that is known not to exist.
  void keep(Bytes key, @Nullable StoredVersion stored) {
    if (!cells.containsKey(key)) {
      remember(key, stored);
    }
  }

  /// Caches a key. If the cache is too large, it first evicts the unchanged keys.
  private Cell remember(Bytes key, @Nullable StoredVersion stored) {
    if (readBytes > bounds.writeBytes()) {
      cells.values().removeIf(cell -> !cell.changed);
      readBytes = 0;
    }
    var cell = new Cell(stored);
    cells.put(key, cell);
    readBytes += size(key, stored);
    return cell;
  }

  private static long size(Bytes key, @Nullable StoredVersion stored) {
    return CELL_BYTES + key.length() + (stored == null ? 0 : stored.value().heldBytes());
  }

  @Override
  public @Nullable StoredVersion get(Bytes key) {
    StoredVersion head = head(key);
    // Only an unchanged cell lacks its value, so this replaces no change.
    return head != null && head.lacksValue()
        ? remember(key, HistoryRow.withValue(stored(), head)).current
        : head;
  }

  @Override
  public @Nullable StoredVersion head(Bytes key) {
    return cell(key).current;
  }

  private Cell cell(Bytes key) {
    Cell known = cells.get(key);
    if (known != null) {
      return known;
    }
    ReadAhead.Read read = readAhead.find(key, cached == null);
    StoredVersion found = read != null ? read.version : recent.find(key);
    if (read == null && found == null) {
      found = decode(stored().get(Space.LIVE, key.array()));
    } else if (cached != null) {
      cached.count(size(key, found));
    }
    return remember(key, found);
  }

  private static @Nullable StoredVersion decode(byte @Nullable [] row) {
    return row == null ? null : Rows.live(row);
  }

  @Override
  public KeyWalk walk(KeyRange range) {
    KeyWalk live = new PresentKeys(stored(), counts.counts()).walk(range);
    Bytes end = range.end();
    NavigableMap<Bytes, Cell> over =
        end == null
            ? cells.tailMap(range.start(), true)
            : cells.subMap(range.start(), true, end, false);
    return new OverlaidWalk(live, over);
  }

  @Override
  public long count(KeyRange range) {
    return counts.counts().count(range, part -> KeyWalk.count(this, part));
  }

  /// The keys as they were at an earlier revision, without anything that is not yet committed.
  Keyspace past(long revision, long current) {
    return new PastKeys(new PresentKeys(stored(), committed), revision, current);
  }

  /// Writes the key's next version.
  void put(Bytes key, StoredVersion next) {
    Cell cell = cell(key);
    StoredVersion old = cell.current;
    if (old == null) {
      counts.add(key, 1);
    }
    StoredVersion stored = next.withTrail(record(key, next.mod(), next.sub(), old, next));
    if (old != null && old.lease() != next.lease()) {
      detach(key, old.lease());
    }
    attach(key, old, stored);
    charge(key, old, next);
    cell.set(stored, next.mod());
    heldBytes += size(key, old) + next.valueLength();
    emit(Event.Kind.PUT, next.of(key), old == null ? null : cell.before);
  }

  /// From now on it counts what the tenants of these accounts use. A new prefix needs a commit
  /// first.
  void countFor(Accounts next) {
    Accounts before = accounts;
    accounts = next;
    if (before != null) {
      before.tenants().stream()
          .filter(tenant -> !hasPrefix(next, tenant))
          .forEach(tenant -> usages.put(tenant.prefix(), TenantUsage.NONE));
      next.tenants().stream().filter(tenant -> !hasPrefix(before, tenant)).forEach(this::recount);
    }
  }

  private static boolean hasPrefix(Accounts accounts, Tenant tenant) {
    Tenant found = accounts.tenantOf(tenant.prefix());
    return found != null && found.prefix().equals(tenant.prefix());
  }

  private void recount(Tenant tenant) {
    long[] granted = {0};
    MetaRows.forEachLease(stored(), lease -> granted[0] += tenant.contains(lease.tenant()) ? 1 : 0);
    var usage = new TenantUsage(0, 0, granted[0]);
    try (KeyWalk walk = walk(new KeyRange(tenant.prefix(), null))) {
      while (walk.next() && tenant.contains(walk.key())) {
        usage = usage.plus(1, cost(walk.key(), walk.head()), 0);
      }
    }
    usages.put(tenant.prefix(), usage);
  }

  TenantUsage usage(Tenant tenant) {
    TenantUsage changed = usages.get(tenant.prefix());
    return changed != null ? changed : TenantUsage.read(stored(), tenant.prefix());
  }

  private void charge(Bytes key, @Nullable StoredVersion old, @Nullable StoredVersion next) {
    Tenant tenant = accounts == null ? null : accounts.tenantOf(key);
    if (tenant != null) {
      int keys = (old == null ? 1 : 0) - (next == null ? 1 : 0);
      usages.put(tenant.prefix(), usage(tenant).plus(keys, cost(key, next) - cost(key, old), 0));
    }
  }

  private static long cost(Bytes key, @Nullable StoredVersion stored) {
    return stored == null ? 0 : Rows.cost(key, stored.valueLength());
  }

  /// Counts a lease for its tenant, or takes it off with -1.
  void charge(Lease lease, int leases) {
    Tenant tenant = accounts == null ? null : accounts.tenantOf(lease.tenant());
    if (tenant != null) {
      usages.put(tenant.prefix(), usage(tenant).plus(0, 0, leases));
    }
  }

  private void emit(Event.Kind kind, KeyValue current, @Nullable StoredVersion before) {
    if (events == null) {
      return;
    }
    Bytes key = current.key();
    Event event =
        before == null || (before.lacksValue() && !previousWanted.wants(key))
            ? new Event(kind, current, null, before != null)
            : new Event(kind, current, HistoryRow.withValue(stored(), before).of(key));
    if (maybeReserveEvents(event.bytes())) {
      events.add(event);
    } else {
      events = null;
    }
  }

  /// Reserves memory for the batch's events; false if there is none left.
  boolean maybeReserveEvents(long bytes) {
    eventBytes += bytes;
    return eventBytes <= bounds.eventBytes();
  }

  /// Deletes an existing key.
  void delete(Bytes key, long main, int sub) {
    Cell cell = cell(key);
    StoredVersion old = cell.current;
    if (old == null) {
      throw Invariant.unreachable("a key that does not exist is not deleted");
    }
    counts.add(key, -1);
    var _ = record(key, main, sub, old, null);
    detach(key, old.lease());
    charge(key, old, null);
    cell.set(null, main);
    heldBytes += size(key, old);
    emit(Event.Kind.DELETE, KeyValue.deleted(key, main), cell.before);
  }

  /// Writes the deletion of a key whose versions are compacted.
  void keepDeletion(Bytes key, long main, int sub) {
    var _ = record(key, main, sub, null, null);
  }

  /// Appends a change to the history, and returns the trail that stays in LIVE.
  private Bytes record(
      Bytes key, long main, int sub, @Nullable StoredVersion old, @Nullable StoredVersion next) {
    Bytes trail = old == null ? Bytes.EMPTY : Trail.after(old, main, compactRevision);
    boolean moves = trail.length() > (next == null ? 0 : bounds.trailBytes());
    if (moves) {
      batch.put(Space.VERSIONS, Rows.versionKey(key, main, sub), trail.array());
    }
    batch.put(
        Space.HISTORY,
        Rows.historyKey(main, sub),
        HistoryRow.encodeHead(key, old, next, moves, obsolete),
        next == null ? Bytes.EMPTY : next.value());
    Tally own =
        next == null ? KeyValueFormat.tombstone(key.length()) : KeyValueFormat.tally(key, next);
    added = added.plus(own);
    obsolete =
        obsolete
            .plus(old == null ? Tally.NONE : KeyValueFormat.tally(key, old))
            .plus(next == null ? own : Tally.NONE);
    return moves ? Bytes.EMPTY : trail;
  }

  /// The row of a first version holds its head. So a lease of keys that were written once, such as
  /// Kubernetes' events, is revoked without a read for each. Later versions leave the row empty and
  /// alone.
  private void attach(Bytes key, @Nullable StoredVersion old, StoredVersion next) {
    boolean isFirst = next.version() == 1;
    if (next.lease() != 0
        && (isFirst || old == null || old.version() == 1 || old.lease() != next.lease())) {
      attachmentsChanged = true;
      batch.put(
          Space.LEASE_KEYS,
          Rows.attachment(next.lease(), key),
          isFirst ? Rows.live(next, 0) : Rows.NOTHING);
    }
  }

  private void detach(Bytes key, long from) {
    if (from != 0) {
      attachmentsChanged = true;
      batch.delete(Space.LEASE_KEYS, Rows.attachment(from, key));
      Lease left = lease(from);
      // A tenant may use a lease without an owner because of this key, and must keep it.
      boolean isOfTenant = accounts != null && accounts.tenantOf(key) != null;
      if (left != null
          && (left.tenant().isEmpty() ? isOfTenant : left.tenant().equals(Lease.COPIED))) {
        putLease(left.withFormerKey(key));
      }
    }
  }

  @Nullable Lease lease(long id) {
    return leases.computeIfAbsent(id, this::readLease).orElse(null);
  }

  private Optional<Lease> readLease(long id) {
    byte[] key = Rows.leaseKey(id);
    byte[] row = stored().get(Space.LEASE, key);
    heldBytes += CELL_BYTES + (row == null ? 0 : row.length);
    return row == null ? Optional.empty() : Optional.of(Rows.lease(key, row));
  }

  void putLease(Lease lease) {
    leases.put(lease.id(), Optional.of(lease));
    batch.put(Space.LEASE, Rows.leaseKey(lease.id()), Rows.lease(lease));
  }

  void removeLease(long id) {
    Optional.ofNullable(lease(id)).ifPresent(lease -> charge(lease, -1));
    leases.put(id, Optional.empty());
    batch.delete(Space.LEASE, Rows.leaseKey(id));
  }

  V2Store v2() {
    mayWait();
    return v2;
  }

  /// The store, without the changes that are not committed yet.
  KvStore.Reader stored() {
    return cached == null ? store.latest() : cached;
  }

  /// The store's batch, for changes that are not read again before the commit.
  KvStore.Batch batch() {
    return batch;
  }

  /// Commits if the batch has attached or detached any keys, so that LEASE_KEYS is up to date.
  void commitAttachments(AppliedState state) {
    if (attachmentsChanged) {
      commit(state);
    }
  }

  /// Whether all stored keys of a lease match the predicate.
  boolean allAttached(long id, Predicate<Bytes> predicate) {
    return MetaRows.allAttached(stored(), id, Bytes.EMPTY, (key, _) -> predicate.test(key));
  }

  void change(RecordChange change) {
    byte[] row = Rows.meta('r', change.name().array());
    Bytes value = change.value();
    if (value == null) {
      batch.delete(Space.META, row);
    } else {
      batch.put(Space.META, row, value.array());
    }
  }

  void raise(Alarm alarm) {
    batch.put(Space.META, MetaRows.alarmRow(alarm), Rows.NOTHING);
  }

  void clear(Alarm alarm) {
    batch.delete(Space.META, MetaRows.alarmRow(alarm));
  }

  /// Merges the store's keys with the batch's changes.
  private static final class OverlaidWalk implements KeyWalk {

    private final KeyWalk live;
    private final Iterator<Map.Entry<Bytes, Cell>> over;
    private boolean begun;
    private @Nullable Bytes liveKey;
    private Map.@Nullable Entry<Bytes, Cell> overEntry;

    /// The current key. If `stored` is null, `live` is on this key too.
    private @Nullable Bytes key;

    private @Nullable StoredVersion stored;

    OverlaidWalk(KeyWalk live, NavigableMap<Bytes, Cell> over) {
      this.live = live;
      this.over = over.entrySet().iterator();
      stepOver();
    }

    @Override
    public boolean next() {
      if (!begun || (key != null && stored == null)) {
        begun = true;
        stepLive();
      }
      key = null;
      while (liveKey != null || overEntry != null) {
        Bytes fromLive = liveKey;
        Map.Entry<Bytes, Cell> fromOver = overEntry;
        if (fromOver == null || (fromLive != null && fromLive.compareTo(fromOver.getKey()) < 0)) {
          key = fromLive;
          stored = null;
          return true;
        }
        StoredVersion changed = fromOver.getValue().current;
        if (fromLive != null && fromLive.equals(fromOver.getKey())) {
          stepLive();
        }
        stepOver();
        if (changed != null) {
          key = fromOver.getKey();
          stored = changed;
          return true;
        }
      }
      return false;
    }

    @Override
    public Bytes key() {
      if (key == null) {
        throw new IllegalStateException("the cursor is at no key");
      }
      return key;
    }

    @Override
    public StoredVersion stored() {
      return stored == null ? live.stored() : stored;
    }

    @Override
    public StoredVersion head() {
      return stored == null ? live.head() : stored;
    }

    @Override
    public void close() {
      live.close();
    }

    private void stepLive() {
      liveKey = live.next() ? live.key() : null;
    }

    private void stepOver() {
      overEntry = null;
      while (over.hasNext() && overEntry == null) {
        Map.Entry<Bytes, Cell> entry = over.next();
        if (entry.getValue().changed) {
          overEntry = entry;
        }
      }
    }
  }
}
