package io.kvorum.node.core.kv.apply;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.auth.AuthRole;
import io.kvorum.node.core.kv.auth.User;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.KeyValue;
import io.kvorum.node.core.kv.model.Lease;
import io.kvorum.node.core.kv.read.HistoryWalk;
import io.kvorum.node.core.kv.read.KeyCounts;
import io.kvorum.node.core.kv.read.PresentKeys;
import io.kvorum.node.core.kv.store.AppliedState;
import io.kvorum.node.core.kv.store.CompactionProgress;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.StoredVersion;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/// Fills an empty store with the history of another one, in revision order. The resulting rows are
/// the same as if the changes had been applied.
///
/// An import is not atomic. If it is interrupted, the store must be discarded.
public final class HistoryImport {

  private static final int MAX_ROWS = 1_000;

  /// A larger batch is allocated in fresh pages, which costs as much as inserting its rows.
  private static final long MAX_BYTES = 32 << 10;

  /// An import produces no events or responses.
  private static final ApplyBounds BOUNDS = new ApplyBounds(16 << 20, 0, 0);

  private final KvStore store;
  private final List<HistoryWalk.Change> changes = new ArrayList<>();
  private final SeenKeys seen = new SeenKeys();

  /// One bucket for all keys. [#finish] splits it, which is far cheaper than doing so on the way.
  private KeyCounts counts;

  private long changesBytes;
  private AppliedState sizes = AppliedState.INITIAL;
  private long revision = 1;

  public HistoryImport(KvStore store) {
    this.store = store;
    Invariant.check(
        AppliedState.read(store.latest()).equals(AppliedState.INITIAL),
        "an import begins with nothing");
    counts = KeyCounts.read(store.latest());
  }

  /// Appends a change.
  public void add(HistoryWalk.Change change) {
    changes.add(change);
    changesBytes += change.current().key().length() + change.current().value().length();
    if (changes.size() == MAX_ROWS || changesBytes > MAX_BYTES) {
      write(List.of());
    }
  }

  /// The revision of the newest change so far.
  public long revision() {
    return changes.isEmpty() ? revision : changes.getLast().main();
  }

  /// The number of keys that exist so far.
  public long keys() {
    write(List.of());
    return counts.total();
  }

  /// The ids of the leases that the keys so far are attached to.
  public List<Long> attachedLeases() {
    write(List.of());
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
    write(List.of());
    for (int from = 0; from < leases.size(); from += MAX_ROWS) {
      write(leases.subList(from, Math.min(from + MAX_ROWS, leases.size())));
    }
    Invariant.check(
        currentRevision >= revision, "no change is in the future", currentRevision, revision);
    var workspace = new Workspace(store, counts, sizes, BOUNDS);
    workspace.compactTo(compactRevision);
    AppliedState state =
        workspace.withBytes(sizes).atRevision(currentRevision).compacted(compactRevision);
    KvStore.Batch batch = store.newBatch();
    state.write(batch);
    var buckets = new KeyCounts.Edit(KeyCounts.read(store.latest()));
    buckets.add(Bytes.EMPTY, counts.total());
    counts = buckets.write(batch, new PresentKeys(store.latest(), counts));
    CompactionProgress.upTo(state.sizes().compacted().rows() == 0 ? compactRevision : -1)
        .write(batch);
    store.write(batch);
  }

  /// Adds users and roles, and whether auth is enabled.
  ///
  /// @param authRevision older tokens are invalid
  public void addAccounts(
      boolean enabled, long authRevision, List<User> users, List<AuthRole> roles) {
    KvStore.Batch batch = store.newBatch();
    Accounts.copy(batch, enabled, authRevision, users, roles);
    store.write(batch);
  }

  private void write(List<Lease> leases) {
    var workspace = new Workspace(store, counts, sizes, BOUNDS);
    var isNew = new BitSet(changes.size());
    var toRead = new ArrayList<byte[]>();
    for (int i = 0; i < changes.size(); i++) {
      Bytes key = changes.get(i).current().key();
      if (seen.add(key)) {
        isNew.set(i);
      } else {
        toRead.add(key.array());
      }
    }
    int used = 0;
    int fetched = 0;
    for (int i = 0; i < changes.size(); i++) {
      if (isNew.get(i)) {
        workspace.keep(changes.get(i).current().key(), null);
      } else if (used++ == fetched) {
        fetched += workspace.prefetch(toRead.subList(fetched, toRead.size()));
      }
      write(workspace, changes.get(i));
      revision = changes.get(i).main();
    }
    leases.forEach(workspace::putLease);
    workspace.commitRows();
    counts = workspace.counts();
    sizes = workspace.withBytes(sizes);
    changes.clear();
    changesBytes = 0;
  }

  /// The history may hold a deletion without the version that it deleted.
  private static void write(Workspace workspace, HistoryWalk.Change change) {
    KeyValue kv = change.current();
    long main = change.main();
    if (!change.isDeletion()) {
      workspace.put(
          kv.key(),
          new StoredVersion(
              main, change.sub(), kv.createRevision(), kv.version(), kv.lease(), kv.value()));
    } else if (workspace.get(kv.key()) != null) {
      workspace.delete(kv.key(), main, change.sub());
    } else {
      workspace.keepDeletion(kv.key(), main, change.sub());
    }
  }
}
