package io.kvorum.node.core.kv.read;

import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.store.ChangePosition;
import io.kvorum.node.core.kv.store.CompactionProgress;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.KvStore.Space;
import io.kvorum.node.core.kv.store.Rows;
import io.kvorum.node.core.kv.store.StoredVersion;
import java.util.BitSet;
import java.util.function.BooleanSupplier;
import java.util.zip.CRC32C;

/// Tells which versions of HISTORY are in LIVE, without a lookup for each.
///
/// A version is assumed to be current unless a later change may have replaced it; a Bloom filter
/// knows those. One scan of LIVE then confirms all assumptions, because both sides must have the
/// same sum of fingerprints. So the filter decides only the cost, and damage in LIVE is noticed.
final class CurrentVersions {
  private static final int FILTER_BITS_PER_ROW = 16;

  /// 2 MiB. A million replaced versions cause needless lookups for 6% of the others.
  private static final int MAX_FILTER_BITS = 1 << 24;

  private static final long GOLDEN_RATIO = 0x9E3779B97F4A7C15L;

  private final KvStore.Reader reader;
  private final BooleanSupplier isWanted;
  private final BitSet replaced;
  private final CRC32C checksum = new CRC32C();
  private long sum;

  /// Reads the changes whose predecessors are not removed yet.
  CurrentVersions(ReadView view, BooleanSupplier isWanted) {
    this.isWanted = isWanted;
    reader = view.reader();
    replaced =
        new BitSet(Math.clamp(FILTER_BITS_PER_ROW * view.retained().rows(), 1, MAX_FILTER_BITS));
    long removed = CompactionProgress.read(reader).removed();
    try (HistoryWalk change = HistoryWalk.from(reader, removed + 1, 0)) {
      while (change.next() && isWanted.getAsBoolean()) {
        ChangePosition old = change.replaced();
        if (old != null) {
          replaced.set(bit(old.main(), old.sub()));
        }
      }
    }
  }

  /// Whether a change is assumed to be the current version of its key. Ask once for each.
  boolean maybeAssume(HistoryWalk change) {
    if (change.isDeletion() || replaced.get(bit(change.main(), change.sub()))) {
      return false;
    }
    boolean isInline = change.valueLength() <= Rows.INLINE_BYTES;
    sum += fingerprint(change.key().array(), change.head(isInline));
    return true;
  }

  /// Whether LIVE has exactly the assumed versions, once all up to a revision were asked for.
  boolean areConfirmed(long upTo) {
    try (KvStore.Cursor rows = reader.passing(Space.LIVE)) {
      while (rows.next() && isWanted.getAsBoolean()) {
        StoredVersion live = Rows.live(rows.value());
        if (live.mod() <= upTo && !replaced.get(bit(live.mod(), live.sub()))) {
          sum -= fingerprint(rows.key(), live.withTrail(Bytes.EMPTY));
        }
      }
    }
    return sum == 0;
  }

  private int bit(long main, int sub) {
    return Math.floorMod(mix(mix(main) + sub), replaced.size());
  }

  private long fingerprint(byte[] key, StoredVersion head) {
    checksum.reset();
    checksum.update(key);
    checksum.update(Rows.live(head, Integer.MAX_VALUE));
    return mix(mix(mix(head.mod()) + head.sub()) + checksum.getValue());
  }

  private static long mix(long number) {
    long product = number * GOLDEN_RATIO;
    return product ^ (product >>> Integer.SIZE);
  }
}
