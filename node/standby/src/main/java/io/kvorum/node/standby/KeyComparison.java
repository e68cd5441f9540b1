package io.kvorum.node.standby;

import com.google.protobuf.ByteString;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.RangeResponse;
import io.kvorum.node.proto.mvcc.KeyValue;
import java.util.List;

/// Compares all keys of both sides, page by page. It moves on to the standby's newest revision from
/// time to time, so no compaction can end the comparison.
///
/// The standby's page gives the bounds of the source's. etcd's writes would wait for HashKV, and
/// for each page of an open range, because it counts all the keys that are left.
final class KeyComparison {
  /// The lowest key, and as a range's end "all keys".
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  private static final int MAX_PAGE_KEYS = 512;
  private static final int PAGE_BYTES = 1 << 20;
  private static final int MAX_RANGE_END_BYTES = 256 << 10;

  /// The standby counts all keys that are left for the first page of each revision.
  private static final int PAGES_PER_REVISION = 512;

  private static final int SAMPLE_KEYS = 32;

  private final Stores.Keys source;
  private final Stores.Keys target;
  private ByteString from = ZERO;
  private ByteString originFrom = ZERO;
  private boolean hasOrigin;
  private int limit = 1;
  private boolean isDone;
  private long pageRevision;
  private int pagesAtRevision;
  private long comparedKeys;
  private long remainingKeys;

  /// The two sides have different histories.
  static final class Divergence extends Exception {
    private static final long serialVersionUID = 1;

    Divergence(String message) {
      super(message, null, false, false);
    }
  }

  KeyComparison(Stores.Keys source, Stores.Keys target) {
    this.source = source;
    this.target = target;
  }

  boolean isDone() {
    return isDone;
  }

  /// In steps of five, because each change is written to a status.
  int percent() {
    return 5 * (int) (20 * comparedKeys / Math.max(1, comparedKeys + remainingKeys));
  }

  void comparePage(long newest) throws StoreFailure, Divergence {
    if (pagesAtRevision++ % PAGES_PER_REVISION == 0) {
      pageRevision = newest;
    }
    RangeRequest.Builder range = key(from, pageRevision).setRangeEnd(ZERO).setLimit(limit);
    try {
      RangeResponse page = target.range(range.build());
      ByteString end = end(page);
      // Two large keys do not fit in one request. The limit then ends the page.
      if (end.size() <= MAX_RANGE_END_BYTES) {
        range.setRangeEnd(end).setLimit(page.getKvsCount() + 1L);
      }
      requireEqual(page, source.range(range.build()), pageRevision);
      comparedKeys += page.getKvsCount();
      remainingKeys = Math.max(0, page.getCount() - page.getKvsCount());
      from = end;
      isDone = !page.getMore();
      limit =
          Math.clamp(
              (long) limit * PAGE_BYTES / (page.getSerializedSize() + 1),
              1,
              Math.min(MAX_PAGE_KEYS, 4 * limit));
    } catch (StoreFailure e) {
      if (e.kind() == StoreFailure.Kind.COMPACTED) {
        pagesAtRevision = 0;
        if (pageRevision != newest) {
          return;
        }
      }
      boolean canShrink = limit > 1;
      limit = 1;
      if (e.kind() != StoreFailure.Kind.TOO_LARGE || !canShrink) {
        throw e;
      }
    }
  }

  /// Checks that the standby has this change of the source, unless it has compacted it.
  void compareChange(KeyValue change) throws StoreFailure, Divergence {
    RangeRequest range = key(change.getKey(), change.getModRevision()).build();
    RangeResponse expected =
        RangeResponse.newBuilder()
            .addAllKvs(change.getVersion() == 0 ? List.of() : List.of(change))
            .build();
    try {
      requireEqual(target.range(range), expected, change.getModRevision());
    } catch (StoreFailure e) {
      if (e.kind() != StoreFailure.Kind.COMPACTED) {
        throw e;
      }
    }
  }

  /// Searches one more page for a sign that a source which has compacted the standby's revision has
  /// the same origin: a key that has not changed since, and that the standby has too.
  ///
  /// @param checksAll whether to go on to the last key. A restored source has the same origin too.
  /// @throws Divergence if a key differs, or the last page shows no such sign
  boolean findsCommonOrigin(long revision, boolean checksAll) throws StoreFailure, Divergence {
    RangeRequest.Builder sample =
        key(originFrom, revision).setRangeEnd(ZERO).setLimit(SAMPLE_KEYS).setKeysOnly(true);
    RangeResponse ours = target.range(sample.build());
    ByteString end = end(ours);
    if (end.size() <= MAX_RANGE_END_BYTES) {
      sample.setRangeEnd(end);
    }
    RangeResponse page = source.range(sample.setRevision(0).build());
    boolean found = false;
    for (KeyValue theirs : page.getKvsList()) {
      // After the first sign, equal revisions are enough.
      if (theirs.getCreateRevision() <= revision
          && !(hasOrigin && ours.getKvsList().contains(theirs))) {
        found |= isUnchanged(theirs, revision);
      }
    }
    hasOrigin |= found;
    originFrom = page.getMore() ? end(page) : end;
    boolean isLast = originFrom.equals(ZERO);
    if (isLast && !hasOrigin) {
      throw new Divergence(
          "it has compacted the standby's revision %d, and its keys show no common past"
              .formatted(revision));
    }
    return checksAll ? isLast : hasOrigin;
  }

  /// The standby must have this key, which is older than its revision.
  private boolean isUnchanged(KeyValue theirs, long revision) throws StoreFailure, Divergence {
    List<KeyValue> ours = target.range(key(theirs.getKey(), revision).build()).getKvsList();
    List<KeyValue> now =
        theirs.getModRevision() > revision
            ? List.of()
            : source.range(key(theirs.getKey(), 0).build()).getKvsList();
    boolean isUnchanged = !now.isEmpty() && now.getFirst().getModRevision() <= revision;
    if (ours.isEmpty()
        || ours.getFirst().getCreateRevision() != theirs.getCreateRevision()
        || (isUnchanged && !ours.equals(now))) {
      throw difference(revision);
    }
    return isUnchanged;
  }

  /// The end of the range that a page covers.
  private static ByteString end(RangeResponse page) {
    return page.getMore() ? page.getKvsList().getLast().getKey().concat(ZERO) : ZERO;
  }

  /// The first revision from `low` on that is not compacted, or else `high`. No call of etcd tells
  /// its compact revision cheaply, so this searches for it.
  static long firstKept(Stores.Keys store, long low, long high) throws StoreFailure {
    for (long tried = low; low < high; tried = (low + high) >>> 1) {
      if (isCompacted(store, tried)) {
        low = tried + 1;
      } else {
        high = tried;
      }
    }
    return high;
  }

  static boolean isCompacted(Stores.Keys store, long revision) throws StoreFailure {
    try {
      var _ = store.range(key(ZERO, revision).setCountOnly(true).build());
      return false;
    } catch (StoreFailure e) {
      if (e.kind() != StoreFailure.Kind.COMPACTED) {
        throw e;
      }
      return true;
    }
  }

  private static RangeRequest.Builder key(ByteString key, long revision) {
    return RangeRequest.newBuilder().setKey(key).setRevision(revision);
  }

  private static void requireEqual(RangeResponse ours, RangeResponse theirs, long revision)
      throws Divergence {
    if (!ours.getKvsList().equals(theirs.getKvsList())) {
      throw difference(revision);
    }
  }

  /// It names no key: more people can read a status than the store.
  private static Divergence difference(long revision) {
    return new Divergence("its keys at revision %d differ from the standby's".formatted(revision));
  }
}
