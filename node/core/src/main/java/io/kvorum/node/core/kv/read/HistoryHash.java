package io.kvorum.node.core.kv.read;

import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.Rows;
import io.kvorum.node.core.kv.store.StoredVersion;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.zip.CRC32C;

/// The checksum of retained versions in revision order. For [HashScope#ALL] it covers the same
/// bytes as etcd's HashKV: revision keys and serialized `mvccpb.KeyValue`s.
///
/// At or below the compact revision it includes only versions that are still visible at the hashed
/// revision, and no tombstones. Members therefore agree however far their compaction has come. If
/// none is visible, it includes those that compaction keeps, as etcd does.
final class HistoryHash {

  private static final byte[] BUCKET = "key".getBytes(StandardCharsets.US_ASCII);

  private final ReadView view;
  private final long upTo;
  private final BooleanSupplier isWanted;

  /// The revision at which an old version must be visible.
  private final long visibleAt;

  private final CRC32C hash = new CRC32C();
  private byte[] row = new byte[0];
  private boolean isAbandoned;

  /// How many of the versions that were looked up are in LIVE.
  private long foundInLive;

  HistoryHash(ReadView view, long upTo, BooleanSupplier isWanted) {
    this.view = view;
    this.upTo = upTo;
    this.isWanted = isWanted;
    boolean empty = upTo < view.revision() ? !view.hasKeys(KeyRange.ALL, upTo) : view.keys() == 0;
    visibleAt = empty ? view.compactRevision() : upTo;
  }

  /// Returns nothing if the hash is not wanted any more.
  Optional<Outcome> of(HashScope scope) {
    // Old versions must be looked up anyway, so a store of mostly such gains nothing.
    if (scope.equals(HashScope.ALL) && 2 * view.keys() > view.retained().rows()) {
      var current = new CurrentVersions(view, this::shouldContinue);
      long nextSlice = restart(scope, current::maybeAssume);
      if (current.areConfirmed(upTo)) {
        return result(nextSlice);
      }
    }
    long nextSlice = restart(scope, _ -> false);
    // A key without a version in HISTORY would be served, but not hashed.
    if (scope.equals(HashScope.ALL) && countLive() != foundInLive) {
      hash.update(1);
    }
    return result(nextSlice);
  }

  /// Hashes a scope from its start, and returns where the next slice begins.
  private long restart(HashScope scope, Predicate<HistoryWalk> isCurrent) {
    foundInLive = 0;
    hash.reset();
    hash.update(BUCKET);
    long older = Math.min(upTo, scope.recentFrom() - 1);
    long sliceEnd = add(scope.sliceFrom(), older, scope.sliceBytes(), isCurrent);
    var _ = add(scope.recentFrom(), upTo, Long.MAX_VALUE, isCurrent);
    return sliceEnd < older ? sliceEnd + 1 : 0;
  }

  private long countLive() {
    long count = 0;
    try (KvStore.Cursor rows = view.reader().passing(KvStore.Space.LIVE)) {
      while (rows.next() && shouldContinue()) {
        count += Rows.live(rows.value()).mod() <= upTo ? 1 : 0;
      }
    }
    return count;
  }

  private Optional<Outcome> result(long nextSlice) {
    return isAbandoned
        ? Optional.empty()
        : Optional.of(
            new Outcome.Hashed(
                view.revision(), upTo, view.compactRevision(), (int) hash.getValue(), nextSlice));
  }

  /// Adds whole revisions until they reach a size, and returns the last. Only included versions
  /// count, or a member that has removed less would end earlier.
  private long add(long first, long last, long maxBytes, Predicate<HistoryWalk> isCurrent) {
    if (first > last) {
      return last;
    }
    long end = last;
    long bytes = 0;
    try (HistoryWalk walk = HistoryWalk.from(view.reader(), first, 0)) {
      while (walk.next() && walk.main() <= end && shouldContinue()) {
        if (isCurrent.test(walk) || lookUp(walk)) {
          add(walk);
          bytes += Rows.cost(walk.keyLength(), walk.valueLength());
          end = bytes >= maxBytes ? walk.main() : end;
        }
      }
    }
    return end;
  }

  private boolean shouldContinue() {
    isAbandoned = isAbandoned || !isWanted.getAsBoolean();
    return !isAbandoned;
  }

  /// Checks a version against LIVE, and returns whether the hash includes it.
  private boolean lookUp(HistoryWalk walk) {
    StoredVersion live = walk.isDeletion() ? null : view.present().head(walk.key());
    if (live != null && live.isAt(walk.main(), walk.sub())) {
      foundInLive++;
      // Reads and writes use the copy in LIVE, so damage there must change the hash too.
      if (!live.withTrail(Bytes.EMPTY).equals(walk.head(!live.lacksValue()))) {
        hash.update(1);
      }
    }
    return walk.main() > view.compactRevision()
        || (!walk.isDeletion() && view.past(visibleAt).shows(walk, live));
  }

  private void add(HistoryWalk walk) {
    int keySize = KeyValueFormat.revisionKeySize(walk);
    int size = keySize + KeyValueFormat.size(walk) - walk.valueLength();
    row = row.length < size ? new byte[size] : row;
    KeyValueFormat.writeRevisionKey(walk, row, 0);
    hash.update(row, 0, KeyValueFormat.writeBeforeValue(walk, row, keySize));
    hash.update(walk.upTo(walk.length), walk.length - walk.valueLength(), walk.valueLength());
    hash.update(row, 0, KeyValueFormat.writeField(KeyValueFormat.LEASE_TAG, walk.lease(), row, 0));
  }
}
