package io.kvorum.node.storage.rocksdb;

import io.kvorum.node.core.kv.model.KeyValue;
import io.kvorum.node.core.kv.store.KvStore.Space;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Properties;
import org.rocksdb.AbstractEventListener;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.Cache;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.Env;
import org.rocksdb.IndexType;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksObject;
import org.rocksdb.SstFileManager;
import org.rocksdb.TablePropertiesCollectorFactory;

/// RocksDB's options, and the native objects that they own.
///
/// The Raft log makes entries durable, so RocksDB's write-ahead log is off. All spaces are flushed
/// atomically, so that a crash never restores one without the others.
final class RocksOptions implements AutoCloseable {

  private static final int BLOOM_BITS = 10;

  /// Values that are read once must not evict the indexes and filters.
  private static final double INDEX_SHARE_OF_CACHE = 0.5;

  /// The size of the filter for unflushed keys, as a share of their memory.
  private static final double MEMTABLE_BLOOM_SHARE = 0.01;

  /// A block ends before the row that would overfill it, even if it is this many percent empty.
  /// Otherwise a small row shares its block with a large one, and each read of it loads both. 100
  /// would turn the rule off.
  private static final int MAX_UNUSED_BLOCK_PERCENT = 99;

  /// Holds a few of Kubernetes' objects, which compress better together.
  private static final int HISTORY_BLOCK_BYTES = 8 << 10;

  /// A block takes a further key only if it would fit whole. This leaves room for that beside the
  /// longest key, so that such keys can share their prefix.
  private static final int LONG_KEYS_BLOCK_BYTES = KeyValue.MAX_KEY_BYTES * 5 / 2;

  /// A lookup decodes up to this many entries of an index. With 1, long keys would share no prefix,
  /// and their deletion would exceed the disk budget.
  private static final int INDEX_RESTART_INTERVAL = 4;

  /// A shard of the cache holds several of the largest values, or each would evict all else.
  private static final long MIN_SHARD_BYTES = 8 << 20;

  private static final int MAX_SHARDS = 64;

  private static final int BACKGROUND_JOBS = 2;

  /// A flush or a compaction hands the disk this much, and waits for it before the next chunk. So
  /// the log's sync never queues behind a whole file, and a faster disk still compacts faster.
  private static final long IO_BYTES = 512 << 10;

  /// The rate at which a slowdown begins. It is twice RocksDB's default, because a batch that is
  /// held back counts twice: as an attempt, and when it is written.
  private static final long SLOWED_BYTES_PER_SECOND = 32 << 20;

  private static final long FILE_BYTES = 32 << 20;

  /// A file of keys may be nearly all index, and that must fit in the cache.
  private static final int FILES_PER_CACHE = 3;

  private static final int KEPT_LOG_FILES = 2;
  private static final long LOG_FILE_BYTES = 4 << 20;

  /// A file is compacted soon if half of any this many adjacent rows are deletions. Otherwise
  /// compacted revisions would keep their disk space for a long time.
  private static final long DELETION_WINDOW = 1_024;

  private static final long DELETION_TRIGGER = 512;
  private static final double DELETION_RATIO = 0.5;

  /// Each level of HISTORY is this many times as large as the one above, see [#lazyHistory].
  private static final double HISTORY_LEVEL_RATIO = 3;

  /// The size of its first level, and of its largest compaction. Such a compaction fits the disk's
  /// margin.
  private static final int HISTORY_COMPACTION_FILES = 8;

  /// RocksDB's limit on the size of all files fails a flush too, and only compactions count a
  /// buffer against it. So both are raised by far more than any disk holds.
  private static final long COMPACTION_BUFFER_BYTES = 1L << 60;

  private final List<RocksObject> owned = new ArrayList<>();
  private final Cache cache;
  private final SstFileManager files;
  final DBOptions db;
  final List<ColumnFamilyDescriptor> families = new ArrayList<>();

