package io.kvorum.node.etcdformat;

import io.kvorum.node.core.kv.read.HistoryWalk;
import io.kvorum.node.core.kv.read.KeyValueFormat;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.kv.store.Tally;
import io.kvorum.node.etcdformat.bolt.BoltRows;
import io.kvorum.node.etcdformat.bolt.BoltTotals;

/// The changes in history order. If the current revision is above all of them, because a restore
/// skipped revisions, an empty row records it. etcd's own tools do the same.
final class ChangeRows implements BoltRows {

  private final HistoryWalk walk;
  private final long current;
  private long last;
  private boolean isOnLast;

  ChangeRows(ReadView view) {
    this(view.history(), 1, view.revision());
  }

  /// The changes from a revision on.
  ChangeRows(ReadView view, long firstRevision) {
    this(view.archive().changes(firstRevision), Math.max(1, firstRevision - 1), view.revision());
  }

  private ChangeRows(HistoryWalk walk, long last, long current) {
    this.walk = walk;
    this.last = last;
    this.current = current;
  }

  long revision() {
    return isOnLast ? current : last;
  }

  /// The number of rows and their bytes.
  static BoltTotals totals(ReadView view) {
    Tally all = view.retained();
    long longest = 0;
    if (BoltTotals.mayBeOneLeaf(all.rows())) {
      try (var rows = new ChangeRows(view)) {
        while (rows.next()) {
          longest = Math.max(longest, (long) rows.keyBytes() + rows.valueBytes());
        }
      }
    }
    var totals =
        new BoltTotals(all.rows(), all.backupBytes(), EtcdRows.MAX_CHANGE_KEY_BYTES, longest);
    try (HistoryWalk newest = view.archive().changes(view.revision())) {
      return view.revision() == 1 || newest.next()
          ? totals
          : totals.plus(EtcdRows.REVISION_BYTES, 0);
    }
  }

  @Override
  public boolean next() {
    if (isOnLast) {
      return false;
    }
    if (walk.next()) {
      last = walk.main();
      return true;
    }
    isOnLast = true;
    return last < current;
  }

  @Override
  public int keyBytes() {
    return isOnLast ? EtcdRows.REVISION_BYTES : KeyValueFormat.revisionKeySize(walk);
  }

  @Override
  public int valueBytes() {
    return isOnLast ? 0 : KeyValueFormat.size(walk);
  }

  @Override
  public void writeKey(byte[] into, int at) {
    if (isOnLast) {
      KeyValueFormat.writeRevision(current, 0, into, at);
    } else {
      KeyValueFormat.writeRevisionKey(walk, into, at);
    }
  }

  @Override
  public void writeValue(byte[] into, int at) {
    if (!isOnLast) {
      KeyValueFormat.write(walk, into, at);
    }
  }

  @Override
  public void close() {
    walk.close();
  }
}
