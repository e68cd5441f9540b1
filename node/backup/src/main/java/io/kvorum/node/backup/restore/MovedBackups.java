package io.kvorum.node.backup.restore;

import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.backup.catalog.ArchiveListing;
import io.kvorum.node.backup.catalog.BackupName;
import io.kvorum.node.backup.catalog.Catalog;
import io.kvorum.node.backup.catalog.Continuation;
import io.kvorum.node.backup.catalog.Succession;
import io.kvorum.node.backup.catalog.Timeline;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// Keeps a restore from taking the last backup of a former destination for the newest data.
public final class MovedBackups {

  private MovedBackups() {}

  /// Whether a destination has no data. It fails if a store that was empty here has been written to
  /// since, and is saved elsewhere.
  public static boolean allowEmptyStart(ArchiveListing listing) {
    if (!listing.hasNoData()) {
      return false;
    }
    for (Timeline empty : listing.named("")) {
      var _ = check(listing, listing.catalog(empty), "", new RestorePoint.Newest(), "");
    }
    return true;
  }

  /// Fails if the backups that a store would be compared with go on elsewhere.
  public static void requireCurrent(ArchiveListing listing, String clusterId) {
    List<Timeline> own = listing.named(clusterId);
    for (Timeline each : own.isEmpty() ? listing.ancestry().candidates() : own) {
      Optional<String> address = continuation(listing, each);
      if (address.isPresent()) {
        throw new ArchiveException(
            ArchiveException.Reason.BACKUPS_MOVED,
            "the backups in %s continue in %s, so name that destination unless it has only a copy"
                .formatted(listing.catalog(each).directory().uri(), address.get()));
      }
    }
  }

  private static Optional<String> continuation(ArchiveListing listing, Timeline own) {
    return Continuation.of(listing.catalog(Succession.last(listing.ancestry(), own)));
  }

  /// Fails if the backups go on elsewhere, unless the restore names its timeline, its backup, or a
  /// point that is here.
  ///
  /// @param wanted the cluster ID or timeline that was asked for, or empty
  /// @param backupName the backup that was asked for, or empty
  /// @return the warnings
  public static List<String> check(
      ArchiveListing listing, Catalog found, String wanted, RestorePoint point, String backupName) {
    Timeline own = found.timeline();
    Optional<String> address = continuation(listing, own);
    if (address.isEmpty()) {
      return List.of();
    }
    BackupName last = own.backups().getLast();
    boolean isNamed =
        wanted.equals(own.id())
            || !backupName.isEmpty()
            || switch (point) {
              case RestorePoint.Newest _ -> false;
              case RestorePoint.AtRevision(long revision) -> revision <= own.revision();
              case RestorePoint.AtTime(Instant time) -> !time.isAfter(last.time());
            };
    if (!isNamed) {
      throw new ArchiveException(
          ArchiveException.Reason.BACKUPS_MOVED,
          ("the backups in %s end with revision %d of %s, and continue in %s; restore from there."
                  + " If that has only a copy, or to restore the old data on purpose, name its timeline (--cluster-id): %s")
              .formatted(
                  found.directory().uri(), last.revision(), last.time(), address.get(), own.id()));
    }
    return List.of(
        "the backups continue in %s, so later changes of users and roles are missing too"
            .formatted(address.get()));
  }
}
