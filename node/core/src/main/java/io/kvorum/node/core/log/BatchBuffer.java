package io.kvorum.node.core.log;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.raft.Entry;
import io.kvorum.node.core.raft.HardState;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/// The batch record being built, in one direct buffer. Each entry is copied into it once, as
/// length, type, term and data.
final class BatchBuffer {

  /// A batch is closed when it holds this much: reading one old entry reads its whole record.
  static final int FULL_BYTES = 1 << 20;

  static final int ENTRY_OVERHEAD_BYTES = Integer.BYTES + Byte.BYTES + Long.BYTES;
  private static final int INITIAL_BYTES = 16 << 10;

  private ByteBuffer buffer = ByteBuffer.allocateDirect(INITIAL_BYTES).order(ByteOrder.BIG_ENDIAN);
  private int entries;
  private long firstIndex;
  private long previousTerm;
  private boolean open;

  /// Starts a record whose first entry follows one of the given term.
  void begin(long firstIndex, long previousTerm) {
    Invariant.check(!open, "a batch is already under construction");
    open = true;
    entries = 0;
    this.firstIndex = firstIndex;
    this.previousTerm = previousTerm;
    buffer.clear().position(BatchHead.BYTES);
  }

  boolean isOpen() {
    return open;
  }

  boolean isFull() {
    return open && buffer.position() >= FULL_BYTES;
  }

  long firstIndex() {
    return firstIndex;
  }

  /// The term of the entry before the first one.
  long previousTerm() {
    return previousTerm;
  }

  /// The index that the next entry must have.
  long nextIndex() {
    return firstIndex + entries;
  }

  void add(Entry entry) {
    Invariant.check(
        open && entry.index() == nextIndex(),
        "entries of a batch follow one another",
        entry.index(),
        nextIndex());
    byte[] data = entry.data();
    reserve(ENTRY_OVERHEAD_BYTES + data.length + BatchHead.ALIGNMENT);
    buffer.putInt(data.length).put((byte) entry.type().code()).putLong(entry.term()).put(data);
    entries++;
  }

  /// How many bytes the record will have.
  int recordBytes() {
    return BatchHead.padded(buffer.position());
  }

  /// Completes the record for its position on disk. The result starts with the record's CRC, and is
  /// valid until the next `begin`.
  ByteBuffer finish(
      long salt, long segment, int previousCrc, DiskOffset durable, HardState hardState) {
    Invariant.check(open, "no batch is under construction");
    open = false;
    reserve(BatchHead.ALIGNMENT);
    while (buffer.position() % BatchHead.ALIGNMENT != 0) {
      buffer.put((byte) 0);
    }
    int bodyBytes = buffer.position() - BatchHead.BYTES;
    buffer
        .putInt(4, BatchHead.bodyCrc(buffer, BatchHead.BYTES, bodyBytes))
        .putInt(8, previousCrc)
        .putInt(12, bodyBytes)
        .putLong(16, durable.segment())
        .putInt(24, durable.offset())
        .putInt(28, entries)
        .putLong(32, hardState.term())
        .putLong(40, hardState.vote().value())
        .putLong(48, hardState.commit())
        .putLong(56, firstIndex)
        .putLong(64, previousTerm);
    BatchHead.seal(buffer, 0, salt, segment);
    return buffer.flip();
  }

  /// Discards the current record, and releases the buffer if it is unusually large.
  void discard() {
    open = false;
    if (buffer.capacity() > 2 * FULL_BYTES) {
      buffer = ByteBuffer.allocateDirect(INITIAL_BYTES);
    }
  }

  private void reserve(int bytes) {
    if (buffer.remaining() < bytes) {
      int needed = Math.addExact(buffer.position(), bytes);
      int capacity =
          (int) Math.max(needed, Math.min(2L * buffer.capacity(), Integer.MAX_VALUE - 8));
      buffer = ByteBuffer.allocateDirect(capacity).put(buffer.flip());
    }
  }
}
