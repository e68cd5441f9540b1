package io.kvorum.node.backup.save;

import io.kvorum.node.etcdformat.BackupFile;
import io.kvorum.node.etcdformat.KeyBucket;
import java.security.MessageDigest;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;

/// Remembers the last few changes of a history as marks: `REVISION/POSITION/HASH`.
final class LastChanges {

  /// Two histories may well end with the same change, such as a heartbeat, but rarely with so many.
  private static final int COUNT = 16;

  private static final int HASH_BYTES = 8;

  private final List<String> earlier;

  /// Rows are hashed only at the end, since a full backup has millions.
  private final Deque<List<byte[]>> rows = new ArrayDeque<>();

  LastChanges(List<String> earlier) {
    this.earlier = earlier;
  }

  /// Adds a row. One without a value is no change, but records a skipped revision.
  void add(byte[] key, byte[] value) {
    if (value.length > 0) {
      rows.addLast(List.of(key, value));
      if (rows.size() > COUNT) {
        rows.removeFirst();
      }
    }
  }

  List<String> marks() {
    return Stream.concat(earlier.stream(), rows.stream().map(row -> mark(row.get(0), row.get(1))))
        .skip(Math.max(0, earlier.size() + rows.size() - COUNT))
        .toList();
  }

  static String mark(byte[] key, byte[] value) {
    MessageDigest digest = BackupFile.sha256();
    digest.update(key);
    return "%d/%d/%s"
        .formatted(
            KeyBucket.revision(key),
            KeyBucket.position(key),
            HexFormat.of().formatHex(digest.digest(value), 0, HASH_BYTES));
  }

  static long revision(String mark) {
    return Long.parseLong(mark.split("/", -1)[0]);
  }

  static long position(String mark) {
    return Long.parseLong(mark.split("/", -1)[1]);
  }
}
