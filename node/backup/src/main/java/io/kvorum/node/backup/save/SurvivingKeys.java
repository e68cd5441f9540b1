package io.kvorum.node.backup.save;

import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.etcdformat.BackupFile;
import io.kvorum.node.etcdformat.KeyBucket;
import io.kvorum.node.etcdformat.bolt.BoltEntries;
import io.kvorum.node.etcdformat.bolt.BoltFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;

/// Finds a fork that a compaction has hidden from [Lineage]. A key that has not changed since a
/// backup survives every compaction, and must be the same in that backup.
final class SurvivingKeys {

  /// How many of the backup's most recently changed keys are compared.
  private static final int MAX_KEYS = 50_000;

  private static final int HASH_BYTES = 16;

  /// The mark of each key's last change in the backup, by the key's hash, oldest first.
  private final SequencedMap<String, String> saved = new LinkedHashMap<>();

  /// `saved` has every key that the backup has changed after this revision.
  private long completeAfter;

  /// The same marks for the keys that the snapshot had at the backup's revision.
  private final Map<String, String> present = new HashMap<>();

  private interface RowReader {
    void read(String keyHash, byte[] row, byte[] value);
  }

  private SurvivingKeys() {}

  /// Whether a snapshot has a key that the full backup of `revision` contradicts.
  static boolean differ(Path backup, long revision, Path snapshot) {
    var keys = new SurvivingKeys();
    read(backup, revision, keys::addSaved);
    read(snapshot, revision, keys::addPresent);
    return !keys.saved.entrySet().containsAll(keys.present.entrySet());
  }

  private void addSaved(String keyHash, byte[] row, byte[] value) {
    saved.putLast(keyHash, LastChanges.mark(row, value));
    if (saved.size() > MAX_KEYS) {
      completeAfter = LastChanges.revision(saved.pollFirstEntry().getValue());
    }
  }

  private void addPresent(String keyHash, byte[] row, byte[] value) {
    if (KeyBucket.isDeletion(row)) {
      present.remove(keyHash);
    } else if (KeyBucket.revision(row) > completeAfter || saved.containsKey(keyHash)) {
      present.put(keyHash, LastChanges.mark(row, value));
    }
  }

  private static void read(Path path, long upTo, RowReader reader) {
    try (BackupFile file = BackupFile.open(path);
        BoltEntries rows = BoltFile.open(file).entries(KeyBucket.NAME)) {
      while (rows.next() && KeyBucket.revision(rows.key()) <= upTo) {
        // A row without a value records a skipped revision.
        if (rows.value().length > 0) {
          byte[] hash = BackupFile.sha256().digest(KeyBucket.changedKey(rows.key(), rows.value()));
          reader.read(HexFormat.of().formatHex(hash, 0, HASH_BYTES), rows.key(), rows.value());
        }
      }
    } catch (IOException e) {
      throw ArchiveException.of(path, e);
    }
  }
}
