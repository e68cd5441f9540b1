package io.kvorum.node.storage.rocksdb;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.WouldWaitException;
import java.io.File;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rocksdb.AbstractEventListener;
import org.rocksdb.Checkpoint;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompactionJobInfo;
import org.rocksdb.CompactionReason;
import org.rocksdb.FlushJobInfo;
import org.rocksdb.FlushOptions;
import org.rocksdb.Options;
import org.rocksdb.PerfContext;
import org.rocksdb.ReadOptions;
import org.rocksdb.ReadTier;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;
import org.rocksdb.Status;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The state in RocksDB: one column family for each space.
///
/// Nothing is durable until a flush; RocksDB flushes by itself when enough has been written. Reads
/// of the persisted state use a read tier that sees only files, so they cannot be ahead of the
/// disk.
///
/// Any failure, including one in the background, makes the next call throw a `StoreFailure`, and
/// the process stops. Every native object has one owner that closes it. Active users are counted,
/// and `close` waits for all of them.
public final class RocksStore implements KvStore {

  private static final Logger LOG = LoggerFactory.getLogger(RocksStore.class);

  /// Readers finish within their requests; one that does not is a bug worth stopping for.
  private static final long CLOSE_TIMEOUT_MILLIS = 30_000;

  /// Less unflushed data is not worth an early flush.
  private static final long MIN_EARLY_FLUSH_BYTES = 4 << 20;

  /// A flush is later compacted with the existing files. So an early flush must be at least this
  /// fraction of their size.
  private static final int EARLY_FLUSH_SHARE = 8;

  /// Skipping this many rows takes about as long as the flush of a small store.
  private static final long SKIPS_PER_FLUSH = 200_000;

  /// Compacting this many bytes takes about as long as skipping a row.
  private static final int COMPACTED_BYTES_PER_SKIP = 16;

  /// A flush is compacted with the first level, which is no larger than this.
  private static final long MAX_COMPACTED_BYTES = 256 << 20;

  /// How often a write that is held back asks whether it may go on.
  private static final long HELD_POLL_NANOS = 2_000_000;

  private static final ThreadLocal<AtomicLong> COUNTED_SKIPS =
      ThreadLocal.withInitial(AtomicLong::new);

  /// The version of the row layout, see `Rows` in the core.
  private static final byte FORMAT = 2;

  private static final byte[] FORMAT_KEY = "format".getBytes(StandardCharsets.US_ASCII);

  private final Consumer<StoreFailure> onFailure;
  private final AtomicBoolean failed = new AtomicBoolean();
  private final RocksOptions options;
  private final RocksDB db;
  private final List<ColumnFamilyHandle> families;
  private final int[] familyIds;
  private final ReferenceCount users = new ReferenceCount();
  private final Events events;
  private final AtomicInteger heldWrites = new AtomicInteger();

  /// No write may wait inside RocksDB. It would keep its place in the queue of writers. If a flush
  /// then failed, the recovery would wait behind the write, and the write for the recovery.
  private final WriteOptions withoutStall =
      new WriteOptions().setDisableWAL(true).setNoSlowdown(true);

  private final ReadOptions persisted = new ReadOptions().setReadTier(ReadTier.PERSISTED_TIER);
  private final RocksReader latest;
  private final DeadHistory deadHistory = new DeadHistory(this);
  private volatile boolean isCompacting;
  final Queue<WriteBatch> spareBatches = new ArrayBlockingQueue<>(1);
  final Queue<RowBuffer> spareBuffers = new ArrayBlockingQueue<>(1);

  private RocksStore(
      RocksOptions options,
      RocksDB db,
      List<ColumnFamilyHandle> families,
      Events events,
      Consumer<StoreFailure> onFailure) {
    this.onFailure = onFailure;
    this.options = options;
    this.db = db;
    this.families = families;
    this.events = events;
    familyIds = families.stream().skip(1).mapToInt(ColumnFamilyHandle::getID).toArray();
    latest = RocksReader.latest(this);
  }

  /// Preloads RocksDB's native library for `open`. A failure is only logged, because `open` will
  /// hit it again.
  public static void prepare() {
    try {
      RocksLibrary.load();
    } catch (UnsatisfiedLinkError failure) {
      LOG.debug("RocksDB's library is not loaded ahead of need", failure);
    }
  }

