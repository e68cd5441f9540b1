package io.kvorum.node.core.kv.store;

import io.kvorum.node.core.kv.model.Bytes;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// A write-through cache of the newest versions of recently written keys. Thread-safe.
///
/// Invariant: whenever the applier reads or makes a view, each cached version is the newest of its
/// key. So a view may use those that were cached before it was made.
///
/// The entries are in a ring outside the heap, where no collection copies them. New ones overwrite
/// the oldest. A key's next version takes the place of its last one if it fits, so few keys take
/// little memory.
///
/// ```
/// entry: its room (4) | its number (8) | the key's length (4) | the row's length (4) | key | row
/// ```
public final class RecentVersions {
  /// The ring is allocated in parts of this size, as it fills. No entry spans two.
  private static final int CHUNK_BYTES = 256 << 10;

  private static final int NUMBER_AT = 4;
  private static final int KEY_LENGTH_AT = 12;
  private static final int ROW_LENGTH_AT = 16;
  private static final int KEY_AT = 20;

  /// The index is sized for entries of this size.
  private static final int BYTES_PER_SLOT = 192;

  private static final int SLOTS_PER_BUCKET = 8;

  private final int chunkBytes;
  private final @Nullable ByteBuffer[] chunks;

  /// A set-associative index: the hash of a key, and the position of its entry. A bucket has each
  /// hash at most once.
  private final int[] hashes;

  private final long[] positions;

  /// The position of the next entry. It only grows, and begins so high that 0 is overwritten.
  private long end;

  private long lastNumber;

  /// The versions that were cached up to some moment, and are still the newest.
  @FunctionalInterface
  public interface View {
    View NONE = _ -> null;

    /// Returns null if the key is not cached. A version may lack a large value.
    @Nullable StoredVersion find(Bytes key);
  }

  /// @param capacityBytes 0 caches nothing
  public RecentVersions(int capacityBytes) {
    chunkBytes = Math.clamp(capacityBytes / 2, 1, CHUNK_BYTES);
    chunks = new ByteBuffer[capacityBytes / chunkBytes];
    hashes = new int[(capacityBytes / BYTES_PER_SLOT / SLOTS_PER_BUCKET + 1) * SLOTS_PER_BUCKET];
    positions = new long[hashes.length];
    end = (chunks.length + 1L) * chunkBytes;
  }

  /// Caches a version that the store has just taken.
  ///
  /// @param row as [Rows#live] encodes it
  /// @param growthBytes by how much the key's next rows may be longer
  public synchronized void put(Bytes key, byte[] row, int growthBytes) {
    int hash = hash(key);
    int slot = slot(hash);
    int bytes = KEY_AT + key.length() + row.length;
    long position = positions[slot];
    if (!isPresent(position) || chunk(position).getInt(offset(position)) < bytes) {
      position = allocate(bytes + growthBytes);
    }
    hashes[slot] = hash;
    positions[slot] = position;
    if (position > 0) {
      int at = offset(position);
      chunk(position)
          .putLong(at + NUMBER_AT, ++lastNumber)
          .putInt(at + KEY_LENGTH_AT, key.length())
          .putInt(at + ROW_LENGTH_AT, row.length)
          .put(at + KEY_AT, key.array())
          .put(at + KEY_AT + key.length(), row);
    }
  }

  /// Forgets a key that the store has just deleted.
  public synchronized void remove(Bytes key) {
    int hash = hash(key);
    int slot = slot(hash);
    if (hashes[slot] == hash) {
      positions[slot] = 0;
    }
  }

  public synchronized View view() {
    long maxNumber = lastNumber;
    return key -> find(key, maxNumber);
  }

  /// Like [View#find], for the newest state.
  public @Nullable StoredVersion find(Bytes key) {
    return find(key, Long.MAX_VALUE);
  }

  private synchronized @Nullable StoredVersion find(Bytes key, long maxNumber) {
    int hash = hash(key);
    int slot = slot(hash);
    if (hashes[slot] != hash || !isPresent(positions[slot])) {
      return null;
    }
    ByteBuffer chunk = chunk(positions[slot]);
    int at = offset(positions[slot]);
    var found = new byte[chunk.getInt(at + KEY_LENGTH_AT)];
    chunk.get(at + KEY_AT, found);
    if (chunk.getLong(at + NUMBER_AT) > maxNumber || !Arrays.equals(found, key.array())) {
      return null;
    }
    var row = new byte[chunk.getInt(at + ROW_LENGTH_AT)];
    chunk.get(at + KEY_AT + found.length, row);
    return Rows.live(row);
  }

  private static int hash(Bytes key) {
    var checksum = new CRC32C();
    checksum.update(key.array());
    return (int) checksum.getValue();
  }

  /// The first slot with this hash, or else the oldest of its bucket.
  private int slot(int hash) {
    int first = Math.floorMod(hash, hashes.length / SLOTS_PER_BUCKET) * SLOTS_PER_BUCKET;
    int oldest = first;
    for (int slot = first; slot < first + SLOTS_PER_BUCKET; slot++) {
      if (hashes[slot] == hash) {
        return slot;
      }
      oldest = positions[slot] < positions[oldest] ? slot : oldest;
    }
    return oldest;
  }

  private boolean isPresent(long position) {
    return end - position <= (long) chunks.length * chunkBytes;
  }

  /// Returns the position of a new entry; 0 if it is too large.
  private long allocate(int bytes) {
    if (bytes > chunkBytes) {
      return 0;
    }
    int left = chunkBytes - offset(end);
    long position = bytes <= left ? end : end + left;
    end = position + bytes;
    chunk(position).putInt(offset(position), bytes);
    return position;
  }

  private int offset(long position) {
    return (int) (position % chunkBytes);
  }

  private ByteBuffer chunk(long position) {
    int index = (int) (position / chunkBytes % chunks.length);
    ByteBuffer chunk = chunks[index];
    if (chunk == null) {
      chunk = ByteBuffer.allocateDirect(chunkBytes);
      chunks[index] = chunk;
    }
    return chunk;
  }
}
