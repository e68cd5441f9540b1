package io.kvorum.node.etcdformat;

import com.google.protobuf.InvalidProtocolBufferException;
import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Lease;
import io.kvorum.node.core.kv.model.NewerFormatException;
import io.kvorum.node.core.kv.read.HistoryWalk;
import io.kvorum.node.core.kv.store.ChangePosition;
import io.kvorum.node.etcdformat.bolt.BoltEntries;
import io.kvorum.node.etcdformat.bolt.BoltFile;
import io.kvorum.node.proto.standby.CopiedAccounts;
import io.kvorum.node.proto.standby.CopiedPart;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Reads the keys, accounts and leases of a backup.
public final class BackupContents {

  /// Bounds the keys that are in memory while they are counted.
  private static final long CHANGES_PER_PASS = 1_000_000;

  private final BoltFile file;

  /// What `snapshot status` prints.
  public record Summary(long hash, long revision, long keys, long sizeBytes, String version) {}

  /// @throws NewerFormatException if a later release has added what a restore would drop
  public BackupContents(BoltFile file) {
    this.file = file;
    byte[] format = row(EtcdBuckets.META, EtcdBuckets.KVORUM_FORMAT);
    if (format != null && format.length > 0) {
      NewerFormatException.check("the backup", Byte.toUnsignedInt(format[0]), EtcdBuckets.FORMAT);
    }
  }

  /// Makes the constructor's check, for code that reads the file by other means.
  public static void requireKnownFormat(BoltFile file) {
    var _ = new BackupContents(file);
  }

  /// Fails if the file is not an etcd database.
  public void requireKeys() {
    if (!file.buckets().contains(EtcdBuckets.KEY)) {
      throw new DamagedBackupException("the file has no key bucket: it is not an etcd snapshot");
    }
  }

  /// Reads every row, which reveals any damage. The hash covers the names and contents of all
  /// buckets, in order.
  public Summary summary() {
    var hash = new CRC32C();
    long changes = 0;
    long revision = 0;
    for (String bucket : file.buckets()) {
      hash.update(bucket.getBytes(StandardCharsets.UTF_8));
      try (BoltEntries entries = file.entries(bucket)) {
        while (entries.next()) {
          hash.update(entries.key());
          hash.update(entries.value());

          if (bucket.equals(EtcdBuckets.KEY) && entries.key().length >= Long.BYTES) {
            revision = ByteBuffer.wrap(entries.key()).getLong();
            changes++;
          }
        }
      }
    }
    byte[] version = row(EtcdBuckets.META, EtcdBuckets.STORAGE_VERSION);
    return new Summary(
        hash.getValue(),
        revision,
        countKeys(Math.ceilDiv(changes, CHANGES_PER_PASS)),
        file.usedBytes(),
        version == null ? "" : new String(version, StandardCharsets.UTF_8));
  }

  /// Counts the keys whose last change is not a deletion. Each pass takes a share of the keys.
  private long countKeys(long passes) {
    long count = 0;
    for (long pass = 0; pass < passes; pass++) {
      long share = pass;
      var keys = new HashSet<Bytes>();
      forEachChange(change -> {
        Bytes key = change.current().key();
        if (change.isDeletion()) {
          keys.remove(key);
        } else if (Math.floorMod(key.hashCode(), passes) == share) {
          keys.add(key);
        }
      });
      count += keys.size();
    }
    return count;
  }

  /// Passes on the changes, oldest first.
  ///
  /// @return the highest revision of an empty placeholder row, see [ChangeRows]
  public long forEachChange(Consumer<HistoryWalk.Change> target) {
    long skippedTo = 1;
    var last = new ChangePosition(0, 0);
    try (BoltEntries rows = file.entries(EtcdBuckets.KEY)) {
      while (rows.next()) {
        if (rows.value().length == 0) {
          skippedTo = EtcdRows.main(rows.key());
        } else {
          HistoryWalk.Change change = EtcdRows.change(rows.key(), rows.value());
          var position = new ChangePosition(change.main(), change.sub());
          // The rows' keys ascend, but those of a put and a deletion differ even at one position.
          if (position.equals(last)) {
            throw new DamagedBackupException(
                "two changes at revision %d/%d".formatted(last.main(), last.sub()));
          }
          last = position;
          target.accept(change);
        }
      }
    }
    return skippedTo;
  }

  public Accounts.Copy usersAndRoles() {
    long revision = authRevision();
    return new Accounts.Copy(
        isAuthEnabled(),
        revision,
        values(EtcdBuckets.AUTH_USERS).stream()
            .map(value -> AccountRows.user(value, revision))
            .toList(),
        values(EtcdBuckets.AUTH_ROLES).stream().map(AccountRows::role).toList());
  }

  /// The users and roles with their passwords, for a standby.
  public CopiedAccounts accounts() throws InvalidProtocolBufferException {
    var all = CopiedPart.newBuilder();
    for (byte[] value : values(EtcdBuckets.AUTH_USERS)) {
      all.addUsersBuilder().mergeFrom(value);
    }
    for (byte[] value : values(EtcdBuckets.AUTH_ROLES)) {
      all.addRolesBuilder().mergeFrom(value);
    }
    return CopiedAccounts.newBuilder()
        .setEnabled(isAuthEnabled())
        .setRevision(authRevision())
        .setLast(all)
        .build();
  }

  private boolean isAuthEnabled() {
    return Arrays.equals(row(EtcdBuckets.AUTH, EtcdBuckets.AUTH_ENABLED), EtcdBuckets.ON);
  }

  private long authRevision() {
    byte[] stored = row(EtcdBuckets.AUTH, EtcdBuckets.AUTH_REVISION);
    if (stored != null && stored.length != Long.BYTES) {
      throw new DamagedBackupException("an auth revision of %d bytes".formatted(stored.length));
    }
    return stored == null ? 1 : Math.max(1, ByteBuffer.wrap(stored).getLong());
  }

  /// The scheduled and the finished compact revision; -1 if there is none.
  public record Compaction(long scheduled, long finished) {}

  public Compaction compaction() {
    long finished = revision(EtcdBuckets.FINISHED_COMPACTION);
    long scheduled = revision(EtcdBuckets.SCHEDULED_COMPACTION);
    return new Compaction(Math.max(scheduled, finished), finished);
  }

  public V2Nodes v2() {
    return V2Nodes.of(file);
  }

  public List<Lease> leases() {
    var leases = new ArrayList<Lease>();
    try (BoltEntries rows = file.entries(EtcdBuckets.LEASE)) {
      while (rows.next()) {
        leases.add(EtcdRows.lease(rows.value()));
      }
    }
    return leases;
  }

  private long revision(String name) {
    byte[] found = row(EtcdBuckets.META, name);
    return found == null ? -1 : EtcdRows.main(found);
  }

  private byte @Nullable [] row(String bucket, String key) {
    try (BoltEntries rows = file.entries(bucket)) {
      while (rows.next()) {
        if (Arrays.equals(rows.key(), EtcdBuckets.utf8(key))) {
          return rows.value();
        }
      }
    }
    return null;
  }

  private List<byte[]> values(String bucket) {
    var values = new ArrayList<byte[]>();
    try (BoltEntries rows = file.entries(bucket)) {
      while (rows.next()) {
        values.add(rows.value());
      }
    }
    return values;
  }
}