  /// Opens the store in the directory, or creates one there.
  ///
  /// @param onFailure called once for the first failure, on the thread that is about to throw it
  public static RocksStore open(
      Path directory, StoreSettings settings, Consumer<StoreFailure> onFailure) {
    RocksLibrary.load();
    var events = new Events(settings);
    return open(directory, new RocksOptions(settings, events), events, onFailure);
  }

  /// Opens a store that begins with the content of another, which stays unchanged. Writes go to the
  /// directory, see [LinkedCopy].
  public static RocksStore openCopy(Path source, Path directory, StoreSettings settings) {
    RocksLibrary.load();
    LinkedCopy.create(source, directory);
    var events = new Events(settings);
    return open(
        directory, new RocksOptions(settings, events).withoutCompactions(), events, _ -> {});
  }

  private static RocksStore open(
      Path directory, RocksOptions options, Events events, Consumer<StoreFailure> onFailure) {
    Invariant.check(options.db.atomicFlush(), "all spaces are flushed together", directory);
    var families = new ArrayList<ColumnFamilyHandle>();
    try {
      RocksDB db = RocksDB.open(options.db, directory.toString(), options.families, families);
      var store = new RocksStore(options, db, families, events, onFailure);
      store.checkFormat(directory);
      return store;
    } catch (RocksDBException e) {
      options.close();
      events.close();
      throw StoreFailure.atOpen("open the state in " + directory, e);
    }
  }

  /// The format is stored in the default column family, so every checkpoint includes it.
  private void checkFormat(Path directory) throws RocksDBException {
    byte[] found = db.get(FORMAT_KEY);
    if (found == null) {
      db.put(withoutStall, FORMAT_KEY, new byte[] {FORMAT});
      flush();
    } else if (found.length != 1 || found[0] != FORMAT) {
      close();
      throw new StoreFailure(
          StoreFailure.Kind.NEWER_FORMAT,
          "the state in %s has format %s, but this version supports format %d; %s"
              .formatted(
                  directory,
                  Arrays.toString(found),
                  FORMAT,
                  found.length == 1 && found[0] < FORMAT
                      ? "save a backup with the version that wrote it, and restore that"
                      : "run a newer version"),
          null);
    }
  }

  @Override
  public Reader latest() {
    return latest;
  }

  @Override
  public Snapshot snapshot() {
    return RocksReader.pinned(this);
  }

  @Override
  public Batch newBatch() {
    return new RocksBatch(familyIds);
  }

  @Override
  public Loader newLoader() {
    // It holds two runs.
    return new SortedLoader(this, Math.toIntExact(options.db.dbWriteBufferSize() / 2));
  }

  @Override
  public void write(Batch batch) {
    users.enter();
    try {
      awaitingRoom(() -> writeInTurn(batch));
    } catch (RocksDBException e) {
      throw failed("write a batch", e);
    } finally {
      users.leave();
    }
  }

  private void writeInTurn(Batch batch) throws RocksDBException {
    while (!maybeWrite(batch)) {
      awaitTurn();
    }
  }

  /// Returns false if RocksDB holds writes back until a flush or a compaction has caught up.
  private boolean maybeWrite(Batch batch) throws RocksDBException {
    try {
      events.written(((RocksBatch) batch).writeTo(this, withoutStall));
      return true;
    } catch (RocksDBException e) {
      if (isIncomplete(e)) {
        return false;
      }
      throw e;
    }
  }

  /// It asks with empty writes, because each attempt counts against the rate of a slowdown.
  private void awaitTurn() throws RocksDBException {
    heldWrites.incrementAndGet();
    try {
      do {
        users.checkNotEnded();
        LockSupport.parkNanos(HELD_POLL_NANOS);
      } while (!takesWrites());
    } finally {
      heldWrites.decrementAndGet();
    }
  }

  /// Whether a write waits for a flush or a compaction.
  public boolean holdsWrites() {
    return heldWrites.get() > 0;
  }

  /// The size of all batches since the store was opened.
  public long writtenBytes() {
    return events.written.get();
  }

  @Override
  public void writeAtOnce(Batch batch) {
    users.enter();
    try {
      if (!maybeWrite(batch)) {
        throw new WouldWaitException();
      }
    } catch (RocksDBException e) {
      // Nothing is written, so a thread that may wait can try again. It reports a failure.
      throw new WouldWaitException();
    } finally {
      users.leave();
    }
  }

