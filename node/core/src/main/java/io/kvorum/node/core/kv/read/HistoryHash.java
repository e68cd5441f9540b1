package io.kvorum.node.core.kv.read;

import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.core.kv.store.StoredVersion;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.zip.CRC32C;

/// The checksum of all retained versions in revision order. It covers the same bytes as etcd's
/// HashKV: revision keys and serialized `mvccpb.KeyValue`s.
///
/// At or below the compact revision it includes only versions that are still visible at the hashed
/// revision, and no tombstones. Members therefore agree however far their compaction has come. If
/// none is visible, it includes those that compaction keeps, as etcd does.
///
/// @param visibleAt the revision at which an old version must be visible
record HistoryHash(ReadView view, long upTo, long visibleAt) {

  private static final byte[] BUCKET = "key".getBytes(StandardCharsets.US_ASCII);

  static Optional<Integer> of(ReadView view, long upTo, BooleanSupplier isWanted) {
    boolean isPast = upTo < view.revision();
    boolean empty = isPast ? !view.hasKeys(KeyRange.ALL, upTo) : view.keys() == 0;
    return new HistoryHash(view, upTo, empty ? view.compactRevision() : upTo).compute(isWanted);
  }

  private Optional<Integer> compute(BooleanSupplier isWanted) {
    var hash = new CRC32C();
    hash.update(BUCKET);
    var row = new byte[0];
    try (HistoryWalk walk = HistoryWalk.from(view.reader(), 0, 0)) {
      while (walk.next() && walk.main() <= upTo) {
        if (!isWanted.getAsBoolean()) {
          return Optional.empty();
        }
        StoredVersion live = walk.isDeletion() ? null : view.present().head(walk.key());
        // Reads get a small value from LIVE, so damage there must change the hash too.
        if (live != null
            && live.isAt(walk.main(), walk.sub())
            && !live.lacksValue()
            && !live.withTrail(Bytes.EMPTY).equals(walk.stored())) {
          hash.update(1);
        }
        if (walk.main() > view.compactRevision()
            || (!walk.isDeletion() && view.past(visibleAt).shows(walk, live))) {
          int keySize = KeyValueFormat.revisionKeySize(walk);
          int size = keySize + KeyValueFormat.size(walk) - walk.valueLength();
          row = row.length < size ? new byte[size] : row;
          KeyValueFormat.writeRevisionKey(walk, row, 0);
          hash.update(row, 0, KeyValueFormat.writeBeforeValue(walk, row, keySize));
          hash.update(walk.upTo(walk.length), walk.length - walk.valueLength(), walk.valueLength());
          hash.update(
              row, 0, KeyValueFormat.writeField(KeyValueFormat.LEASE_TAG, walk.lease(), row, 0));
        }
      }
    }
    return Optional.of((int) hash.getValue());
  }
}
