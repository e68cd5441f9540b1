package io.kvorum.node.backup.catalog;

import java.nio.file.Path;
import java.time.Instant;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/// A checked backup in a local file, which has no name yet.
///
/// @param chain empty to start a new one
public record BackupDraft(
    Path file,
    OptionalLong chain,
    Instant time,
    BackupManifest.Contents contents,
    BackupManifest.Origin store,
    BackupManifest.Labels labels,
    BackupManifest.@Nullable Predecessor predecessor,
    BackupManifest.@Nullable Verification verification) {

  /// The last time that fits into a name.
  private static final Instant LAST_TIME = Instant.parse("9999-12-31T00:00:00Z");

  BackupName name(long sequence, long sizeBytes) {
    BackupName.Kind full = verification == null ? BackupName.Kind.FULL : BackupName.Kind.VERIFIED;
    return new BackupName(
        sequence,
        predecessor == null ? full : BackupName.Kind.DELTA,
        contents.afterRevision(),
        contents.revision(),
        Instant.ofEpochMilli(Math.clamp(time.toEpochMilli(), 0, LAST_TIME.toEpochMilli())),
        chain.orElse(sequence),
        sizeBytes,
        BackupName.tag(labels.owner()),
        BackupName.tag(labels.id()));
  }

  BackupManifest manifest(BackupName name, String sha256, BackupManifest.Notes notes) {
    return new BackupManifest(
        BackupManifest.FORMAT,
        name.toString(),
        name.isFull() ? "Full" : "Delta",
        name.time().toString(),
        name.sizeBytes(),
        sha256,
        contents,
        store,
        labels,
        notes,
        predecessor,
        verification);
  }
}
