package io.kvorum.node.core.kv.apply;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.core.kv.model.KeyValue;
import io.kvorum.node.core.kv.model.Lease;
import io.kvorum.node.core.kv.read.HistoryWalk;
import io.kvorum.node.core.kv.read.KeyCounts;
import io.kvorum.node.core.kv.read.PresentKeys;
import io.kvorum.node.core.kv.store.AppliedState;
import io.kvorum.node.core.kv.store.CompactionProgress;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.RecentVersions;
import io.kvorum.node.core.kv.store.Rows;
import io.kvorum.node.core.kv.store.StoredVersion;
import io.kvorum.node.core.kv.v2.V2Import;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/// Fills an empty store with the history of another one, in revision order. The resulting rows are
/// the same as if the changes had been applied.
///
/// An import is not atomic. If it is interrupted, the store must be discarded.
public final class HistoryImport {

  /// An import produces no events or responses.
  private static final ApplyBounds BOUNDS = new ApplyBounds(16 << 20, 0, 0);

  private final KvStore store;
  private final KvStore.Loader loader;
  private final SeenKeys seen = new SeenKeys();

  /// Its counts have one bucket for all keys. [#finish] splits it, which is far cheaper than doing
  /// so on the way.
  private final Workspace workspace;

  private long revision = 1;

  public HistoryImport(KvStore store) {
    this.store = store;
    Invariant.check(
        AppliedState.read(store.latest()).equals(AppliedState.INITIAL),
        "an import begins with nothing");
    loader = store.newLoader();
    var recent = new RecentVersions(BOUNDS.cacheBytes());
    var readAhead = new ReadAhead(store, BOUNDS, recent, KeyRange.ALL);
    workspace =
        new Workspace(
            store,
            KeyCounts.read(store.latest()),
            AppliedState.INITIAL,
            BOUNDS,
            new Workspace.Lookups(recent, readAhead, KeyRange.ALL));
    workspace.loadInto(loader);
  }

  /// Appends a change.
  public void add(HistoryWalk.Change change) {
    KeyValue kv = change.current();
    byte[] row = seen.add(kv.key()) ? null : loader.getLive(kv.key().array());
    workspace.keep(kv.key(), row == null ? null : Rows.live(row));
    revision = change.main();
    if (!change.isDeletion()) {
      workspace.put(
          kv.key(),
          new StoredVersion(
              revision, change.sub(), kv.createRevision(), kv.version(), kv.lease(), kv.value()));
    } else if (row != null) {
      workspace.delete(kv.key(), revision, change.sub());
    } else {
      // The history may hold a deletion without the version that it deleted.
      workspace.keepDeletion(kv.key(), revision, change.sub());
    }
    workspace.loadRows();
  }

  /// Begins to fill the tree of API v2. It is complete with [#finish].
  public V2Import importV2() {
    return new V2Import(loader);
  }

  /// The revision of the newest change so far.
  public long revision() {
    return revision;
  }

  /// The number of keys that exist so far.
  public long keys() {
    return workspace.counts().total();
  }

  /// The ids of the leases that the keys so far are attached to.
  public List<Long> attachedLeases() {
    loader.finish();
    var ids = new ArrayList<Long>();
    try (KvStore.Cursor rows = store.latest().passing(KvStore.Space.LEASE_KEYS)) {
      while (rows.next()) {
        long id = ByteBuffer.wrap(rows.key()).getLong();
        if (ids.isEmpty() || ids.getLast() != id) {
          ids.add(id);
        }
      }
    }
    return ids;
  }

  /// Adds the leases and writes the final counters. The applied index stays 0.
  ///
  /// @param currentRevision at least that of the newest change
  /// @param compactRevision the lowest readable revision; -1 if it was never compacted
  public void finish(List<Lease> leases, long currentRevision, long compactRevision) {
    leases.forEach(workspace::putLease);
    loader.finish();
    Invariant.check(
        currentRevision >= revision, "no change is in the future", currentRevision, revision);
    workspace.compactTo(compactRevision);
    AppliedState state =
        workspace
            .withBytes(AppliedState.INITIAL)
            .atRevision(currentRevision)
            .compacted(compactRevision);
    KvStore.Batch batch = store.newBatch();
    state.write(batch);
    var buckets = new KeyCounts.Edit(KeyCounts.read(store.latest()));
    buckets.add(Bytes.EMPTY, keys());
    var _ = buckets.write(batch, new PresentKeys(store.latest(), workspace.counts()));
    CompactionProgress.upTo(state.sizes().compacted().rows() == 0 ? compactRevision : -1)
        .write(batch);
    store.write(batch);
  }

  /// Adds users and roles, and whether auth is enabled.
  ///
  /// @param isCurrent true for a standby
  public void addAccounts(Accounts.Copy accounts, boolean isCurrent) {
    KvStore.Batch batch = store.newBatch();
    Accounts.copy(batch, accounts, isCurrent);
    store.write(batch);
  }
}
