package io.kvorum.node.core.log;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.raft.Entry;
import io.kvorum.node.core.raft.HardState;
import io.kvorum.node.core.raft.LogPosition;
import io.kvorum.node.core.raft.LogView;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The write-ahead log of one member: entries and hard state, in segment files.
///
/// `append` collects a batch in memory. `sync` writes the batch as one record and makes it durable.
/// A record may replace a suffix of the log. Once `sync` has returned, the batch survives a power
/// loss, or `open` reports that the disk has lost it. Of later batches, a prefix of whole batches
/// may survive.
///
/// A new segment is made from a preallocated or recycled file. Its header records where the
/// previous segment ends, and is durable before the file gets its name. Opening a log always starts
/// a new segment. That truncates a torn tail permanently, because bytes after the recorded end are
/// ignored.
///
/// Threads: one thread calls `append`, `sync`, `restart` and `close`, and one (possibly another)
/// calls `maintain`. Any thread may call the rest. The monitor guards only memory and is never held
/// during a file operation.
public final class Log implements LogView, AutoCloseable {

  /// The last bytes of a segment stay unused, so truncating it to its content always makes it
  /// shorter.
  private static final int NEVER_USED_BYTES = 8;

  private static final HardState NOTHING_WRITTEN = HardState.EMPTY;

  private final SegmentFiles files;
  private final LogIdentity identity;
  private final long salt;
  private final SparePool pool;
  private final Runnable requestMaintenance;
  private final Recovered recovered;

  private final Object monitor = new Object();

  /// Guarded by the monitor, as are the segments. Invariant: holds every entry appended.
  private final LogContents contents;

  /// Oldest first; the last one is written to.
  private final ArrayDeque<Segment> segments = new ArrayDeque<>();

  /// Segments that are no longer needed, in the order in which they must be removed. Recovery would
  /// treat a gap in the names as damage.
  private final ArrayDeque<Segment> retired = new ArrayDeque<>();

  /// Whether an append since the last sync has replaced entries. A power loss may bring those back,
  /// so no segment may be retired before the sync. Guarded by the monitor.
  private boolean replacing;

  /// The highest index that `compactTo` was called with. Guarded by the monitor.
  private long compactionIndex;

  /// The fields below belong to the writing thread.
  private final BatchBuffer batch = new BatchBuffer();

  private final ByteBuffer headerBlock = ByteBuffer.allocateDirect(SegmentHeader.BYTES);

  private HardState hardState;

  /// The hard state in the last record or header on disk.
  private HardState writtenHardState;

  private long nextSegment;

  /// Where the next record goes, and the CRC of the record before it.
  private DiskOffset end = new DiskOffset(0, 0);

  private int endCrc;

  /// Invariant: everything before it is durable; durable ≤ end.
  private DiskOffset durable = new DiskOffset(0, 0);

  private volatile @Nullable DiskFailedException failure;

  /// Whether the directory holds a log, even a damaged one.
  public static boolean isIn(SegmentFiles files) {
    return files.names().stream().anyMatch(Segment::isName);
  }

  /// Creates a log that begins after a position: `LogPosition.ZERO`, or that of a snapshot.
  ///
  /// @param salt a random number, which clients cannot know
  /// @param requestMaintenance is called, from any thread, when `maintain` has work to do
  public static Log create(
      SegmentFiles files,
      LogOptions options,
      LogIdentity identity,
      long salt,
      LogPosition start,
      Runnable requestMaintenance) {
    if (isIn(files)) {
      throw new IncompatibleLogException(
          IncompatibleLogException.Reason.NOT_OURS, "there is already a log in " + files.path());
    }
    return new Log(files, options, identity, salt, start, requestMaintenance);
  }

  /// Opens the log of this member and syncs the recovered content.
  ///
  /// @throws DamagedLogException if durable data is missing or altered; nothing has been changed
  /// @throws IncompatibleLogException if the log is another member's or a newer program's
  public static Log open(
      SegmentFiles files, LogOptions options, LogIdentity identity, Runnable requestMaintenance) {
    return new Log(
        new Recovery(files, options, identity, false), files, options, requestMaintenance);
  }