  @Override
  public byte @Nullable [] getCached(Space space, byte[] key) {
    return latest.cached().get(space, key);
  }

  @Override
  public long slowReads() {
    return latest.slowReads.get();
  }

  static boolean isIncomplete(RocksDBException e) {
    return e.getStatus() != null && e.getStatus().getCode() == Status.Code.Incomplete;
  }

  private interface Write {
    void run() throws RocksDBException;
  }

  /// Repeats a write while the disk is full. RocksDB looks for room every five seconds.
  private void awaitingRoom(Write write) throws RocksDBException {
    while (true) {
      try {
        write.run();
        return;
      } catch (RocksDBException e) {
        if (!mayPass(e) || !events.settings.awaitRoom().getAsBoolean()) {
          throw e;
        }
      }
    }
  }

  /// Whether the disk is full, or writes are stopped until a compaction has caught up.
  private static boolean mayPass(RocksDBException e) {
    Status status = e.getStatus();
    return status != null
        && (StoreFailure.isNoSpace(status) || status.getCode() == Status.Code.TryAgain);
  }

  @Override
  public void flush() {
    flush(true);
  }

  /// Starts a background flush, so that the Raft log can be compacted soon.
  public void requestFlush() {
    events.skippedRows.set(0);
    flush(false);
  }

  /// Whether a flush would free enough memory to pay for compacting its files. In a large store it
  /// never does.
  public boolean isWorthFlushing() {
    long unflushed = events.unflushedBytes();
    return unflushed >= MIN_EARLY_FLUSH_BYTES
        && unflushed >= (bytesOnDisk() - unflushed) / EARLY_FLUSH_SHARE;
  }

  /// Whether cursors have lost more time to deleted and overwritten rows than a flush would take.
  /// It drops such rows, or has them compacted away.
  public boolean isSlowedByDeadRows() {
    return events.skippedRows.get()
        > SKIPS_PER_FLUSH + Math.min(bytesOnDisk(), MAX_COMPACTED_BYTES) / COMPACTED_BYTES_PER_SKIP;
  }

  /// Takes over what RocksDB has counted on this thread. It counts each step as a skip too.
  void countSkippedRows(long steps) {
    // A virtual thread has no counters of its own.
    if (!Thread.currentThread().isVirtual()) {
      PerfContext work = db.getPerfContext();
      long skips = work.getInternalDeleteSkippedCount() + work.getInternalKeySkippedCount();
      events.skippedRows.addAndGet(skips - COUNTED_SKIPS.get().getAndSet(skips) - steps);
    }
  }

  private void flush(boolean wait) {
    users.enter();
    // To avoid a stall, RocksDB lets the caller wait for compactions, which may have no room. So a
    // flush that is needed accepts the stall, and any other is left out.
    try (var how = new FlushOptions().setWaitForFlush(wait).setAllowWriteStall(wait)) {
      if (wait) {
        awaitingRoom(() -> flush(how));
      } else if (!lagsInCompactions()) {
        flush(how);
      }
    } catch (RocksDBException e) {
      // A flush that nobody waits for is only an attempt to gain space.
      if (wait || !mayPass(e)) {
        throw failed("flush", e);
      }
    } finally {
      users.leave();
    }
  }

  /// Whether the running flush and one more would make RocksDB slow writes down.
  private boolean lagsInCompactions() throws RocksDBException {
    int limit = options.families.getFirst().getOptions().level0SlowdownWritesTrigger();
    for (ColumnFamilyHandle family : families) {
      if (Integer.parseInt(db.getProperty(family, "rocksdb.num-files-at-level0")) + 2 >= limit) {
        return true;
      }
    }
    return false;
  }

  void flush(FlushOptions how) throws RocksDBException {
    checkNotStopped();
    db.flush(how, families);
  }

  /// Throws the error for which RocksDB has stopped writes, if there is one. Call it before
  /// anything that asks for a flush.
  ///
  /// A stopped RocksDB still queues such a request, and takes a second to drop it. It recovers only
  /// when the queue is empty, so repeated requests would keep it stopped on a disk that has room.
  private void checkNotStopped() throws RocksDBException {
    var _ = takesWrites();
  }

