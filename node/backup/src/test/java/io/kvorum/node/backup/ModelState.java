package io.kvorum.node.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.kvorum.node.etcdformat.BackupContents;
import io.kvorum.node.etcdformat.BackupFile;
import io.kvorum.node.etcdformat.LeasesAndAccounts;
import io.kvorum.node.etcdformat.V2Bucket;
import io.kvorum.node.etcdformat.V2Nodes;
import io.kvorum.node.etcdformat.V2Summary;
import io.kvorum.node.etcdformat.bolt.BoltBucket;
import io.kvorum.node.etcdformat.bolt.BoltEntries;
import io.kvorum.node.etcdformat.bolt.BoltFile;
import io.kvorum.node.etcdformat.bolt.BoltImage;
import io.kvorum.node.proto.archive.BackupRow;
import io.kvorum.node.proto.archive.SavedV2Node;
import io.kvorum.node.proto.mvcc.KeyValue;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The state of a store, as the tests model it. It reads and writes etcd's backup format.
///
/// @param v2Index stands for the whole tree of API v2
record ModelState(
    List<Change> history,
    long compactRevision,
    SortedSet<Long> leases,
    SortedSet<String> users,
    long authRevision,
    long v2Index) {

  /// A put, or a deletion if the value is empty.
  record Change(long revision, long position, String key, String value, long lease) {

    BackupRow row() {
      byte[] at = revisionKey(revision, position);
      ByteString end = value.isEmpty() ? ByteString.copyFromUtf8("t") : ByteString.EMPTY;
      var kv = KeyValue.newBuilder().setKey(ByteString.copyFromUtf8(key));
      kv.setValue(ByteString.copyFromUtf8(value)).setLease(lease);
      return ModelState.row("key", ByteString.copyFrom(at).concat(end), kv.build().toByteString());
    }
  }

  long revision() {
    return Math.max(compactRevision, history.isEmpty() ? 1 : history.getLast().revision());
  }

  SortedMap<String, Change> keysAt(long revision) {
    var keys = new TreeMap<String, Change>();
    history.stream()
        .filter(change -> change.revision() <= revision)
        .forEach(change -> keys.put(change.key(), change));
    keys.values().removeIf(change -> change.value().isEmpty());
    return keys;
  }

  /// The changes up to a revision that a compaction leaves.
  List<Change> left(long upTo, long compactedAt) {
    var visible = keysAt(compactedAt).values();
    return history.stream()
        .filter(change -> change.revision() <= upTo)
        .filter(change -> change.revision() >= compactedAt || visible.contains(change))
        .toList();
  }

  ModelState compactedAt(long revision) {
    return new ModelState(
        left(revision(), revision), revision, leases, users, authRevision, v2Index);
  }

  long hash(long upTo) {
    return Integer.toUnsignedLong(left(upTo, compactRevision).toString().hashCode());
  }

  List<BackupRow> leasesAndUsers() {
    return Stream.of(
            Stream.of(row("auth", ByteString.copyFromUtf8("authRevision"), number(authRevision))),
            users.stream()
                .map(ByteString::copyFromUtf8)
                .map(name -> row("authUsers", name, ByteString.EMPTY)),
            leases.stream().map(id -> row("lease", number(id), ByteString.EMPTY)))
        .flatMap(rows -> rows)
        .toList();
  }

  List<byte[]> v2Nodes() {
    var root = SavedV2Node.newBuilder().setPath("/").setDirectory(true).setModifiedIndex(v2Index);
    return v2Index == 0 ? List.of() : List.of(root.build().toByteArray());
  }

  V2Nodes v2() {
    return () ->
        new V2Nodes.Cursor() {
          private final Iterator<byte[]> nodes = v2Nodes().iterator();

          @Override
          public byte @Nullable [] next() {
            return nodes.hasNext() ? nodes.next() : null;
          }

          @Override
          public void close() {}
        };
  }

  String v2Sha256() {
    return V2Summary.of(v2()).map(V2Summary::sha256).orElse("");
  }

  void write(Path file) {
    write(file, Map.of());
  }

  /// @param backupLeases the TTL of each lease that a backup has granted. [#read] skips those.
  void write(Path file, Map<Long, Duration> backupLeases) {
    var rows = new ArrayList<>(leasesAndUsers());
    backupLeases.forEach((id, ttl) -> rows.add(row("lease", number(id), storedLease(id, ttl))));
    left(revision(), compactRevision).forEach(change -> rows.add(change.row()));
    if (compactRevision > 0) {
      ByteString revision = ByteString.copyFrom(revisionKey(compactRevision, 0));
      rows.add(row("meta", ByteString.copyFromUtf8("scheduledCompactRev"), revision));
    }
    var buckets = new ArrayList<BoltBucket>();
    for (String name : List.of("auth", "authUsers", "key", "lease", "meta")) {
      Map<byte[], byte[]> bucket = new TreeMap<>(Arrays::compareUnsigned);
      rows.stream()
          .filter(row -> row.getBucket().equals(name))
          .forEach(row -> bucket.put(row.getKey().toByteArray(), row.getValue().toByteArray()));
      buckets.add(BoltBucket.of(name, bucket));
    }
    V2Bucket.of(v2()).ifPresent(buckets::add);
    buckets.sort(Comparator.comparing(BoltBucket::name));
    var out = new ByteArrayOutputStream();
    BoltImage.layOut(buckets).writeTo((bytes, length) -> out.write(bytes, 0, length));
    out.writeBytes(BackupFile.sha256().digest(out.toByteArray()));
    try {
      Files.write(file, out.toByteArray());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static ModelState read(Path path) {
    try (BackupFile file = BackupFile.open(path)) {
      file.requireHash();
      BoltFile bolt = BoltFile.open(file);
      var state =
          new ModelState(
              new ArrayList<>(),
              new BackupContents(bolt).compaction().scheduled(),
              new TreeSet<>(),
              new TreeSet<>(),
              LeasesAndAccounts.of(bolt).authRevision().orElseThrow(),
              V2Summary.of(V2Nodes.of(bolt)).map(V2Summary::index).orElse(0L));
      for (String bucket : bolt.buckets()) {
        try (BoltEntries rows = bolt.entries(bucket)) {
          while (rows.next()) {
            state.add(bucket, rows.key(), rows.value());
          }
        }
      }
      return state;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void add(String bucket, byte[] key, byte[] value) throws IOException {
    switch (bucket) {
      case "authUsers" -> users.add(new String(key, StandardCharsets.UTF_8));
      case "lease" -> {
        if (value.length == 0) {
          leases.add(ByteBuffer.wrap(key).getLong());
        }
      }
      case "key" -> {
        KeyValue kv = KeyValue.parseFrom(value);
        history.add(
            new Change(
                ByteBuffer.wrap(key).getLong(),
                ByteBuffer.wrap(key).getLong(Long.BYTES + 1),
                kv.getKey().toStringUtf8(),
                kv.getValue().toStringUtf8(),
                kv.getLease()));
      }
      default -> {}
    }
  }

  private static ByteString storedLease(long id, Duration ttl) {
    return UnknownFieldSet.newBuilder()
        .addField(1, UnknownFieldSet.Field.newBuilder().addVarint(id).build())
        .addField(2, UnknownFieldSet.Field.newBuilder().addVarint(ttl.toSeconds()).build())
        .build()
        .toByteString();
  }

  private static ByteString number(long value) {
    return ByteString.copyFrom(ByteBuffer.allocate(Long.BYTES).putLong(value).array());
  }

  private static byte[] revisionKey(long revision, long position) {
    return ByteBuffer.allocate(17).putLong(revision).put((byte) '_').putLong(position).array();
  }

  private static BackupRow row(String bucket, ByteString key, ByteString value) {
    return BackupRow.newBuilder().setBucket(bucket).setKey(key).setValue(value).build();
  }
}
