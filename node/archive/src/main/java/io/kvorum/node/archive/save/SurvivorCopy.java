package io.kvorum.node.archive.save;

import io.kvorum.node.archive.catalog.BackupDraft;
import io.kvorum.node.archive.catalog.BackupManifest;
import io.kvorum.node.archive.catalog.BackupName;
import io.kvorum.node.archive.catalog.Catalog;
import io.kvorum.node.archive.catalog.ClusterFolder;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// Uploads a backup that was made from a member's data directory.
public final class SurvivorCopy {

  private SurvivorCopy() {}

  /// Uploads the file, unless an earlier run has. It joins the newest chain if it continues it. A
  /// survivor may well be behind the archive, and must not become its newest state then.
  public static BackupManifest upload(
      ClusterFolder folder, Path file, String sha256, Instant time) {
    Catalog catalog = folder.list();
    var labels = new BackupManifest.Labels("", "data-directory-" + sha256);
    Optional<BackupManifest> finished = catalog.finished(labels.id());
    if (finished.isPresent()) {
      return finished.orElseThrow();
    }
    Optional<BackupManifest> newest = catalog.newest().flatMap(catalog::manifest);
    FullFile full = FullFile.read(file, newest);
    long chain =
        newest
            .filter(_ -> full.lineage() != Lineage.Verdict.FORKED)
            .map(manifest -> manifest.backup().chain())
            .orElse(BackupName.NO_CHAIN);
    var origin = new BackupManifest.Origin(folder.clusterId(), "", "", 0, List.of());
    return catalog.publish(
        new BackupDraft(
            file, OptionalLong.of(chain), time, full.contents(), origin, labels, null, null));
  }
}
