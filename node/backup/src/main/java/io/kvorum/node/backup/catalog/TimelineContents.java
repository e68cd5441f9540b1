package io.kvorum.node.backup.catalog;

import java.util.Optional;
import java.util.stream.LongStream;

/// What a timeline's last manifest tells about the writes in it.
///
/// @param isWritten whether its backups have a key of either API, the deletion of one, or a user
///   that no operator manages
/// @param hasOwnAccounts whether users or roles have changed since its first backup
/// @param v2Sha256 the hash of its tree of API v2; empty if it has none
/// @param lastChange the sequence number of the last backup that saved a write
public record TimelineContents(
    boolean isWritten, boolean hasOwnAccounts, String v2Sha256, long lastChange) {

  /// A store without writes has revision 1, plus this for each restore that has bumped it.
  private static final long USUAL_BUMP = 1_000_000_000;

  /// Without a manifest, anything may have been written.
  public static final TimelineContents UNKNOWN =
      new TimelineContents(true, true, "", Long.MAX_VALUE);

  /// @param last the last manifest that can be read
  /// @param sequence the number of the last backup
  /// @param revisions those of all uploads. They tell of keys whose deletion is compacted.
  static TimelineContents of(Optional<BackupManifest> last, long sequence, LongStream revisions) {
    if (last.isEmpty()) {
      return UNKNOWN;
    }
    BackupManifest manifest = last.orElseThrow();
    BackupManifest.Contents contents = manifest.contents();
    return new TimelineContents(
        !contents.lastChanges().isEmpty()
            || !contents.v2Sha256().isEmpty()
            || Boolean.TRUE.equals(contents.hasUnmanagedUsers())
            || revisions.anyMatch(revision -> revision % USUAL_BUMP != 1),
        contents.authRevision() != manifest.notes().firstAuthRevision(),
        contents.v2Sha256(),
        manifest.backup().sequence() == sequence ? manifest.lastChange() : sequence);
  }

  /// Whether a copy has none of those writes that leave its revision as it is.
  boolean addsOnlyRevisionsTo(TimelineContents original) {
    return !hasOwnAccounts && (v2Sha256.isEmpty() || v2Sha256.equals(original.v2Sha256));
  }
}
