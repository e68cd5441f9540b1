package io.kvorum.node.etcdformat;

import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.KeyValue;
import io.kvorum.node.core.kv.model.Lease;
import io.kvorum.node.etcdformat.bolt.BoltBucket;
import io.kvorum.node.etcdformat.bolt.BoltEntries;
import io.kvorum.node.etcdformat.bolt.BoltFile;
import io.kvorum.node.etcdformat.bolt.BoltImage;
import io.kvorum.node.etcdformat.bolt.BoltRows;
import io.kvorum.node.etcdformat.bolt.BoltTotals;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;

/// A backup made of an earlier one and the changes after it. The changes are read twice, and are
/// never in memory together.
///
/// @param changes opens the rows that follow those of `base`
/// @param known the leases and accounts to write
/// @param later those of a later moment. They give the TTL of a lease that is newer than `known`.
/// @param v2 the tree of API v2 to write
public record ComposedBackup(
    BoltFile base,
    Supplier<BoltEntries> changes,
    LeasesAndAccounts known,
    LeasesAndAccounts later,
    V2Nodes v2,
    long compactRevision) {

  /// Writes the database and its hash.
  public void writeTo(OutputStream out) throws IOException {
    Map<byte[], byte[]> leases = known.bucket(EtcdBuckets.LEASE);
    BoltTotals totals = measureAndAddLeases(leases);
    var names = new TreeSet<>(base.buckets());
    names.addAll(LeasesAndAccounts.BUCKETS);
    names.remove(V2Bucket.NAME);
    var buckets = new ArrayList<BoltBucket>();
    for (String name : names) {
      buckets.add(
          switch (name) {
            case EtcdBuckets.KEY -> new BoltBucket(name, totals, JoinedRows::new);
            case EtcdBuckets.LEASE -> BoltBucket.of(name, leases);
            case EtcdBuckets.META -> BoltBucket.of(name, meta());
            default ->
                BoltBucket.of(
                    name,
                    LeasesAndAccounts.BUCKETS.contains(name) ? known.bucket(name) : copy(name));
          });
    }
    V2Bucket.of(v2).ifPresent(buckets::add);
    buckets.sort(Comparator.comparing(BoltBucket::name));
    try (var hash = new BackgroundHash()) {
      BoltImage.layOut(buckets)
          .writeTo((bytes, length) -> {
            hash.update(bytes, length);
            try {
              out.write(bytes, 0, length);
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
          });
      out.write(hash.finish());
    }
  }

  /// Measures the history, and adds each lease that a key has at its end but `leases` lacks.
  private BoltTotals measureAndAddLeases(Map<byte[], byte[]> leases) {
    BoltTotals totals = BoltTotals.NONE;
    try (BoltEntries rows = base.entries(EtcdBuckets.KEY)) {
      while (rows.next()) {
        totals = totals.plus(rows.key().length, rows.value().length);
      }
    }
    var unknown = new HashMap<Bytes, Long>();
    try (BoltEntries rows = changes.get()) {
      while (rows.next()) {
        totals = totals.plus(rows.key().length, rows.value().length);
        KeyValue kv = EtcdRows.change(rows.key(), rows.value()).current();
        if (kv.lease() == 0 || leases.containsKey(EtcdRows.number(kv.lease()))) {
          unknown.remove(kv.key());
        } else {
          unknown.put(kv.key(), kv.lease());
        }
      }
    }
    Map<byte[], byte[]> laterLeases = later.bucket(EtcdBuckets.LEASE);
    for (long id : unknown.values()) {
      byte[] guess = EtcdRows.leaseValue(new Lease(id, Lease.UNKNOWN_TTL_SECONDS, 0));
      leases.put(EtcdRows.number(id), laterLeases.getOrDefault(EtcdRows.number(id), guess));
    }
    return totals;
  }

  private Map<byte[], byte[]> meta() {
    Map<byte[], byte[]> rows = copy(EtcdBuckets.META);
    if (compactRevision > new BackupContents(base).compaction().scheduled()) {
      rows.put(
          EtcdBuckets.utf8(EtcdBuckets.SCHEDULED_COMPACTION),
          EtcdRows.revision(compactRevision, 0));
    }
    return rows;
  }

  private Map<byte[], byte[]> copy(String bucket) {
    Map<byte[], byte[]> rows = new TreeMap<>(Arrays::compareUnsigned);
    try (BoltEntries entries = base.entries(bucket)) {
      while (entries.next()) {
        rows.put(entries.key(), entries.value());
      }
    }
    return rows;
  }

  /// The rows of the base, then the changes.
  private final class JoinedRows implements BoltRows {
    private BoltEntries rows = base.entries(EtcdBuckets.KEY);
    private boolean inBase = true;

    @Override
    public boolean next() {
      if (rows.next()) {
        return true;
      }
      if (!inBase) {
        return false;
      }
      rows.close();
      rows = changes.get();
      inBase = false;
      return rows.next();
    }

    @Override
    public int keyBytes() {
      return rows.key().length;
    }

    @Override
    public int valueBytes() {
      return rows.value().length;
    }

    @Override
    public void writeKey(byte[] into, int at) {
      System.arraycopy(rows.key(), 0, into, at, keyBytes());
    }

    @Override
    public void writeValue(byte[] into, int at) {
      System.arraycopy(rows.value(), 0, into, at, valueBytes());
    }

    @Override
    public void close() {
      rows.close();
    }
  }
}
