package io.kvorum.node.backup.delta;

import io.kvorum.node.etcdformat.KeyBucket;
import io.kvorum.node.etcdformat.bolt.BoltEntries;
import io.kvorum.node.proto.archive.BackupRow;
import io.kvorum.node.proto.archive.ChangesResponse;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Iterates over the changes in a series of deltas, which may overlap. Each change comes once.
public final class DeltaChanges implements BoltEntries {

  private final Iterator<Path> files;
  private final long lastRevision;
  private @Nullable DeltaReader reader;
  private Iterator<BackupRow> rows = Collections.emptyIterator();
  private byte[] key = new byte[0];
  private byte[] value = new byte[0];

  /// The revision of the last change so far.
  private long reached;

  /// Earlier files have supplied the changes up to this revision.
  private long supplied;

  /// Selects the changes after `afterRevision`, up to `lastRevision`.
  public DeltaChanges(List<Path> files, long afterRevision, long lastRevision) {
    this.files = files.iterator();
    this.lastRevision = lastRevision;
    reached = afterRevision;
  }

  @Override
  public boolean next() {
    while (hasRow()) {
      BackupRow row = rows.next();
      if (row.getBucket().equals(KeyBucket.NAME)) {
        key = row.getKey().toByteArray();
        long revision = KeyBucket.revision(key);
        if (revision > supplied && revision <= lastRevision) {
          reached = revision;
          value = row.getValue().toByteArray();
          return true;
        }
      }
    }
    return false;
  }

  private boolean hasRow() {
    while (!rows.hasNext()) {
      ChangesResponse message = reader == null ? null : reader.next();
      if (message != null) {
        rows = message.getRowsList().iterator();
      } else if (files.hasNext()) {
        close();
        reader = new DeltaReader(files.next());
        supplied = reached;
      } else {
        return false;
      }
    }
    return true;
  }

  @Override
  public byte[] key() {
    return key;
  }

  @Override
  public byte[] value() {
    return value;
  }

  @Override
  public void close() {
    if (reader != null) {
      reader.close();
      reader = null;
    }
  }
}
