package io.kvorum.node.etcdformat;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.node.etcdformat.bolt.BoltBucket;
import io.kvorum.node.etcdformat.bolt.BoltEntries;
import io.kvorum.node.etcdformat.bolt.BoltFile;
import io.kvorum.node.etcdformat.bolt.BoltImage;
import io.kvorum.testkit.Seeds;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A copy without keys has all else, and takes little room.
final class BackupFileTest {
  private static final int PAGE_BYTES = 4_096;
  private static final int KEY_BUCKET_BYTES = 4 << 20;
  private static final byte VALUE = 'v';

  private final Path path;

  BackupFileTest(@TempDir Path directory) {
    path = directory.resolve("copy");
  }

  @Test
  void copyWithoutKeys_hasAllUsers_andHardlyAnyValue() {
    Seeds.forEach(
        10,
        random -> {
          Map<byte[], byte[]> users = users(random, random.nextInt(600), 1 << random.nextInt(14));
          byte[] backup = hashed(database(1 << random.nextInt(6, 19), users));
          try (FileChannel file = emptyFile()) {
            assertHas(copy(backup, file), users);
            var content = ByteBuffer.allocate((int) file.size());
            file.read(content, 0);
            assertThat(IntStream.range(0, content.limit()).filter(i -> content.get(i) == VALUE))
                .hasSizeLessThan(KEY_BUCKET_BYTES / 20);
          }
        });
  }

  @Test
  void valueThatLooksLikeALeafOfKeys_isKept() throws IOException {
    var value = new byte[5 * PAGE_BYTES];
    Arrays.fill(value, (byte) 'u');
    Map<byte[], byte[]> users = Map.of(EtcdBuckets.utf8("root"), value);
    byte[] plain = database(100, users);
    int valueAt = indexOf(plain, value);
    int page = valueAt / PAGE_BYTES + 1;
    ByteBuffer.wrap(value)
        .order(ByteOrder.LITTLE_ENDIAN)
        .position(page * PAGE_BYTES - valueAt)
        .putLong(page)
        .putShort((short) 2)
        .putShort((short) 1)
        .putInt(1_000)
        .putInt(0)
        .putInt(16)
        .putInt(EtcdRows.REVISION_BYTES)
        .putInt(0)
        .put(EtcdRows.revision(1, 0));

    try (FileChannel file = emptyFile()) {
      assertHas(copy(hashed(database(100, users)), file), users);
    }
  }

  @Test
  void damageInADroppedLeaf_andTruncation_areRejected() throws IOException {
    byte[] backup = hashed(database(100, Map.of()));
    byte[] truncated = Arrays.copyOf(backup, backup.length - BackupFile.HASH_BYTES);
    backup[indexOf(backup, new byte[] {VALUE, VALUE, VALUE})]++;

    try (FileChannel file = emptyFile()) {
      assertThatThrownBy(() -> copy(backup, file)).hasMessageContaining("expected sha256");
      assertThatThrownBy(() -> copy(truncated, file)).hasMessageContaining("truncated");
    }
  }

  private FileChannel emptyFile() throws IOException {
    return FileChannel.open(path, CREATE_NEW, READ, WRITE, DELETE_ON_CLOSE);
  }

  private static BoltFile copy(byte[] backup, FileChannel file) throws IOException {
    return BoltFile.open(BackupFile.copyWithoutKeys(new ByteArrayInputStream(backup), file));
  }

  private static void assertHas(BoltFile copy, Map<byte[], byte[]> users) {
    var found = new TreeMap<byte[], byte[]>(Arrays::compareUnsigned);
    try (BoltEntries rows = copy.entries(EtcdBuckets.AUTH_USERS)) {
      while (rows.next()) {
        found.put(rows.key(), rows.value());
      }
    }
    assertThat(found).hasSameSizeAs(users);
    users.forEach((name, value) -> assertThat(found.get(name)).isEqualTo(value));
  }

  /// The names have the length and the separator of a revision.
  private static Map<byte[], byte[]> users(RandomGenerator random, int count, int maxBytes) {
    var users = new TreeMap<byte[], byte[]>(Arrays::compareUnsigned);
    for (int i = 0; i < count; i++) {
      var value = new byte[random.nextInt(maxBytes)];
      random.nextBytes(value);
      users.put(EtcdBuckets.utf8("customer_%08d".formatted(i)), value);
    }
    return users;
  }

  private static byte[] database(int valueBytes, Map<byte[], byte[]> users) {
    var value = new byte[valueBytes];
    Arrays.fill(value, VALUE);
    var changes = new TreeMap<byte[], byte[]>(Arrays::compareUnsigned);
    for (int revision = 1; revision <= KEY_BUCKET_BYTES / valueBytes; revision++) {
      changes.put(EtcdRows.revision(revision, 0), value);
    }
    var image = new ByteArrayOutputStream();
    BoltImage.layOut(
            List.of(
                BoltBucket.of(EtcdBuckets.AUTH_USERS, users),
                BoltBucket.of(EtcdBuckets.KEY, changes)))
        .writeTo((bytes, length) -> image.write(bytes, 0, length));
    return image.toByteArray();
  }

  private static byte[] hashed(byte[] database) {
    return ByteBuffer.allocate(database.length + BackupFile.HASH_BYTES)
        .put(database)
        .put(BackupFile.sha256().digest(database))
        .array();
  }

  private static int indexOf(byte[] all, byte[] part) {
    return IntStream.rangeClosed(0, all.length - part.length)
        .filter(i -> Arrays.equals(all, i, i + part.length, part, 0, part.length))
        .findFirst()
        .orElseThrow();
  }
}
