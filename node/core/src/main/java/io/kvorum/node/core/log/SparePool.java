package io.kvorum.node.core.log;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/// Files that are ready to become segments: zero-filled in advance, or recycled. Their blocks are
/// already allocated, which makes later writes and syncs cheap.
///
/// One thread takes files; one (possibly another) prepares and recycles them.
final class SparePool {

  private static final String SUFFIX = ".spare";

  /// How much one step writes and syncs. It is small, so that the log can use the disk between
  /// steps.
  private static final int STEP_BYTES = 4 << 20;

  /// A spare grows by twice this much whenever the active segment has taken this much. So it is
  /// ready when that is half full, and a small write never has a whole segment zeroed.
  private static final int PACE_BYTES = 512 << 10;

  /// A spare only saves time, so it does not take the last space of a disk.
  private static final int MIN_FREE_SEGMENTS = 4;

  private static final ByteBuffer ZEROES = ByteBuffer.allocateDirect(256 << 10).asReadOnlyBuffer();

  private final SegmentFiles files;
  private final LogOptions options;
  private final ArrayDeque<SegmentFile> ready = new ArrayDeque<>();
  private final ArrayDeque<SegmentFile> unfinished = new ArrayDeque<>();
  private long nextNumber = 1;

  /// The size that the next spare should have by now.
  private volatile int dueBytes;

  /// Adopts the spare files that are in the directory.
  SparePool(SegmentFiles files, LogOptions options) {
    this.files = files;
    this.options = options;
    dueBytes = options.segmentBytes();
    for (String name : files.names()) {
      if (name.endsWith(SUFFIX)) {
        adopt(files.open(name));
      }
    }
    if (!ready.isEmpty()) {
      // The previous process may have died before their renames were durable. A power loss could
      // then put a new header under an old segment's name, which recovery would treat as damage.
      files.syncDirectory();
    }
  }

  private void adopt(SegmentFile file) {
    nextNumber = Math.max(nextNumber, number(file.name()) + 1);
    if (file.size() == options.segmentBytes()
        && ready.size() < Math.max(1, options.spareSegments())) {
      ready.add(file);
    } else {
      files.remove(file);
    }
  }

  private static long number(String name) {
    try {
      return Long.parseLong(name.substring(0, name.length() - SUFFIX.length()), 16);
    } catch (NumberFormatException _) {
      return 0;
    }
  }

  /// Returns a file of at least this size: a ready one, or else a small new one. On a full disk it
  /// waits, which is safe because the file is not part of the log yet.
  SegmentFile take(int minimumBytes) {
    while (true) {
      SegmentFile file = minimumBytes <= options.segmentBytes() ? poll() : null;
      try {
        file = file == null ? files.create(nextName()) : file;
        fill(file, Math.max(minimumBytes, options.firstSegmentBytes()));
        return file;
      } catch (DiskFullException full) {
        if (file != null) {
          files.remove(file);
        }
        if (!files.awaitRoom(full)) {
          throw full;
        }
      }
    }
  }

  private synchronized @Nullable SegmentFile poll() {
    return ready.poll();
  }

  private synchronized String nextName() {
    return "%016x".formatted(nextNumber++) + SUFFIX;
  }

  private synchronized boolean wantsMore(int atMost) {
    return ready.size() < atMost;
  }

  /// Keeps a retired segment's file as a spare, or removes it.
  void recycle(SegmentFile file) {
    if (file.size() == options.segmentBytes() && wantsMore(options.spareSegments())) {
      files.rename(file, nextName());
      files.syncDirectory();
      add(file);
      if (!wantsMore(options.spareSegments())) {
        abandonUnfinished();
      }
    } else {
      files.remove(file);
      files.syncDirectory();
    }
  }

  private synchronized void add(SegmentFile file) {
    ready.add(file);
  }

  /// Notes the room that is left in the active segment. Returns whether more of a spare is due.
  boolean keepPace(long roomBytes) {
    int before = dueBytes;
    long paces = Math.ceilDiv(options.segmentBytes() - roomBytes, PACE_BYTES);
    dueBytes = Math.clamp(2 * paces * PACE_BYTES, 0, options.segmentBytes());
    return dueBytes > before;
  }

  /// Does a step of the work that is due on the next spare file, unless one is ready.
  ///
  /// @return whether there is more to do
  boolean prepareStep() {
    if (!wantsMore(1) || !files.hasRoomFor((long) MIN_FREE_SEGMENTS * options.segmentBytes())) {
      return false;
    }
    if (unfinished.isEmpty()) {
      unfinished.add(files.create(nextName()));
    }
    SegmentFile file = unfinished.getFirst();
    int due = dueBytes;
    if (file.size() >= due) {
      return false;
    }
    fill(file, (int) Math.min(due, file.size() + STEP_BYTES));
    file.sync();
    if (file.size() == options.segmentBytes()) {
      add(unfinished.removeFirst());
      return false;
    }
    return true;
  }

  /// Removes the partly prepared file to free its space.
  void abandonUnfinished() {
    while (!unfinished.isEmpty()) {
      files.remove(unfinished.removeFirst());
    }
  }

  private static void fill(SegmentFile file, int size) {
    for (long at = file.size(); at < size; ) {
      ByteBuffer zeroes = ZEROES.duplicate().limit((int) Math.min(ZEROES.capacity(), size - at));
      at += zeroes.remaining();
      file.write(at - zeroes.remaining(), zeroes);
    }
  }

  void close() {
    ready.forEach(SegmentFile::close);
    unfinished.forEach(SegmentFile::close);
  }
}
