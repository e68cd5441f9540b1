package io.kvorum.node.backup.etcd;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.kvorum.node.backup.bolt.BoltEntries;
import io.kvorum.node.backup.bolt.BoltFile;
import io.kvorum.node.backup.bolt.DamagedBoltException;
import io.kvorum.node.proto.mvcc.KeyValue;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.zip.CRC32C;

/// Computes the HashKV that a member with the content of a backup would return. It covers all
/// versions up to a revision; at or below the compact revision, only those still visible. It holds
/// every key in memory once.
public final class BackupHash {

  private static final byte[] BUCKET = EtcdBuckets.utf8(EtcdBuckets.KEY);

  private final BoltFile file;
  private final long compactRevision;
  private final long newest;

  /// A position in history.
  private record Revision(long main, long sub) {

    static Revision of(byte[] entry) {
      if (entry.length < EtcdRows.REVISION_BYTES) {
        throw new DamagedBoltException("a revision of %d bytes".formatted(entry.length));
      }
      ByteBuffer bytes = ByteBuffer.wrap(entry);
      return new Revision(bytes.getLong(0), bytes.getLong(Long.BYTES + 1));
    }
  }

  public BackupHash(BoltFile file) {
    this.file = file;
    compactRevision = readCompactRevision(file);
    newest = Math.max(newest(file), Math.max(compactRevision, 1));
  }

  /// The newest revision in the backup.
  public long revision() {
    return newest;
  }

  public long compactRevision() {
    return compactRevision;
  }

  /// Hashes the history up to a revision between [#compactRevision] and [#revision].
  public long hash(long upTo) {
    Map<ByteString, Revision> visible = visible(upTo);
    if (visible.isEmpty()) {
      visible = visible(compactRevision);
    }
    var hash = new CRC32C();
    hash.update(BUCKET);
    try (BoltEntries entries = file.entries(EtcdBuckets.KEY)) {
      while (entries.next()) {
        Revision at = Revision.of(entries.key());
        boolean counts =
            at.main() > compactRevision
                || (!isTombstone(entries) && at.equals(visible.get(key(entries))));
        if (at.main() <= upTo && counts) {
          hash.update(entries.key());
          hash.update(entries.value());
        }
      }
    }
    return hash.getValue();
  }

  /// The keys that exist at a revision, each with the position of its version.
  private Map<ByteString, Revision> visible(long revision) {
    var visible = new HashMap<ByteString, Revision>();
    try (BoltEntries entries = file.entries(EtcdBuckets.KEY)) {
      while (entries.next()) {
        Revision at = Revision.of(entries.key());
        if (at.main() > revision) {
          break;
        }
        if (isTombstone(entries)) {
          visible.remove(key(entries));
        } else {
          visible.put(key(entries), at);
        }
      }
    }
    return visible;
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

  private static long newest(BoltFile file) {
    long newest = 0;
    try (BoltEntries entries = file.entries(EtcdBuckets.KEY)) {
      while (entries.next()) {
        newest = Revision.of(entries.key()).main();
      }
    }
    return newest;
  }

  /// Returns -1 before the first compaction, as members do.
  private static long readCompactRevision(BoltFile file) {
    long found = -1;
    try (BoltEntries entries = file.entries(EtcdBuckets.META)) {
      while (entries.next()) {
        String name = new String(entries.key(), StandardCharsets.US_ASCII);
        if (name.equals(EtcdBuckets.SCHEDULED_COMPACTION)
            || name.equals(EtcdBuckets.FINISHED_COMPACTION)) {
          found = Math.max(found, Revision.of(entries.value()).main());
        }
      }
    }
    return found;
  }
}
