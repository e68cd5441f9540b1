package io.kvorum.node.backup.save;

import io.kvorum.node.backup.catalog.BackupDraft;
import io.kvorum.node.backup.catalog.BackupManifest;
import io.kvorum.node.backup.catalog.BackupName;
import io.kvorum.node.backup.catalog.Catalog;
import io.kvorum.node.backup.catalog.ClusterDirectory;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;

/// Uploads a backup that was made from a member's data directory.
public final class SurvivorCopy {

  private SurvivorCopy() {}

  /// A member's data as a backup file.
  ///
  /// @param fingerprint is the same each time that this data is saved
  public record Data(Path file, String fingerprint, EpochHistory epochs) {}

  /// Uploads the file, unless an earlier run has. It joins the newest chain only if it is known to
  /// continue it. A survivor may lack saved writes, and must not become the newest state then.
  ///
  /// @return the address of the copy
  public static String upload(Catalog catalog, Data data, Instant time, Consumer<String> progress) {

    ClusterDirectory directory = catalog.directory();
    var labels = new BackupManifest.Labels("", "data-directory-" + data.fingerprint());
    Optional<BackupManifest> finished = catalog.finished(labels.id());
    if (finished.isPresent()) {
      return directory.uri(finished.orElseThrow().backup().dataObject());
    }
    Optional<BackupManifest> newest = catalog.lastUpload().flatMap(catalog::manifestOrDraft);
    FullFile full = FullFile.read(data.file(), newest);

    long chain =
        newest
            .filter(manifest ->
                data.epochs().compare(manifest, false, full::lineage) == Lineage.Relation.MATCHES)
            .map(manifest -> manifest.backup().chain())
            .orElse(BackupName.NO_CHAIN);
    var origin =
        new BackupManifest.Origin(
            directory.clusterId(), "", "", 0, List.of(), data.epochs().end(), null);
    BackupManifest copy =
        catalog.publish(
            new BackupDraft(
                data.file(),
                OptionalLong.of(chain),
                time,
                full.contents(),
                origin,
                labels,
                null,
                null),
            progress);
    return directory.uri(copy.backup().dataObject());
  }
}
