package io.kvorum.node.etcdformat;

import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.etcdformat.bolt.BoltBucket;
import io.kvorum.node.etcdformat.bolt.BoltRows;
import io.kvorum.node.proto.archive.BackupRow;
import java.util.function.Consumer;

/// The rows that bring an earlier backup up to date: the changes from a revision on, then all
/// leases, users and roles of the view.
///
/// @param maxBytes the changes end with the revision in which they exceed this size; 0 for no limit
public record IncrementRows(ReadView view, long firstRevision, long maxBytes) {
  /// Passes on each row, as it is in a backup of the view.
  ///
  /// @return the last revision, or `firstRevision - 1` if there was no change
  public long writeTo(Consumer<BackupRow> sink) {
    long last = writeChanges(sink);
    for (BoltBucket bucket : EtcdBuckets.leasesAndAccounts(view)) {
      try (BoltRows rows = bucket.rows().get()) {
        while (rows.next()) {
          sink.accept(row(bucket.name(), rows));
        }
      }
    }
    return last;
  }

  private long writeChanges(Consumer<BackupRow> sink) {
    long last = firstRevision - 1;
    long bytes = 0;
    try (var rows = new ChangeRows(view, firstRevision)) {
      while (rows.next() && (rows.revision() == last || maxBytes == 0 || bytes <= maxBytes)) {
        last = rows.revision();
        bytes += (long) rows.keyBytes() + rows.valueBytes();
        sink.accept(row(EtcdBuckets.KEY, rows));
      }
    }
    return last;
  }

  static BackupRow row(String bucket, BoltRows rows) {
    var key = new byte[rows.keyBytes()];
    var value = new byte[rows.valueBytes()];
    rows.writeKey(key, 0);
    rows.writeValue(value, 0);
    return BackupRow.newBuilder()
        .setBucket(bucket)
        .setKey(UnsafeByteOperations.unsafeWrap(key))
        .setValue(UnsafeByteOperations.unsafeWrap(value))
        .build();
  }
}
