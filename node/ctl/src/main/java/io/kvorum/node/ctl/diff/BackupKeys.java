package io.kvorum.node.ctl.diff;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.node.client.keys.SortedKeys;
import io.kvorum.node.core.kv.read.HistoryWalk;
import io.kvorum.node.etcdformat.BackupContents;
import io.kvorum.node.proto.mvcc.KeyValue;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The keys with a prefix in a backup file, at one revision.
///
/// The file is in order of revision. So each pass over it collects the lowest keys that fit in
/// memory, and the next pass begins with the first key that did not fit.
final class BackupKeys implements SortedKeys {
  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();

  /// The memory that a key takes besides its bytes.
  private static final int OVERHEAD_BYTES = 200;

  private final BackupContents file;
  private final ByteString prefix;
  private final long revision;
  private final long maxBytes;
  private final TreeMap<ByteString, KeyValue> page = new TreeMap<>(ORDER);
  private long pageBytes;

  /// The lowest key that the page leaves out; null if it reaches to the end.
  private @Nullable ByteString rest = ByteString.EMPTY;

  BackupKeys(BackupContents file, ByteString prefix, long revision, long maxBytes) {
    this.file = file;
    this.prefix = prefix;
    this.revision = revision;
    this.maxBytes = maxBytes;
  }

  @Override
  public @Nullable KeyValue peek() {
    while (page.isEmpty() && rest != null) {
      ByteString from = rest;
      rest = null;
      pageBytes = 0;
      file.forEachChange(change -> take(change, from));
    }
    return page.isEmpty() ? null : page.firstEntry().getValue();
  }

  @Override
  public @Nullable KeyValue next() {
    KeyValue next = peek();
    page.pollFirstEntry();
    return next;
  }

  private void take(HistoryWalk.Change change, ByteString from) {
    ByteString key = UnsafeByteOperations.unsafeWrap(change.current().key().array());
    if (change.main() > revision
        || !key.startsWith(prefix)
        || ORDER.compare(key, from) < 0
        || (rest != null && ORDER.compare(key, rest) >= 0)) {
      return;
    }
    pageBytes -= cost(page.remove(key));
    if (!change.isDeletion()) {
      KeyValue pair = pair(key, change);
      page.put(key, pair);
      pageBytes += cost(pair);
    }
    while (pageBytes > maxBytes && page.size() > 1) {
      Map.Entry<ByteString, KeyValue> last = page.pollLastEntry();
      pageBytes -= cost(last.getValue());
      rest = last.getKey();
    }
  }

  private static KeyValue pair(ByteString key, HistoryWalk.Change change) {
    return KeyValue.newBuilder()
        .setKey(key)
        .setValue(UnsafeByteOperations.unsafeWrap(change.current().value().array()))
        .setCreateRevision(change.current().createRevision())
        .setModRevision(change.main())
        .setVersion(change.current().version())
        .setLease(change.current().lease())
        .build();
  }

  private static long cost(@Nullable KeyValue pair) {
    return pair == null ? 0 : (long) OVERHEAD_BYTES + pair.getKey().size() + pair.getValue().size();
  }
}