  private Log(
      SegmentFiles files,
      LogOptions options,
      LogIdentity identity,
      long salt,
      LogPosition start,
      Runnable requestMaintenance) {
    this.files = files;
    this.identity = identity;
    this.salt = salt;
    this.requestMaintenance = requestMaintenance;
    pool = new SparePool(files, options);
    contents = new LogContents(start, options.recentBytes());
    hardState = atLeast(NOTHING_WRITTEN, start.index());
    writtenHardState = hardState;
    nextSegment = 1;
    recovered = new Recovered(hardState, start, start, Optional.empty());
    beginSegment(0, end, 0, start);
  }

  private Log(
      Recovery recovery, SegmentFiles files, LogOptions options, Runnable requestMaintenance) {
    this.files = files;
    this.requestMaintenance = requestMaintenance;
    SegmentHeader newest = recovery.newestHeader();
    identity = newest.identity();
    salt = newest.salt();
    contents = recovery.contents;
    segments.addAll(recovery.segments);
    recovered = recovery.recovered();
    hardState = recovered.hardState();
    writtenHardState = hardState;
    nextSegment = recovery.highestNumber() + 1;
    pool = new SparePool(files, options);
    sealRecovered(recovery, newest);
  }

  /// Starts a new segment after the recovered content. That content may not be durable yet, because
  /// the process may have been killed before its last sync.
  private void sealRecovered(Recovery recovery, SegmentHeader newest) {
    Segment last = segments.getLast();
    last.file.sync();
    boolean empty = recovery.end.offset() == SegmentHeader.BYTES;
    DiskOffset previous = empty ? newest.previous() : recovery.end;
    int previousCrc = empty ? newest.previousCrc() : recovery.endCrc;
    beginSegment(0, previous, previousCrc, contents.last());
    retired.addAll(recovery.dead());
    if (empty) {
      segments.remove(last);
      retired.add(last);
    }
    cutToContent(previous);
  }

  /// Truncates the previous segment to its content. A short file tells a later recovery that
  /// another segment must follow it.
  private void cutToContent(DiskOffset contentEnd) {
    for (Segment segment : segments) {
      if (segment.number == contentEnd.segment()) {
        segment.file.truncate(contentEnd.offset());
      }
    }
  }

  /// What `open` found.
  public Recovered recovered() {
    return recovered;
  }

  /// Adds entries and the hard state to the next batch. Entries that overlap the log replace
  /// everything from their first index on. Hard state and entries become durable atomically, unless
  /// the append is large enough to need several records. A power loss may then leave the hard state
  /// with a prefix of the entries, as if the append had been shorter.
  ///
  /// @param newHardState null if it has not changed
  public void append(List<Entry> entries, @Nullable HardState newHardState) {
    checkUsable();
    if (!entries.isEmpty()) {
      makeRoomFor(entries.getFirst());
    }
    if (newHardState != null) {
      hardState = newHardState;
      beginBatch();
    }
    for (int done = 0; done < entries.size(); ) {
      done = fillBatch(entries, done);
    }
  }

  private void beginBatch() {
    if (!batch.isOpen()) {
      synchronized (monitor) {
        LogPosition last = contents.last();
        batch.begin(last.index() + 1, last.term());
      }
    }
  }

  private void makeRoomFor(Entry first) {
    if (first.index() > lastIndex()) {
      return;
    }
    if (batch.isOpen()) {
      writeBatch();
    }
    synchronized (monitor) {
      Invariant.check(
          first.index() > contents.start().index(),
          "compacted entries cannot be replaced",
          first.index(),
          contents.start().index());
      replacing = true;
      for (Segment segment : segments) {
        segment.firstIndex = Math.min(segment.firstIndex, first.index());
      }
      contents.truncateFrom(first.index(), contents.term(first.index() - 1));
    }
  }

  /// Adds entries until all are added, or until the batch is full and written. Returns the position
  /// of the next entry in the list.
  private int fillBatch(List<Entry> entries, int from) {
    int done = from;
    beginBatch();
    synchronized (monitor) {
      while (done < entries.size() && !batch.isFull()) {
        Entry entry = entries.get(done++);
        contents.add(entry);
        batch.add(entry);
      }
    }
    if (batch.isFull()) {
      writeBatch();
    }
    return done;
  }

  /// Makes everything appended so far durable.
  ///
  /// @throws DiskFailedException if a write or sync fails. The log is unusable afterwards, because
  ///   the disk's content is unknown
  public void sync() {
    checkUsable();
    if (batch.isOpen()) {
      writeBatch();
    }
    syncActive();
    boolean retiredSome = false;
    synchronized (monitor) {
      if (replacing) {
        replacing = false;
        retiredSome = retireCompacted();
      }
    }
    if (retiredSome) {
      requestMaintenance.run();
    }
  }