  RocksOptions(StoreSettings settings, AbstractEventListener listener) {
    int shards = Math.clamp(settings.blockCacheBytes() / MIN_SHARD_BYTES, 1, MAX_SHARDS);
    int shardBits = Integer.numberOfTrailingZeros(Integer.highestOneBit(shards));
    cache = own(new LRUCache(settings.blockCacheBytes(), shardBits, false, INDEX_SHARE_OF_CACHE));
    files = own(fileManager());
    db =
        own(new DBOptions())
            .setSstFileManager(files)
            .setCreateIfMissing(true)
            .setCreateMissingColumnFamilies(true)
            .setAtomicFlush(true)
            // On a nearly full ext4, a preallocation takes all that is left, and a start fails.
            .setAllowFAllocate(false)
            .setDbWriteBufferSize(settings.unflushedBytes())
            .setAvoidFlushDuringShutdown(true)
            .setMaxBackgroundJobs(BACKGROUND_JOBS)
            .setDelayedWriteRate(SLOWED_BYTES_PER_SECOND)
            .setBytesPerSync(IO_BYTES)
            .setStrictBytesPerSync(true)
            .setWritableFileMaxBufferSize(IO_BYTES)
            .setCompactionReadaheadSize(IO_BYTES)
            .setMaxOpenFiles(settings.maxOpenFiles())
            .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
            .setKeepLogFileNum(KEPT_LOG_FILES)
            .setMaxLogFileSize(LOG_FILE_BYTES)
            .setStatsDumpPeriodSec(0)
            .setListeners(List.of(listener));
    families.add(
        new ColumnFamilyDescriptor(
            RocksDB.DEFAULT_COLUMN_FAMILY,
            family(settings, CompressionType.NO_COMPRESSION, eager())));
    for (Space space : Space.values()) {
      ColumnFamilyOptions family =
          space == Space.HISTORY
              ? lazyHistory(settings)
              : family(settings, compression(space), eager());
      if (space == Space.HISTORY) {
        // Only rows that exist are looked up. Filters let a read pass the files of deletions.
        family.setOptimizeFiltersForHits(true);
        var table = (BlockBasedTableConfig) family.tableFormatConfig();
        family.setTableFormatConfig(table.setBlockSize(HISTORY_BLOCK_BYTES));
      }
      if (space == Space.LIVE) {
        // Every put looks for the key's previous version, which is often in a file or nowhere.
        family.setMemtablePrefixBloomSizeRatio(MEMTABLE_BLOOM_SHARE);
        family.setMemtableWholeKeyFiltering(true);
      }
      if (space == Space.LEASE_KEYS) {
        // Its rows are only read in order, so larger blocks cost little.
        var table = (BlockBasedTableConfig) family.tableFormatConfig();
        family.setTableFormatConfig(table.setBlockSize(LONG_KEYS_BLOCK_BYTES));
      }
      if (space != Space.HISTORY) {
        fitLongKeys(family, settings);
      }
      families.add(new ColumnFamilyDescriptor(name(space), family));
    }
  }

  /// An index holds the common prefix of neighboring keys, so with long keys it can be as large as
  /// the data. Its entries share their prefixes, a partition has room for several, and the cache
  /// may evict all of it.
  private static void fitLongKeys(ColumnFamilyOptions family, StoreSettings settings) {
    family.setTargetFileSizeBase(
        Math.min(family.targetFileSizeBase(), settings.blockCacheBytes() / FILES_PER_CACHE));
    var table = (BlockBasedTableConfig) family.tableFormatConfig();
    family.setTableFormatConfig(
        table
            .setIndexBlockRestartInterval(INDEX_RESTART_INTERVAL)
            .setMetadataBlockSize(LONG_KEYS_BLOCK_BYTES)
            .setPinTopLevelIndexAndFilter(false)
            .setPinL0FilterAndIndexBlocksInCache(false));
  }

  private static SstFileManager fileManager() {
    try {
      return new SstFileManager(Env.getDefault());
    } catch (RocksDBException e) {
      throw StoreFailure.of("track the state's files", e);
    }
  }

  void limitCompactions(long bytes) {
    files.setMaxAllowedSpaceUsage(COMPACTION_BUFFER_BYTES + files.getTotalSize() + bytes);
    files.setCompactionBufferSize(COMPACTION_BUFFER_BYTES);
  }

