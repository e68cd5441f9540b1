package io.kvorum.node.server.takeover;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.kvorum.node.core.fakes.MemoryStore;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.datadir.DataDirectory;
import io.kvorum.node.datadir.RestoredMember;
import io.kvorum.node.datadir.offline.OfflineProgress;
import io.kvorum.node.datadir.offline.OperatorAccounts;
import io.kvorum.node.datadir.offline.Restore;
import io.kvorum.node.etcdformat.BackupContents;
import io.kvorum.node.etcdformat.DamagedBackupException;
import io.kvorum.node.etcdformat.bolt.BoltBucket;
import io.kvorum.node.etcdformat.bolt.BoltEntries;
import io.kvorum.node.etcdformat.bolt.BoltFile;
import io.kvorum.node.etcdformat.bolt.DamagedBoltException;
import io.kvorum.node.server.FuzzedStore;
import io.kvorum.testkit.fuzz.FuzzTarget;
import io.kvorum.testkit.fuzz.FuzzedParser;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import org.junit.platform.commons.support.ReflectionSupport;

/// The files of etcd: the pages of a backup, its rows, and the WAL that `etcdutl` restores. A
/// backup is rejected, or gives a store that works.
final class EtcdFilesFuzzTest extends FuzzTarget {

  private static final int PAGE_BYTES = 4_096;
  private static final int META_AT = 16;
  private static final int CHECKSUM_AT = 72;
  private static final List<String> BUCKETS =
      List.of("key", "meta", "lease", "auth", "authUsers", "authRoles");

  private final Method checksum =
      method("node.etcdformat.bolt.BoltFormat", "metaChecksum", byte[].class, int.class);
  private final Method fill =
      method("node.datadir.offline.Restore", "fill", BackupContents.class, KvStore.class);
  private final Path wal = temporaryFile();
  private final Restore restore =
      new Restore(
          wal,
          new Restore.Options(wal, wal, true, 0, 0, 0, OperatorAccounts.UNCHANGED),
          Restore.Migration.NONE,
          new RestoredMember(new DataDirectory.Identity(1, 2), List.of()),
          new OfflineProgress("fuzzing"));

  EtcdFilesFuzzTest() throws Exception {}

  @Override
  protected List<FuzzedParser> parsers() {
    byte[] backup = FuzzedStore.filled().backup();
    return List.of(
        FuzzedParser.ofBytes(
                this::restorePages, DamagedBoltException.class, DamagedBackupException.class)
            .seeds(pages(backup), pages(withBranchPage())),
        FuzzedParser.ofBytes(this::restoreRows, DamagedBackupException.class).seeds(rows(backup)),
        FuzzedParser.ofBytes(this::readWal, NoSuchElementException.class).seeds(walRecords()));
  }

  private static byte[] withBranchPage() {
    var store = FuzzedStore.filled();
    for (int i = 0; i < 3; i++) {
      store.apply(
          new Command.Put(
              Bytes.utf8("a"), Bytes.wrap(new byte[PAGE_BYTES]), 0, false, false, false));
    }
    return store.backup();
  }

  private static byte[] pages(byte[] file) {
    return join(
        IntStream.range(0, file.length / PAGE_BYTES)
            .mapToObj(i -> unpadded(Arrays.copyOfRange(file, i * PAGE_BYTES, (i + 1) * PAGE_BYTES)))
            .toList());
  }

  private void restorePages(byte[] input) {
    var file = new ByteArrayOutputStream();
    for (byte[] part : split(input)) {
      byte[] page = Arrays.copyOf(part, PAGE_BYTES);
      if (file.size() < 2 * PAGE_BYTES) {
        ByteBuffer.wrap(page)
            .order(ByteOrder.LITTLE_ENDIAN)
            .putLong(CHECKSUM_AT, (Long) call(checksum, page, META_AT));
      }
      file.writeBytes(page);
    }
    restore(file.toByteArray());
  }

  /// Each row is two parts: its key, and its value behind the number of its bucket.
  private static byte[] rows(byte[] file) {
    var parts = new ArrayList<byte[]>();
    for (String bucket : BUCKETS) {
      try (BoltEntries rows = open(file).entries(bucket)) {
        while (rows.next()) {
          parts.add(rows.key());
          parts.add(tagged(BUCKETS.indexOf(bucket), rows.value()));
        }
      }
    }
    return join(parts);
  }

  private void restoreRows(byte[] input) {
    var buckets = new TreeMap<String, Map<byte[], byte[]>>();
    List<byte[]> parts = split(input);
    for (int i = 1; i < parts.size(); i += 2) {
      buckets
          .computeIfAbsent(
              BUCKETS.get(Math.floorMod(parts.get(i)[0], BUCKETS.size())),
              _ -> new TreeMap<>(Arrays::compareUnsigned))
          .put(parts.get(i - 1), untagged(parts.get(i)));
    }
    restore(
        FuzzedStore.image(
            buckets.entrySet().stream()
                .map(rows -> BoltBucket.of(rows.getKey(), rows.getValue()))
                .toList()));
  }

  private void restore(byte[] file) {
    var contents = new BackupContents(open(file));
    contents.requireKeys();
    contents.summary();
    var store = new MemoryStore();
    ReflectionSupport.invokeMethod(fill, restore, contents, store);
    FuzzedStore.of(store).exercise();
  }

  private static BoltFile open(byte[] file) {
    return BoltFile.open(
        new BoltFile.Source() {
          @Override
          public long sizeBytes() {
            return file.length;
          }

          @Override
          public void read(long offset, byte[] into) {
            System.arraycopy(file, Math.toIntExact(offset), into, 0, into.length);
          }
        });
  }

  /// The metadata, the entry that adds a member, and the snapshot, each behind its type.
  private static byte[] walRecords() {
    byte[] member = "{\"peerURLs\":[\"http://a:1\"],\"name\":\"a\"}".getBytes(UTF_8);
    return join(
        List.of(
            tagged(1, message(new byte[0], 2, 1)),
            tagged(2, message(message(member, 0, 0, 2), 1, 1, 1)),
            tagged(5, message(new byte[0], 1, 1))));
  }

  /// Gives each part a frame and a checksum, unless its type is negative.
  private void readWal(byte[] input) throws IOException {
    var file = new ByteArrayOutputStream();
    var crc = new CRC32C();
    for (byte[] part : split(input)) {
      byte[] record = untagged(part);
      if (part[0] >= 0) {
        crc.update(record);
        record = message(record, part[0], crc.getValue());
        file.writeBytes(
            ByteBuffer.allocate(Long.BYTES).putLong(Long.reverseBytes(record.length)).array());
      }
      file.writeBytes(record);
    }
    file.writeBytes(new byte[Long.BYTES]);
    try (var channel = FileChannel.open(Files.write(wal, file.toByteArray()))) {
      assertThat(RestoredWal.read(channel).orElseThrow().initialMembers()).isNotEmpty();
    }
  }

  /// A protobuf message whose fields are the numbers, and then the bytes.
  private static byte[] message(byte[] last, long... numbers) {
    var fields = UnknownFieldSet.newBuilder();
    for (int i = 0; i < numbers.length; i++) {
      fields.addField(i + 1, UnknownFieldSet.Field.newBuilder().addVarint(numbers[i]).build());
    }
    return fields
        .mergeLengthDelimitedField(numbers.length + 1, ByteString.copyFrom(last))
        .build()
        .toByteArray();
  }
}