  private void syncActive() {
    if (end.isAfter(durable)) {
      fatal(() -> active().file.sync());
      durable = end;
    }
  }

  private void writeBatch() {
    int bytes = batch.recordBytes();
    long firstIndex = batch.firstIndex();
    boolean holdsEntries = batch.nextIndex() > firstIndex;
    if (active().file.size() - end.offset() < bytes + NEVER_USED_BYTES) {
      roll(bytes);
    }
    HardState atMostLast =
        new HardState(
            hardState.term(), hardState.vote(), Math.min(hardState.commit(), lastIndex()));
    ByteBuffer record = batch.finish(salt, end.segment(), endCrc, durable, atMostLast);
    endCrc = record.getInt(0);
    fatal(() -> active().file.write(end.offset(), record));
    synchronized (monitor) {
      if (holdsEntries) {
        contents.mark(firstIndex, end);
      }
      contents.trimRecent();
    }
    batch.discard();
    writtenHardState = atMostLast;
    end = new DiskOffset(end.segment(), end.offset() + bytes);
    paceSpare();
  }

  private void paceSpare() {
    if (pool.keepPace(active().bytes - end.offset())) {
      requestMaintenance.run();
    }
  }

  private void roll(int recordBytes) {
    syncActive();
    beginSegment(
        recordBytes, end, endCrc, new LogPosition(batch.previousTerm(), batch.firstIndex() - 1));
    requestMaintenance.run();
  }

  /// Starts the next segment, with room for a record of this size. The previous segment must be
  /// durable.
  private void beginSegment(
      int recordBytes, DiskOffset previous, int previousCrc, LogPosition start) {
    long number = nextSegment++;
    fatal(() -> {
      SegmentFile file = pool.take(SegmentHeader.BYTES + recordBytes + NEVER_USED_BYTES);
      var header =
          new SegmentHeader(
              number,
              identity,
              salt,
              previous,
              previousCrc,
              start,
              writtenHardState,
              (int) file.size());
      endCrc = header.encode(headerBlock);
      file.write(0, headerBlock);
      file.sync();
      files.rename(file, Segment.name(number));
      files.syncDirectory();
      var segment = new Segment(number, file, start.index() + 1);
      synchronized (monitor) {
        segments.add(segment);
      }
    });
    end = new DiskOffset(number, SegmentHeader.BYTES);
    durable = end;
    paceSpare();
  }

  private Segment active() {
    return segments.getLast();
  }

  /// Retires the segments that hold no entry after the index. `firstIndex` shows the result. The
  /// index must be committed, and durable in the state machine.
  public void compactTo(long index) {
    boolean retiredSome;
    synchronized (monitor) {
      Invariant.check(
          index <= contents.lastIndex(), "compaction ends in the log", index, contents.lastIndex());
      compactionIndex = Math.max(compactionIndex, index);
      retiredSome = retireCompacted();
    }
    if (retiredSome) {
      requestMaintenance.run();
    }
  }

  /// Lets a newly opened log begin after the last applied entry that is too large for this process.
  /// A follower that needs it gets a snapshot. The files stay as they are.
  public void forgetOversized(long applied, long maxBytes) {
    synchronized (monitor) {
      contents.forgetOversized(applied, maxBytes);
    }
  }

  /// The size of a newly opened log's largest entry after this index; 0 if all are small.
  public long largestRecoveredBytes(long after) {
    synchronized (monitor) {
      return contents.largestUnreadBytes(after);
    }
  }

  /// The index up to which the log must be compacted to fit into this size; 0 if it fits. The
  /// newest two segments always stay.
  public long excessIndex(long maxBytes) {
    synchronized (monitor) {
      long bytes = 0;
      long index = 0;
      int count = 0;
      for (Segment segment : segments.reversed()) {
        bytes += segment.bytes;
        if (++count > 2 && bytes > maxBytes) {
          return index;
        }
        index = segment.firstIndex - 1;
      }
      return 0;
    }
  }

  private boolean retireCompacted() {
    int before = retired.size();
    while (!replacing && segments.size() > 1 && secondSegment().firstIndex - 1 <= compactionIndex) {
      retired.add(segments.removeFirst());
    }
    contents.compactTo(segments.getFirst().firstIndex - 1);
    return retired.size() > before;
  }

  private Segment secondSegment() {
    var iterator = segments.iterator();
    iterator.next();
    return iterator.next();
  }

