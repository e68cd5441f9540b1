package io.kvorum.node.backup.catalog;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// What an archive can restore, as far as that is known without downloading it.
///
/// @param restorable the backups whose state can be restored, oldest first
/// @param verified the newest proof
public record ArchiveSummary(
    List<BackupName> restorable, Optional<BackupManifest.Verification> verified) {

  public static ArchiveSummary of(Catalog catalog) {
    Optional<BackupManifest.Verification> verified =
        catalog.backups().stream()
            .filter(name -> name.kind() == BackupName.Kind.VERIFIED && catalog.isSound(name))
            .sorted(Comparator.comparingLong(BackupName::sequence).reversed())
            .flatMap(name -> catalog.manifest(name).map(BackupManifest::verification).stream())
            .findFirst();
    return new ArchiveSummary(
        catalog.chains().stream()
            .flatMap(chain -> chain.restorable(catalog::isSound).stream())
            .toList(),
        verified);
  }

  /// The earliest point that can be restored. A backup of no chain counts only if it is alone.
  public Optional<BackupName> oldest() {
    return restorable.stream()
        .filter(name -> name.chain() != BackupName.NO_CHAIN)
        .findFirst()
        .or(() -> restorable.stream().findFirst());
  }

  public Optional<BackupName> newest() {
    return restorable.reversed().stream().findFirst();
  }

  public long fullBackups() {
    return restorable.stream().filter(BackupName::isFull).count();
  }
}
