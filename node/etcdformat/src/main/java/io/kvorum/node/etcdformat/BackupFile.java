package io.kvorum.node.etcdformat;

import io.kvorum.node.etcdformat.bolt.BoltBucket;
import io.kvorum.node.etcdformat.bolt.BoltFile;
import io.kvorum.node.etcdformat.bolt.BoltImage;
import io.kvorum.node.etcdformat.bolt.LeafFilter;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;

/// A backup on disk: a bbolt database followed by its SHA-256. A file copied from etcd's data
/// directory has no hash.
public final class BackupFile implements BoltFile.Source, AutoCloseable {

  /// A database's size is a multiple of this, so a remainder of 32 bytes is the hash.
  private static final int UNIT_BYTES = 512;

  public static final int HASH_BYTES = 32;
  private static final int BUFFER_BYTES = 256 << 10;

  private final FileChannel channel;
  private final long databaseBytes;
  private final boolean hashed;

  private BackupFile(FileChannel channel, long databaseBytes, boolean hashed) {
    this.channel = channel;
    this.databaseBytes = databaseBytes;
    this.hashed = hashed;
  }

  public static BackupFile open(Path path) throws IOException {
    FileChannel channel = FileChannel.open(path);
    long size = channel.size();
    boolean hashed = endsWithHash(size);
    return new BackupFile(channel, hashed ? size - HASH_BYTES : size, hashed);
  }

  /// Copies a backup into an empty file, and checks its hash. The leaves of the key bucket become
  /// holes, so the copy takes little room, and only its other buckets can be read.
  public static BackupFile copyWithoutKeys(InputStream backup, FileChannel file)
      throws IOException {
    var bytes = new BufferedInputStream(backup, BUFFER_BYTES);
    bytes.mark(BoltFile.MIN_PAGE_BYTES);
    var page = new byte[BoltFile.pageBytes(bytes.readNBytes(BoltFile.MIN_PAGE_BYTES))];
    bytes.reset();
    var filter = new LeafFilter(bytes, EtcdRows::isRevision);
    MessageDigest hash = sha256();
    long size = 0;
    int length;
    while ((length = bytes.readNBytes(page, 0, page.length)) == page.length) {
      hash.update(page);
      if (filter.keeps(page)) {
        Channels.newOutputStream(file.position(size)).write(page);
      }
      size += length;
    }
    if (length != HASH_BYTES) {
      throw new DamagedBackupException("the snapshot is truncated at byte " + (size + length));
    }
    requireEqual(Arrays.copyOf(page, length), hash.digest());
    return new BackupFile(file, size, false);
  }

  /// Writes the backup of a store that has never been written to.
  public static void writeEmpty(Path path) throws IOException {
    var image = new ByteArrayOutputStream();
    BoltImage.layOut(List.of(BoltBucket.of(EtcdBuckets.KEY, Map.of())))
        .writeTo((bytes, length) -> image.write(bytes, 0, length));
    Files.write(path, image.toByteArray());
    addHash(path);
  }

  /// Makes a backup of a copy of etcd's database.
  public static void addHash(Path path) throws IOException {
    try (BackupFile file = open(path)) {
      if (!file.hashed) {
        Files.write(path, file.hash(), StandardOpenOption.APPEND);
      }
    }
  }

  /// Whether a backup of this size has a hash after its database.
  public static boolean endsWithHash(long sizeBytes) {
    return sizeBytes % UNIT_BYTES == HASH_BYTES;
  }

  public boolean hasHash() {
    return hashed;
  }

  /// Fails unless the hash is present and correct.
  public void requireHash() throws IOException {
    if (!hashed) {
      throw new DamagedBackupException(
          "snapshot missing hash but --skip-hash-check=false: the file is truncated,"
              + " or it was copied from a data directory (then use --skip-hash-check)");
    }
    var expected = new byte[HASH_BYTES];
    readFully(databaseBytes, expected);
    requireEqual(expected, hash());
  }

  /// Fails unless two hashes are equal.
  public static void requireEqual(byte[] expected, byte[] found) {
    if (!Arrays.equals(expected, found)) {
      throw new DamagedBackupException(
          "expected sha256 %s, got %s"
              .formatted(HexFormat.of().formatHex(expected), HexFormat.of().formatHex(found)));
    }
  }

  public static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }

  private byte[] hash() throws IOException {
    try (var hash = new BackgroundHash()) {
      for (long at = 0; at < databaseBytes; at += BUFFER_BYTES) {
        var chunk = new byte[(int) Math.min(BUFFER_BYTES, databaseBytes - at)];
        readFully(at, chunk);
        hash.update(chunk, chunk.length);
      }
      return hash.finish();
    }
  }

  @Override
  public long sizeBytes() {
    return databaseBytes;
  }

  @Override
  public void read(long offset, byte[] into) {
    try {
      readFully(offset, into);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void readFully(long offset, byte[] into) throws IOException {
    fill(ByteBuffer.wrap(into), offset);
  }

  private void fill(ByteBuffer buffer, long offset) throws IOException {
    int start = buffer.position();
    while (buffer.hasRemaining()) {
      if (channel.read(buffer, offset + buffer.position() - start) < 0) {
        throw new IOException("the file is truncated at byte " + (offset + buffer.position()));
      }
    }
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
