package io.kvorum.node.core.log;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.raft.Entry;
import io.kvorum.node.core.raft.EntryType;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Walks the records of one segment from a given offset up to a limit, reading ahead in a window.
final class RecordCursor {

  /// A larger record is read in chunks, so that passing over it needs little memory.
  private static final int MAX_WINDOW_BYTES = 3 << 20;

  private final SegmentFile file;
  private final long segment;
  private final long salt;
  private final int limit;
  private ByteBuffer window;
  private int windowOffset;
  private int offset;
  private @Nullable BatchHead head;

  RecordCursor(SegmentFile file, long segment, long salt, int offset, int limit, int windowBytes) {
    this.file = file;
    this.segment = segment;
    this.salt = salt;
    this.offset = offset;
    this.limit = limit;
    this.window =
        ByteBuffer.allocate(Math.max(Math.min(windowBytes, limit - offset), BatchHead.BYTES))
            .limit(0);
    this.windowOffset = offset;
  }

  /// The offset of the current record, or of the missing one after a failed `next`.
  int offset() {
    return offset;
  }

  BatchHead head() {
    if (head == null) {
      throw Invariant.unreachable("the cursor is at no record");
    }
    return head;
  }

  /// Receives one entry of a record. Its data is read only on request.
  @FunctionalInterface
  interface EntryConsumer {
    boolean take(long index, long term, int length, Supplier<Entry> entry);
  }

  /// Passes each entry of the current record to the consumer, until it returns false.
  void decode(EntryConsumer consumer) {
    int at = offset + BatchHead.BYTES;
    int end = offset + head().recordBytes();
    for (int i = 0; i < head().entries(); i++) {
      int dataAt = at + BatchBuffer.ENTRY_OVERHEAD_BYTES;
      Invariant.check(dataAt <= end && load(at, dataAt - at), "a record holds all its entries");
      int length = window.position(at - windowOffset).getInt();
      EntryType type = EntryType.ofCode(window.get());
      long term = window.getLong();
      long index = head().firstIndex() + i;
      Invariant.check(length >= 0 && length <= end - dataAt, "an entry lies within its record");
      if (!consumer.take(
          index, term, length, () -> new Entry(term, index, type, data(dataAt, length)))) {
        return;
      }
      at = dataAt + length;
    }
  }

  private byte[] data(int at, int length) {
    var data = ByteBuffer.allocate(length);
    Invariant.check(readChunks(at, length, data::put), "a valid record can be read again");
    return data.array();
  }

  private boolean readChunks(int from, int length, Consumer<ByteBuffer> consumer) {
    for (int done = 0; done < length; done += MAX_WINDOW_BYTES) {
      int bytes = Math.min(MAX_WINDOW_BYTES, length - done);
      if (!load(from + done, bytes)) {
        return false;
      }
      consumer.accept(window.slice(from + done - windowOffset, bytes));
    }
    return true;
  }

  /// Moves to the next record. If there is no complete record, it returns false and stays at that
  /// offset.
  boolean next() {
    if (head != null) {
      offset += head.recordBytes();
      head = null;
    }
    BatchHead found = headAtOffset();
    var crc = new CRC32C();
    if (found == null
        || !readChunks(offset + BatchHead.BYTES, found.bodyBytes(), crc::update)
        || (int) crc.getValue() != found.bodyCrc()) {
      return false;
    }
    head = found;
    return true;
  }

  /// Whether a valid head is at the offset, even if its body is damaged.
  boolean hasValidHead() {
    return headAtOffset() != null;
  }

  /// Scans the following aligned offsets for a valid head, even one with a damaged body. The head
  /// alone proves what was durable when it was written.
  ///
  /// @return null when the limit is reached
  @Nullable BatchHead nextHeadAnywhere() {
    head = null;
    while (true) {
      offset += BatchHead.ALIGNMENT;
      if (!load(offset, BatchHead.BYTES)) {
        return null;
      }
      if (window.getLong(offset - windowOffset) == 0) {
        // Blank disk. A head's two CRCs are both zero only once in 2^64 times.
        continue;
      }
      BatchHead found = headAtOffset();
      if (found != null) {
        return found;
      }
    }
  }

  private @Nullable BatchHead headAtOffset() {
    if (!load(offset, BatchHead.BYTES)) {
      return null;
    }
    int at = offset - windowOffset;
    return BatchHead.isValidAt(window, at, salt, segment, offset)
        ? BatchHead.decode(window, at)
        : null;
  }

  /// Loads this many bytes at the offset into the window; false if the limit or the file's end
  /// comes first.
  private boolean load(int at, int bytes) {
    if (bytes < 0 || bytes > limit - at) {
      return false;
    }
    if (at >= windowOffset && at - windowOffset + bytes <= window.limit()) {
      return true;
    }
    if (bytes > window.capacity()) {
      window = ByteBuffer.allocate(bytes);
    }
    window.clear().limit(Math.min(window.capacity(), limit - at));
    windowOffset = at;
    int count = file.read(at, window);
    window.rewind().limit(count);
    return count >= bytes;
  }
}
