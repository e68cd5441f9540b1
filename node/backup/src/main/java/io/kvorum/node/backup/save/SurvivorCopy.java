package io.kvorum.node.backup.save;

import io.kvorum.node.backup.WorkDirectory;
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

  /// Uploads the file, unless an earlier run has. It joins the newest chain only if it is proven to
  /// continue it. A survivor may lack saved writes, and must not become the newest state then.
  ///
  /// @return the address of the copy
  public static String upload(
      Catalog catalog,
      WorkDirectory work,
      Path file,
      String sha256,
      Instant time,
      Consumer<String> progress) {
    ClusterDirectory directory = catalog.directory();
    var labels = new BackupManifest.Labels("", "data-directory-" + sha256);
    Optional<BackupManifest> finished = catalog.finished(labels.id());
    if (finished.isPresent()) {
      return directory.uri(finished.orElseThrow().backup().dataObject());
    }
    Optional<BackupManifest> newest = catalog.lastUpload().flatMap(catalog::manifestOrDraft);
    FullFile full = FullFile.read(file, Optional.empty());
    var proof = new ContinuityCheck(catalog, Optional.empty(), work, progress);
    long chain =
        newest
            .filter(manifest -> proof.continues(file, manifest))
            .map(manifest -> manifest.backup().chain())
            .orElse(BackupName.NO_CHAIN);
    var origin = new BackupManifest.Origin(directory.clusterId(), "", "", 0, List.of(), null);
    BackupManifest copy =
        catalog.publish(
            new BackupDraft(
                file, OptionalLong.of(chain), time, full.contents(), origin, labels, null, null),
            progress);
    return directory.uri(copy.backup().dataObject());
  }
}