  /// Keeps RocksDB from rewriting existing files in the background.
  RocksOptions withoutCompactions() {
    families.forEach(family -> family.getOptions().setDisableAutoCompactions(true));
    return this;
  }

  static byte[] name(Space space) {
    return space.name().toLowerCase(Locale.ROOT).getBytes(StandardCharsets.UTF_8);
  }

  /// LZ4 is cheap compared with disk I/O. The small spaces are read whole and rarely.
  private static CompressionType compression(Space space) {
    return switch (space) {
      case LIVE, VERSIONS, HISTORY, LEASE_KEYS -> CompressionType.LZ4_COMPRESSION;
      case LEASE, META, V2 -> CompressionType.NO_COMPRESSION;
    };
  }

  /// Lets deletions wait in the upper levels until rewriting the files below them pays.
  ///
  /// RocksDB moves down the file that overlaps least. New rows overlap nothing, so they sink
  /// without being copied, and the deletions stay. Each counts as two rows of average size. So the
  /// ratio of the levels sets the share of dead rows. [DeadHistory] bounds it.
  private ColumnFamilyOptions lazyHistory(StoreSettings settings) {
    ColumnFamilyOptions family =
        family(settings, compression(Space.HISTORY), namedOptions(Integer.MAX_VALUE));
    long fileBytes = Math.min(family.targetFileSizeBase(), settings.unflushedBytes());
    return family
        .setTargetFileSizeBase(fileBytes)
        .setMaxBytesForLevelBase(HISTORY_COMPACTION_FILES * fileBytes)
        .setMaxBytesForLevelMultiplier(HISTORY_LEVEL_RATIO)
        .setMaxCompactionBytes(HISTORY_COMPACTION_FILES * fileBytes);
  }

  private ColumnFamilyOptions family(
      StoreSettings settings, CompressionType compression, ColumnFamilyOptions family) {
    var table =
        new BlockBasedTableConfig()
            .setBlockCache(cache)
            .setBlockSizeDeviation(MAX_UNUSED_BLOCK_PERCENT)
            // A whole index can be larger than a shard of the cache. Each read would then load it.
            .setIndexType(IndexType.kTwoLevelIndexSearch)
            .setPartitionFilters(true)
            .setCacheIndexAndFilterBlocks(true)
            .setPinL0FilterAndIndexBlocksInCache(true)
            .setFilterPolicy(own(new BloomFilter(BLOOM_BITS)));
    return family
        .setTableFormatConfig(table)
        .setCompressionType(compression)
        .setWriteBufferSize(settings.unflushedBytes())
        .setTargetFileSizeBase(FILE_BYTES);
  }

  /// Only `Options` has a setter for the trigger, so the column family's options are derived from
  /// it.
  private ColumnFamilyOptions eager() {
    TablePropertiesCollectorFactory trigger =
        own(
            TablePropertiesCollectorFactory.NewCompactOnDeletionCollectorFactory(
                DELETION_WINDOW, DELETION_TRIGGER, DELETION_RATIO));
    var options = own(new Options(db, namedOptions(0)));
    options.setTablePropertiesCollectorFactory(List.of(trigger));
    return own(new ColumnFamilyOptions(options));
  }

  /// The options that the Java API can set only by name.
  private ColumnFamilyOptions namedOptions(int rewriteDelaySeconds) {
    var named = new Properties();
    // A file's index is in memory until the file ends, so it must count toward the file's size.
    named.setProperty("target_file_size_is_upper_bound", "true");
    // Evicts the blocks of deleted files from the cache; otherwise writes alone would fill it. A
    // higher number makes RocksDB search longer for such blocks.
    named.setProperty("uncache_aggressiveness", "300");
    // After this delay, RocksDB rewrites each file that has sunk to the last level unchanged.
    named.setProperty("bottommost_file_compaction_delay", Integer.toString(rewriteDelaySeconds));
    return own(ColumnFamilyOptions.getColumnFamilyOptionsFromProps(named));
  }

  private <T extends RocksObject> T own(T object) {
    owned.add(object);
    return object;
  }

  /// Closes the objects in reverse order of creation.
  @Override
  public void close() {
    owned.reversed().forEach(RocksObject::close);
  }
}
