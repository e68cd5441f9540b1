package io.kvorum.node.etcdformat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.etcdformat.bolt.BoltEntries;
import io.kvorum.node.etcdformat.bolt.BoltFile;
import io.kvorum.node.net.users.ManagedUsers;
import io.kvorum.node.proto.archive.BackupRow;
import io.kvorum.node.proto.auth.User;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/// The rows of a backup that have no history: leases, users and roles.
public record LeasesAndAccounts(List<BackupRow> rows) {

  static final List<String> BUCKETS =
      List.of(EtcdBuckets.AUTH, EtcdBuckets.AUTH_ROLES, EtcdBuckets.AUTH_USERS, EtcdBuckets.LEASE);

  private static final Comparator<BackupRow> ORDER =
      Comparator.comparing(BackupRow::getBucket)
          .thenComparing(BackupRow::getKey, ByteString.unsignedLexicographicalComparator());

  public LeasesAndAccounts {
    rows = rows.stream().sorted(ORDER).toList();
  }

  public static LeasesAndAccounts of(BoltFile file) {
    var rows = new ArrayList<BackupRow>();
    for (String bucket : BUCKETS) {
      try (BoltEntries entries = file.entries(bucket)) {
        while (entries.next()) {
          rows.add(
              BackupRow.newBuilder()
                  .setBucket(bucket)
                  .setKey(ByteString.copyFrom(entries.key()))
                  .setValue(ByteString.copyFrom(entries.value()))
                  .build());
        }
      }
    }
    return new LeasesAndAccounts(rows);
  }

  /// A hash that is equal for equal rows, in hex.
  public String sha256() {
    MessageDigest digest = BackupFile.sha256();
    rows.forEach(row -> digest.update(row.toByteArray()));
    return HexFormat.of().formatHex(digest.digest());
  }

  /// A hash of the users, the roles, and whether auth is on. It differs between members of etcd
  /// 3.4, which each salt the passwords themselves.
  public String accountsSha256() {
    MessageDigest digest = BackupFile.sha256();
    // Enabling auth does not raise the auth revision.
    if (isAuthEnabled()) {
      digest.update(EtcdBuckets.ON);
    }
    bucket(EtcdBuckets.AUTH_ROLES).values().forEach(digest::update);
    for (Map.Entry<byte[], byte[]> user : bucket(EtcdBuckets.AUTH_USERS).entrySet()) {
      digest.update(user.getKey());
      try {
        digest.update(
            User.parseFrom(user.getValue()).toBuilder().clearOptions().build().toByteArray());
      } catch (InvalidProtocolBufferException e) {
        throw new DamagedBackupException("cannot parse a user: " + e.getMessage());
      }
    }
    return HexFormat.of().formatHex(digest.digest());
  }

  public boolean isAuthEnabled() {
    byte[] enabled = bucket(EtcdBuckets.AUTH).get(EtcdBuckets.utf8(EtcdBuckets.AUTH_ENABLED));
    return Arrays.equals(enabled, EtcdBuckets.ON);
  }

  /// Whether the user root has the role root, without which etcd does not enable auth.
  public boolean hasRoot() {
    byte[] root = bucket(EtcdBuckets.AUTH_USERS).get(EtcdBuckets.utf8(Accounts.ROOT));
    return root != null && AccountRows.user(root, 0).roles().contains(Accounts.ROOT);
  }

  /// Whether a user exists that no operator has made.
  public boolean hasUnmanagedUsers() {
    return ManagedUsers.firstUnmanaged(
            names(EtcdBuckets.AUTH_USERS), Set.copyOf(names(EtcdBuckets.AUTH_ROLES)))
        .isPresent();
  }

  private List<String> names(String bucket) {
    return rows.stream()
        .filter(row -> row.getBucket().equals(bucket))
        .map(row -> row.getKey().toStringUtf8())
        .toList();
  }

  /// These leases with other users and roles. Auth is on if it is in either, so no data is opened.
  /// The auth revision is the highest, so no token that had become too old is accepted again.
  public LeasesAndAccounts withAccountsOf(LeasesAndAccounts other, long otherAuthRevision) {
    var all = new ArrayList<BackupRow>();
    rows.stream().filter(row -> row.getBucket().equals(EtcdBuckets.LEASE)).forEach(all::add);
    other.rows.stream()
        .filter(row ->
            List.of(EtcdBuckets.AUTH_ROLES, EtcdBuckets.AUTH_USERS).contains(row.getBucket()))
        .forEach(all::add);
    boolean isEnabled = isAuthEnabled() || other.isAuthEnabled();
    long revision = Math.max(authRevision().orElse(1L), otherAuthRevision);
    all.add(authRow(EtcdBuckets.AUTH_ENABLED, isEnabled ? EtcdBuckets.ON : EtcdBuckets.OFF));
    all.add(authRow(EtcdBuckets.AUTH_REVISION, EtcdRows.number(revision)));
    return new LeasesAndAccounts(all);
  }

  private static BackupRow authRow(String key, byte[] value) {
    return BackupRow.newBuilder()
        .setBucket(EtcdBuckets.AUTH)
        .setKey(ByteString.copyFromUtf8(key))
        .setValue(ByteString.copyFrom(value))
        .build();
  }

  /// The auth revision, if one of the rows has it.
  public Optional<Long> authRevision() {
    return rows.stream()
        .filter(row ->
            row.getBucket().equals(EtcdBuckets.AUTH)
                && row.getKey().toStringUtf8().equals(EtcdBuckets.AUTH_REVISION)
                && row.getValue().size() == Long.BYTES)
        .map(row -> Math.max(1, row.getValue().asReadOnlyByteBuffer().getLong()))
        .findFirst();
  }

  Map<byte[], byte[]> bucket(String name) {
    Map<byte[], byte[]> bucket = new TreeMap<>(Arrays::compareUnsigned);
    for (BackupRow row : rows) {
      if (row.getBucket().equals(name)) {
        bucket.put(row.getKey().toByteArray(), row.getValue().toByteArray());
      }
    }
    return bucket;
  }
}
