package io.kvorum.node.storage.rocksdb;

import io.kvorum.node.core.kv.store.AppliedState;
import io.kvorum.node.core.kv.store.CompactionProgress;
import io.kvorum.node.core.kv.store.HistorySizes;
import io.kvorum.node.core.kv.store.KvStore.Space;
import java.util.Map;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompactRangeOptions.BottommostLevelCompaction;
import org.rocksdb.FlushOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileMetaData;
import org.rocksdb.TableProperties;

/// Bounds the deleted rows that are still in the files of HISTORY. One thread at a time uses it.
///
/// RocksDB usually keeps them below the bound. But it takes all rows to be of average size, and
/// does not know how full the disk is.
final class DeadHistory implements AutoCloseable {
  private static final long MIN_BYTES = 4 << 20;

  private final RocksStore store;
  private final CompactRangeOptions how =
      new CompactRangeOptions().setExclusiveManualCompaction(false);

  /// Of all the bytes that compactions have ever deleted: those up to `sequence`, those that no
  /// snapshot sees, and those that are known to have left the files.
  private long deleted;

  private long unseen;
  private long freed;
  private long sequence;

  /// The sequence number at which the state was last read. An idle store is not read again.
  private long readAt = -1;

  private HistorySizes sizes = HistorySizes.NONE;
  private long limit;

  DeadHistory(RocksStore store) {
    this.store = store;
  }

  /// Whether [#reclaim] should run. It looks at no file of HISTORY.
  boolean mayExceedLimit(long limitBytes) throws RocksDBException {
    RocksDB db = store.db();
    if (readAt != db.getLatestSequenceNumber()) {
      readAt = db.getLatestSequenceNumber();
      CompactionProgress progress = CompactionProgress.read(store.latest());
      sizes = AppliedState.read(store.latest()).sizes();
      if (!progress.isInProgress() && unseen == deleted) {
        deleted = progress.bytes();
        sequence = db.getLatestSequenceNumber();
      }
    }
    if (unseen != deleted) {
      long oldest = db.getLongProperty("rocksdb.oldest-snapshot-sequence");
      if (oldest == 0 || oldest >= sequence) {
        unseen = deleted;
        readAt = -1;
      }
    }
    limit = Math.max(MIN_BYTES, limitBytes);
    return unseen - freed > limit;
  }

  /// Measures the dead rows. If they exceed the limit, it rewrites the files that have any.
  void reclaim() throws RocksDBException {
    RocksDB db = store.db();
    ColumnFamilyHandle history = store.family(Space.HISTORY);
    try (var waiting = new FlushOptions().setAllowWriteStall(true)) {
      store.flush(waiting);
    }
    long stored =
        db.getPropertiesOfAllTables(history).values().stream()
            .mapToLong(table -> table.getRawKeySize() + table.getRawValueSize())
            .sum();
    // A row is a few bytes larger than in a backup.
    long dead = stored - sizes.retained().backupBytes() - (sizes.compacted().cost() - unseen);
    if (dead > limit) {
      compactDeletions(db, history);
      dead = 0;
    }
    freed = unseen - Math.max(0, dead);
  }

  private void compactDeletions(RocksDB db, ColumnFamilyHandle history) throws RocksDBException {
    db.compactRange(
        history, null, null, how.setBottommostLevelCompaction(BottommostLevelCompaction.kSkip));
    // The last level has the deletions whose rows a snapshot still saw when they got there.
    how.setBottommostLevelCompaction(BottommostLevelCompaction.kForceOptimized);
    Map<String, TableProperties> tables = db.getPropertiesOfAllTables(history);
    for (SstFileMetaData file : db.getColumnFamilyMetaData(history).levels().getLast().files()) {
      TableProperties table = tables.get(file.path() + file.fileName());
      if (table != null && table.getNumDeletions() > 0) {
        db.compactRange(history, file.smallestKey(), file.largestKey(), how);
      }
    }
  }

  /// Makes the running [#reclaim] fail soon. Any thread may call it.
  synchronized void cancel() {
    if (how.isOwningHandle()) {
      how.setCanceled(true);
    }
  }

  @Override
  public synchronized void close() {
    how.close();
  }
}