  /// Returns false while RocksDB holds writes back. Throws if it has stopped them for an error.
  private boolean takesWrites() throws RocksDBException {
    try (var nothing = new WriteBatch()) {
      db.write(withoutStall, nothing);
      return true;
    } catch (RocksDBException e) {
      if (isIncomplete(e)) {
        return false;
      }
      throw e;
    }
  }

  @Override
  public byte @Nullable [] getPersisted(Space space, byte[] key) {
    users.enter();
    try {
      return db.get(family(space), persisted, key);
    } catch (RocksDBException e) {
      throw failed("read what is persisted in " + space, e);
    } finally {
      users.leave();
    }
  }

  /// The size of the files as of the last flush or compaction, and what was written since.
  @Override
  public long bytesOnDisk() {
    if (events.filesChanged.getAndSet(false)) {
      users.enter();
      try {
        events.fileBytes = db.getAggregatedLongProperty("rocksdb.live-sst-files-size");
      } catch (RocksDBException e) {
        throw failed("ask for the size of the files", e);
      } finally {
        users.leave();
      }
    }
    return events.fileBytes + events.unflushedBytes();
  }

  /// What the next flush writes, before compression.
  public long unflushedBytes() {
    return events.unflushedBytes();
  }

  /// How many compactions have ended. Each leaves files that only open iterators still use.
  long compactions() {
    return events.compactions.get();
  }

  /// Starts no compaction that needs more disk space than this. It would take the space of a flush.
  /// It also has [DeadHistory] beyond its limit reclaimed. Only one thread calls this.
  public void limitCompactions(long bytes, long deadHistoryBytes) {
    users.enter();
    try {
      options.limitCompactions(bytes);
      if (!isCompacting && deadHistory.mayExceedLimit(deadHistoryBytes) && users.maybeEnter()) {
        isCompacting = true;
        Thread.ofPlatform().name("file-compaction").daemon().start(this::reclaimDeadHistory);
      }
    } catch (RocksDBException e) {
      throw failed("ask for the oldest snapshot", e);
    } finally {
      users.leave();
    }
  }

  private void reclaimDeadHistory() {
    try {
      deadHistory.reclaim();
    } catch (RocksDBException e) {
      // Otherwise the disk is full or the store is closing. A failed disk stops the next write.
      if (e.getStatus() != null && e.getStatus().getCode() == Status.Code.Corruption) {
        var _ = failed("compact a file", e);
      }
    } finally {
      isCompacting = false;
      users.leave();
    }
  }

  /// Rewrites all files without the deleted data, to free disk space at once. Reads and writes
  /// continue meanwhile.
  public void defragment() {
    flush();
    users.enter();
    try (var how =
        new CompactRangeOptions()
            .setBottommostLevelCompaction(
                CompactRangeOptions.BottommostLevelCompaction.kForceOptimized)) {
      for (Space space : Space.values()) {
        db.compactRange(family(space), null, null, how);
      }
    } catch (RocksDBException e) {
      throw failedUnlessFull("compact all files", e);
    } finally {
      users.leave();
    }
  }

  /// Copies the state into a new directory, using hard links where possible.
  public void checkpoint(Path directory) {
    users.enter();
    try (Checkpoint checkpoint = Checkpoint.create(db)) {
      checkNotStopped();
      checkpoint.createCheckpoint(directory.toString());
    } catch (RocksDBException e) {
      throw failedUnlessFull("make a checkpoint in " + directory, e);
    } finally {
      users.leave();
    }
  }

  /// Whether a file of a checkpoint holds rows.
  public static boolean isTable(Path file) {
    return file.toString().endsWith(".sst");
  }

  /// Verifies a table file's checksums, because copying its bytes would also copy any damage.
  public void check(Path table) {
    try (var how = new Options();
        var reader = new SstFileReader(how)) {
      reader.open(table.toString());
      reader.verifyChecksum();
    } catch (RocksDBException e) {
      StoreFailure failure = StoreFailure.of("check " + table, e);
      // Its checkpoint may have been deleted meanwhile.
      throw Files.notExists(table) ? failure : reported(failure);
    }
  }

