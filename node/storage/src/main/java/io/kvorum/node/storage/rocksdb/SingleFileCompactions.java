package io.kvorum.node.storage.rocksdb;

import java.util.Arrays;
import java.util.List;
import java.util.function.LongPredicate;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.CompactionOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.LevelMetaData;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileMetaData;
import org.rocksdb.Status;

/// Compacts files into the last level one by one, the oldest first.
///
/// RocksDB takes several files into a compaction. If the disk has no room for them, it tries the
/// same compaction for ever, and the deleted rows that fill the disk never go.
final class SingleFileCompactions {
  private static final long MIN_FILE_BYTES = 2 << 20;

  private SingleFileCompactions() {}

  /// @param mayCompact told the size of each compaction, before it starts
  /// @param afterCompaction called when files have changed
  static void run(
      RocksDB db, ColumnFamilyHandle family, LongPredicate mayCompact, Runnable afterCompaction)
      throws RocksDBException {
    List<LevelMetaData> levels = db.getColumnFamilyMetaData(family).levels();
    int last = levels.size() - 1;
    try (var how = new CompactionOptions()) {
      how.setCompression(CompressionType.DISABLE_COMPRESSION_OPTION);
      for (LevelMetaData level : levels.subList(0, last).reversed()) {
        for (SstFileMetaData file : level.files().reversed()) {
          if (mayCompact.test(overlappingBytes(db, family, level.level(), file))) {
            how.setOutputFileSizeLimit(Math.max(file.size(), MIN_FILE_BYTES));
            compact(db, family, file, how, last);
            afterCompaction.run();
          }
        }
      }
    }
  }

  private static long overlappingBytes(
      RocksDB db, ColumnFamilyHandle family, int fromLevel, SstFileMetaData file) {
    return db.getColumnFamilyMetaData(family).levels().stream()
        .skip(fromLevel + 1L)
        .flatMap(level -> level.files().stream())
        .filter(other -> Arrays.compareUnsigned(other.smallestKey(), file.largestKey()) <= 0)
        .filter(other -> Arrays.compareUnsigned(file.smallestKey(), other.largestKey()) <= 0)
        .mapToLong(SstFileMetaData::size)
        .reduce(file.size(), Long::sum);
  }

  private static void compact(
      RocksDB db, ColumnFamilyHandle family, SstFileMetaData file, CompactionOptions how, int level)
      throws RocksDBException {
    try {
      db.compactFiles(how, family, List.of(file.fileName()), level, 0, null);
    } catch (RocksDBException e) {
      // Otherwise the compaction was too large after all, or another one has taken the file.
      if (e.getStatus() != null && e.getStatus().getCode() == Status.Code.Corruption) {
        throw e;
      }
    }
  }
}