  /// Restarts the log after a snapshot has replaced the state. All entries are dropped, including
  /// unsynced ones. The change is durable on return; a power loss during the call leaves either the
  /// old log or the new one.
  ///
  /// @param newHardState its commit index is raised to that of the snapshot if it is lower
  public void restart(LogPosition snapshot, HardState newHardState) {
    checkUsable();
    batch.discard();
    hardState = atLeast(newHardState, snapshot.index());
    writtenHardState = new HardState(hardState.term(), hardState.vote(), snapshot.index());
    beginSegment(0, new DiskOffset(0, 0), 0, snapshot);
    synchronized (monitor) {
      replacing = false;
      compactionIndex = 0;
      while (segments.size() > 1) {
        retired.add(segments.removeFirst());
      }
      contents.restart(snapshot);
    }
    requestMaintenance.run();
  }

  /// Does one bounded step of background work, so that `append` need not wait: it prepares the next
  /// segment or recycles a retired one.
  ///
  /// @return whether there is more to do
  /// @throws DiskFullException if there is no room for another segment; the log stays usable, and a
  ///   later call tries again
  public boolean maintain() {
    Segment idle = takeRetired();
    if (idle != null) {
      pool.recycle(idle.file);
      return true;
    }
    try {
      return pool.prepareStep();
    } catch (DiskFullException e) {
      pool.abandonUnfinished();
      throw e;
    } catch (DiskFailedException e) {
      failure = e;
      throw e;
    }
  }

  private @Nullable Segment takeRetired() {
    synchronized (monitor) {
      Segment oldest = retired.peek();
      return oldest != null && oldest.readers == 0 ? retired.poll() : null;
    }
  }

  @Override
  public long firstIndex() {
    synchronized (monitor) {
      return contents.start().index() + 1;
    }
  }

  @Override
  public long lastIndex() {
    synchronized (monitor) {
      return contents.lastIndex();
    }
  }

  @Override
  public long term(long index) {
    synchronized (monitor) {
      return contents.term(index);
    }
  }

  @Override
  public List<Entry> entries(long from, long until, long maxBytes) {
    var entries = new ArrayList<Entry>();
    long left = maxBytes;
    for (long next = from; next < until && (entries.isEmpty() || left > 0); ) {
      List<Entry> more = someEntries(next, until, left);
      if (more.isEmpty()) {
        break;
      }
      for (Entry entry : more) {
        left -= entry.size();
        if (left < 0 && !entries.isEmpty()) {
          return entries;
        }
        entries.add(entry);
      }
      next += more.size();
    }
    return entries;
  }

  /// The entries from memory, or those up to the next mark from disk.
  private List<Entry> someEntries(long from, long until, long maxBytes) {
    Segment segment;
    LogContents.Mark mark;
    synchronized (monitor) {
      if (from <= contents.start().index() || from > contents.lastIndex()) {
        return List.of();
      }
      long end = Math.min(until, contents.lastIndex() + 1);
      if (from >= contents.recentFirst()) {
        return contents.recent(from, end, maxBytes);
      }
      mark = contents.markFor(from);
      segment = segment(mark.place().segment());
      segment.readers++;
    }
    try {
      return segment.read(salt, mark, from, until, maxBytes);
    } finally {
      synchronized (monitor) {
        segment.readers--;
      }
    }
  }

  private Segment segment(long number) {
    for (Segment segment : segments) {
      if (segment.number == number) {
        return segment;
      }
    }
    throw Invariant.unreachable("no segment " + number + " for an entry of the log");
  }

  /// Syncs and closes the log. It appends a final record that proves the earlier ones durable, so
  /// recovery can tell later damage from a torn tail.
  @Override
  public void close() {
    try {
      if (failure == null) {
        sync();
        append(List.of(), hardState);
        sync();
      }
    } finally {
      pool.close();
      segments.forEach(segment -> segment.file.close());
      retired.forEach(segment -> segment.file.close());
    }
  }

  private void checkUsable() {
    if (failure != null) {
      throw new DiskFailedException(
          "use", files.path(), "an earlier disk operation failed", failure);
    }
  }

  private void fatal(Runnable operation) {
    try {
      operation.run();
    } catch (DiskFailedException e) {
      failure = e;
      throw e;
    }
  }

  private static HardState atLeast(HardState state, long commit) {
    return new HardState(state.term(), state.vote(), Math.max(state.commit(), commit));
  }
}
