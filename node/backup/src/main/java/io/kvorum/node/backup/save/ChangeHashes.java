package io.kvorum.node.backup.save;

import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.backup.WorkDirectory;
import io.kvorum.node.etcdformat.BackupFile;
import io.kvorum.node.etcdformat.KeyBucket;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/// A history in work files: for each change its revision, and hashes of its key and its row.
final class ChangeHashes implements AutoCloseable {

  /// Keys are compared one share at a time, which needs about 1 MB for each million keys. Each
  /// share has its own file, so a comparison reads each change once.
  private static final int SHARES = 256;

  private static final int HASH_BYTES = 16;
  private static final int ENTRY_BYTES = Long.BYTES + 2 * HASH_BYTES;
  private static final Hash DELETED = new Hash(0, 0);

  private final MessageDigest digest = BackupFile.sha256();
  private final Path directory;
  private final Map<Integer, OutputStream> shares = new HashMap<>();

  /// The changes after one revision, up to another.
  record Span(ChangeHashes history, long after, long upTo) {}

  private record Hash(long high, long low) {}

  ChangeHashes(WorkDirectory work) {
    directory = work.newPath("hashes");
  }

  /// Adds the next row. One without a value is no change.
  void add(byte[] key, byte[] value) {
    if (value.length == 0) {
      return;
    }
    ByteBuffer entry = ByteBuffer.allocate(ENTRY_BYTES).putLong(KeyBucket.revision(key));
    entry.put(digest.digest(KeyBucket.changedKey(key, value)), 0, HASH_BYTES);
    if (!KeyBucket.isDeletion(key)) {
      digest.update(key);
      entry.put(digest.digest(value), 0, HASH_BYTES);
    }
    int share = Math.floorMod(entry.getLong(Long.BYTES), SHARES);
    try {
      OutputStream out = shares.get(share);
      if (out == null) {
        Files.createDirectories(directory);
        out = new BufferedOutputStream(Files.newOutputStream(file(share)));
        shares.put(share, out);
      }
      out.write(entry.array());
    } catch (IOException e) {
      throw ArchiveException.of(directory, e);
    }
  }

  private Path file(int share) {
    return directory.resolve(Integer.toString(share));
  }

  Span span(long after, long upTo) {
    return new Span(this, after, upTo);
  }

  /// Whether two series of changes leave the same keys, with the same values, revisions and leases.
  static boolean leaveSameKeys(List<Span> one, List<Span> other) {
    return IntStream.range(0, SHARES)
        .allMatch(share -> keys(one, share).equals(keys(other, share)));
  }

  private static Map<Hash, Hash> keys(List<Span> spans, int share) {
    var keys = new HashMap<Hash, Hash>();
    var bytes = new byte[ENTRY_BYTES];
    for (Span span : spans) {
      OutputStream out = span.history.shares.get(share);
      if (out == null) {
        continue;
      }
      try (var in = new BufferedInputStream(Files.newInputStream(span.history.file(share)))) {
        out.flush();
        while (in.readNBytes(bytes, 0, ENTRY_BYTES) == ENTRY_BYTES) {
          ByteBuffer entry = ByteBuffer.wrap(bytes);
          long revision = entry.getLong();
          var key = new Hash(entry.getLong(), entry.getLong());
          if (revision > span.after && revision <= span.upTo) {
            keys.put(key, new Hash(entry.getLong(), entry.getLong()));
            keys.remove(key, DELETED);
          }
        }
      } catch (IOException e) {
        throw ArchiveException.of(span.history.directory, e);
      }
    }
    return keys;
  }

  @Override
  public void close() {
    try {
      for (OutputStream out : shares.values()) {
        out.close();
      }
    } catch (IOException e) {
      throw ArchiveException.of(directory, e);
    }
    WorkDirectory.remove(directory);
  }
}
