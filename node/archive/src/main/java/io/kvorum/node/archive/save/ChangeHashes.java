package io.kvorum.node.archive.save;

import io.kvorum.node.archive.ArchiveException;
import io.kvorum.node.archive.WorkFolder;
import io.kvorum.node.backup.etcd.BackupFile;
import io.kvorum.node.backup.etcd.KeyBucket;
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
import java.util.stream.LongStream;
import java.util.stream.Stream;

/// A history in a work file: for each change its revision, and hashes of its key and its row.
final class ChangeHashes implements AutoCloseable {

  /// Each pass compares a share of the keys, and needs at most about 30 MB.
  private static final long CHANGES_PER_PASS = 250_000;

  private static final int HASH_BYTES = 16;
  private static final int ENTRY_BYTES = Long.BYTES + 2 * HASH_BYTES;
  private static final Hash DELETED = new Hash(0, 0);

  private final MessageDigest digest = BackupFile.sha256();
  private final Path file;
  private final OutputStream out;
  private long count;

  /// The changes after one revision, up to another.
  record Span(ChangeHashes history, long after, long upTo) {}

  private record Hash(long high, long low) {}

  ChangeHashes(WorkFolder work) {
    file = work.newPath("hashes");
    try {
      out = new BufferedOutputStream(Files.newOutputStream(file));
    } catch (IOException e) {
      throw ArchiveException.of(file, e);
    }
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
    try {
      out.write(entry.array());
      count++;
    } catch (IOException e) {
      throw ArchiveException.of(file, e);
    }
  }

  Span span(long after, long upTo) {
    return new Span(this, after, upTo);
  }

  /// Whether two series of changes leave the same keys, with the same values, revisions and leases.
  static boolean leaveSameKeys(List<Span> one, List<Span> other) {
    long changes =
        Stream.concat(one.stream(), other.stream()).mapToLong(span -> span.history.count).sum();
    long passes = Math.ceilDiv(changes, CHANGES_PER_PASS);
    return LongStream.range(0, passes)
        .allMatch(pass -> keys(one, pass, passes).equals(keys(other, pass, passes)));
  }

  private static Map<Hash, Hash> keys(List<Span> spans, long pass, long passes) {
    var keys = new HashMap<Hash, Hash>();
    var bytes = new byte[ENTRY_BYTES];
    for (Span span : spans) {
      try (var in = new BufferedInputStream(Files.newInputStream(span.history.file))) {
        span.history.out.flush();
        while (in.readNBytes(bytes, 0, ENTRY_BYTES) == ENTRY_BYTES) {
          ByteBuffer entry = ByteBuffer.wrap(bytes);
          long revision = entry.getLong();
          var key = new Hash(entry.getLong(), entry.getLong());
          boolean isInSpan = revision > span.after && revision <= span.upTo;
          if (isInSpan && Math.floorMod(key.low, passes) == pass) {
            keys.put(key, new Hash(entry.getLong(), entry.getLong()));
            keys.remove(key, DELETED);
          }
        }
      } catch (IOException e) {
        throw ArchiveException.of(span.history.file, e);
      }
    }
    return keys;
  }

  @Override
  public void close() {
    try (out) {
      Files.delete(file);
    } catch (IOException e) {
      throw ArchiveException.of(file, e);
    }
  }
}
