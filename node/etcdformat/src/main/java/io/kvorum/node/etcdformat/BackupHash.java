package io.kvorum.node.etcdformat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.kvorum.node.etcdformat.bolt.BoltEntries;
import io.kvorum.node.etcdformat.bolt.BoltFile;
import io.kvorum.node.etcdformat.bolt.DamagedBoltException;
import io.kvorum.node.proto.mvcc.KeyValue;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.HashMap;
import java.util.zip.CRC32C;

/// Computes the HashKV that a member with the content of a backup would return. It covers all
/// versions up to a revision; at or below the compact revision, only those still visible.
public final class BackupHash {

  private static final byte[] BUCKET = EtcdBuckets.utf8(EtcdBuckets.KEY);

  /// Bounds the keys that are in memory.
  private static final int ROWS_PER_PASS = 500_000;

  private final BoltFile file;
  private final long compactRevision;
  private final long newest;
  private final int rows;

  public BackupHash(BoltFile file) {
    this(file, -1);
  }

  /// Hashes the file as if it were compacted at least at `compactedAt`.
  public BackupHash(BoltFile file, long compactedAt) {
    this.file = file;
    compactRevision = Math.max(compactedAt, readCompactRevision(file));
    long last = 1;
    int count = 0;
    try (BoltEntries entries = file.entries(EtcdBuckets.KEY)) {
      for (; entries.next(); count++) {
        last = revisionOf(entries.key());
      }
    }
    newest = Math.max(last, compactRevision);
    rows = count;
  }

  /// The newest revision in the backup.
  public long revision() {
    return newest;
  }

  public long compactRevision() {
    return compactRevision;
  }

  /// The hash of a Kvorum member, which drops the rows of bumps when it restores.
  public long hashWithoutBumps(long upTo) {
    return hash(upTo, false);
  }

  /// Hashes the history up to a revision between [#compactRevision] and [#revision]. etcd takes the
  /// empty row of a revision bump for a key that is never deleted.
  public long hash(long upTo) {
    return hash(upTo, true);
  }

  private long hash(long upTo, boolean withBumps) {
    BitSet visible = visible(upTo, withBumps);
    if (visible.isEmpty()) {
      visible = visible(compactRevision, withBumps);
    }
    var hash = new CRC32C();
    hash.update(BUCKET);
    try (BoltEntries entries = file.entries(EtcdBuckets.KEY)) {
      for (int row = 0; entries.next() && revisionOf(entries.key()) <= upTo; row++) {
        boolean isKept = revisionOf(entries.key()) > compactRevision || visible.get(row);
        if (isKept && (withBumps || entries.value().length > 0)) {
          hash.update(entries.key());
          hash.update(entries.value());
        }
      }
    }
    return hash.getValue();
  }

  /// The rows of the keys that exist at a revision. Each pass takes a share of the keys.
  private BitSet visible(long revision, boolean withBumps) {
    var visible = new BitSet();
    int passes = Math.ceilDiv(rows, ROWS_PER_PASS);
    for (int pass = 0; pass < passes; pass++) {
      var share = new HashMap<ByteString, Integer>();
      try (BoltEntries entries = file.entries(EtcdBuckets.KEY)) {
        for (int row = 0; entries.next() && revisionOf(entries.key()) <= revision; row++) {
          ByteString key = key(entries);
          if (isTombstone(entries)) {
            share.remove(key);
          } else if (Math.floorMod(key.hashCode(), passes) == pass
              && (withBumps || !key.isEmpty())) {
            share.put(key, row);
          }
        }
      }
      share.values().forEach(visible::set);
    }
    return visible;
  }

  private static long revisionOf(byte[] entry) {
    if (entry.length < EtcdRows.REVISION_BYTES) {
      throw new DamagedBoltException("a revision of %d bytes".formatted(entry.length));
    }
    return ByteBuffer.wrap(entry).getLong();
  }

  private static boolean isTombstone(BoltEntries entries) {
    return entries.key().length > EtcdRows.REVISION_BYTES;
  }

  private static ByteString key(BoltEntries entries) {
    try {
      return KeyValue.parseFrom(entries.value()).getKey();
    } catch (InvalidProtocolBufferException e) {
      throw new DamagedBoltException("a key-value record cannot be parsed: " + e.getMessage());
    }
  }

  /// Returns -1 before the first compaction, as members do.
  private static long readCompactRevision(BoltFile file) {
    long found = -1;
    try (BoltEntries entries = file.entries(EtcdBuckets.META)) {
      while (entries.next()) {
        String name = new String(entries.key(), StandardCharsets.US_ASCII);
        if (name.equals(EtcdBuckets.SCHEDULED_COMPACTION)
            || name.equals(EtcdBuckets.FINISHED_COMPACTION)) {
          found = Math.max(found, revisionOf(entries.value()));
        }
      }
    }
    return found;
  }
}