  /// Verifies the checksums of all table files.
  public void checkTables() {
    users.enter();
    try {
      db.verifyChecksum();
    } catch (RocksDBException e) {
      throw failed("check the state's files", e);
    } finally {
      users.leave();
    }
  }

  /// Waits until the store has no users, then releases it; false on timeout. It is meant for a
  /// store that gets no new users. Does not flush.
  public boolean maybeClose(long timeoutMillis) {
    deadHistory.cancel();
    if (!users.endWhenIdle(timeoutMillis)) {
      return false;
    }
    release();
    return true;
  }

  /// Rejects new readers, waits for the active ones, and releases the store. Does not flush.
  @Override
  public void close() {
    deadHistory.cancel();
    if (!users.end(CLOSE_TIMEOUT_MILLIS)) {
      throw new StoreFailure(
          StoreFailure.Kind.MISUSED,
          "the store cannot be closed: closed before, or still used by " + users.now(),
          null);
    }
    release();
  }

  private void release() {
    db.cancelAllBackgroundWork(true);
    latest.close();
    families.forEach(ColumnFamilyHandle::close);
    db.close();
    withoutStall.close();
    persisted.close();
    deadHistory.close();
    spareBatches.forEach(WriteBatch::close);
    options.close();
    events.close();
  }

  RocksDB db() {
    return db;
  }

  ReferenceCount users() {
    return users;
  }

  @SuppressWarnings("EnumOrdinal") // The families were opened in the order of the spaces.
  ColumnFamilyHandle family(Space space) {
    return families.get(space.ordinal() + 1);
  }

  @SuppressWarnings("EnumOrdinal") // As above.
  Options options(Space space) {
    return new Options(options.db, options.families.get(space.ordinal() + 1).getOptions());
  }

  StoreFailure failed(String operation, RocksDBException cause) {
    return reported(StoreFailure.of(operation, cause));
  }

  /// For work that the member can do without: a lack of room for it does not stop the member.
  private StoreFailure failedUnlessFull(String operation, RocksDBException cause) {
    return mayPass(cause) ? StoreFailure.of(operation, cause) : failed(operation, cause);
  }

  private StoreFailure reported(StoreFailure failure) {
    if (failed.compareAndSet(false, true)) {
      onFailure.accept(failure);
    }
    return failure;
  }

  /// What RocksDB's own threads report.
  private static final class Events extends AbstractEventListener {

    private final AtomicLong written = new AtomicLong();
    private volatile long writtenAtFlush;
    private volatile long flushed;
    private final AtomicBoolean filesChanged = new AtomicBoolean(true);
    private volatile long fileBytes;
    private final AtomicLong compactions = new AtomicLong();
    private final AtomicLong skippedRows = new AtomicLong();
    private final StoreSettings settings;

    Events(StoreSettings settings) {
      super(
          EnabledEventCallback.ON_COMPACTION_BEGIN,
          EnabledEventCallback.ON_FLUSH_BEGIN,
          EnabledEventCallback.ON_FLUSH_COMPLETED,
          EnabledEventCallback.ON_COMPACTION_COMPLETED);
      this.settings = settings;
    }

    void written(long bytes) {
      written.addAndGet(bytes);
    }

    long unflushedBytes() {
      return written.get() - flushed;
    }

    @Override
    public void onFlushBegin(RocksDB db, FlushJobInfo info) {
      writtenAtFlush = written.get();
      settings.beforeWriting().accept(unflushedBytes());
    }

    @Override
    public void onCompactionBegin(RocksDB db, CompactionJobInfo info) {
      // Compactions come in bursts after an MVCC compaction, and would take the CPU from clients.
      // Such a compaction runs on RocksDB's own thread, which keeps the priority.
      if (info.compactionReason() != CompactionReason.kLevelL0FilesNum) {
        ThreadPriority.lowerCurrent();
      }
      settings
          .beforeWriting()
          .accept(info.inputFiles().stream().mapToLong(file -> new File(file).length()).sum());
    }

    @Override
    public void onFlushCompleted(RocksDB db, FlushJobInfo info) {
      flushed = writtenAtFlush;
      skippedRows.set(0);
      filesChanged.set(true);
    }

    @Override
    public void onCompactionCompleted(RocksDB db, CompactionJobInfo info) {
      compactions.incrementAndGet();
      filesChanged.set(true);
    }
  }
}
