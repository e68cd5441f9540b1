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

/// Merges files into the last level one by one, the oldest first.
///
/// RocksDB takes several files into a merge. If the disk has no room for them, it tries the same
/// merge for ever, and the deleted rows that fill the disk never go.
final class SingleFileCompactions {
  private static final long MIN_FILE_BYTES = 2 << 20;

  private SingleFileCompactions() {}

  /// @param mayMerge told the size of each merge, before it starts
  /// @param afterMerge called when files have changed
  static void run(
      RocksDB db, ColumnFamilyHandle family, LongPredicate mayMerge, Runnable afterMerge)
      throws RocksDBException {
    List<LevelMetaData> levels = db.getColumnFamilyMetaData(family).levels();
    int last = levels.size() - 1;
    try (var how = new CompactionOptions()) {
      how.setCompression(CompressionType.DISABLE_COMPRESSION_OPTION);
      for (LevelMetaData level : levels.subList(0, last).reversed()) {
        for (SstFileMetaData file : level.files().reversed()) {
          if (mayMerge.test(overlappingBytes(db, family, level.level(), file))) {
            how.setOutputFileSizeLimit(Math.max(file.size(), MIN_FILE_BYTES));
            merge(db, family, file, how, last);
            afterMerge.run();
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

  private static void merge(
      RocksDB db, ColumnFamilyHandle family, SstFileMetaData file, CompactionOptions how, int level)
      throws RocksDBException {
    try {
      db.compactFiles(how, family, List.of(file.fileName()), level, 0, null);
    } catch (RocksDBException e) {
      // Otherwise the merge was too large after all, or another one has taken the file.
      if (e.getStatus() != null && e.getStatus().getCode() == Status.Code.Corruption) {
        throw e;
      }
    }
  }
}
