package io.kvorum.node.backup.save;

import io.kvorum.node.backup.catalog.ArchiveWriter;
import io.kvorum.node.backup.catalog.BackupManifest;
import io.kvorum.node.backup.retention.RetentionPolicy;

/// The settings of one backup or verification.
///
/// @param takeOver whether the owner replaces another
/// @param holdBytes the bound of the store's hold, or 0 to leave the hold as it is
/// @param deltaBytes a delta ends with the revision in which its changes exceed this size
public record BackupRequest(
    BackupManifest.Labels labels,
    ArchiveWriter writer,
    boolean takeOver,
    long holdBytes,
    long deltaBytes,
    RetentionPolicy retention) {

  /// Small enough to upload in seconds, and large enough that a busy day makes few.
  public static final long DELTA_BYTES = 16 << 20;

  /// The same request without retention.
  public BackupRequest keepingAll() {
    return new BackupRequest(
        labels, writer, takeOver, holdBytes, deltaBytes, RetentionPolicy.KEEP_ALL);
  }
}
