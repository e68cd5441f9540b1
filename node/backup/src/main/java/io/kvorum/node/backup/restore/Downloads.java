package io.kvorum.node.backup.restore;

import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.backup.ProgressStream;
import io.kvorum.node.backup.WorkDirectory;
import io.kvorum.node.backup.catalog.BackupChain;
import io.kvorum.node.backup.catalog.BackupManifest;
import io.kvorum.node.backup.catalog.BackupName;
import io.kvorum.node.backup.catalog.Catalog;
import io.kvorum.node.backup.destination.DestinationException;
import io.kvorum.node.etcdformat.BackupFile;
import io.kvorum.node.etcdformat.SyncingOutput;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/// Copies backups into the work directory, once each, and checks them against their manifests. The
/// catalog learns of any damage.
final class Downloads {

  private final Catalog catalog;
  private final WorkDirectory work;
  private final Consumer<String> progress;
  private final Map<BackupName, Path> files = new HashMap<>();

  Downloads(Catalog catalog, WorkDirectory work, Consumer<String> progress) {
    this.catalog = catalog;
    this.work = work;
    this.progress = progress;
  }

  /// Returns the checked file. Empty if the backup is damaged.
  Optional<Path> fetch(BackupName name) {
    if (!files.containsKey(name) && catalog.isIntact(name)) {
      catalog.manifest(name).ifPresent(this::download);
    }
    return Optional.ofNullable(files.get(name));
  }

  /// Fetches the backups of a route, up to the first that is damaged.
  boolean fetchAll(BackupChain.Route route) {
    return route.all().stream().allMatch(name -> fetch(name).isPresent());
  }

  private void download(BackupManifest manifest) {
    BackupName name = manifest.backup();
    IntConsumer percent = ProgressStream.begin(progress, "downloading revision " + name.revision());
    Path file = work.newPath(name.isFull() ? "full.db" : "delta.gz");
    MessageDigest digest = BackupFile.sha256();
    try (InputStream in =
            new ProgressStream(
                catalog.directory().read(name.dataObject()), name.sizeBytes(), percent);
        OutputStream out = new DigestOutputStream(SyncingOutput.to(file), digest)) {
      long sizeBytes = in.transferTo(out);
      check(manifest, sizeBytes, HexFormat.of().formatHex(digest.digest()));
    } catch (IOException e) {
      throw ArchiveException.of(file, e);
    } catch (DestinationException e) {
      if (e.kind() != DestinationException.Kind.MISSING) {
        throw e;
      }
      catalog.found(name, name.dataObject(), "is missing");
    }
    if (catalog.isIntact(name)) {
      files.put(name, file);
    } else {
      WorkDirectory.remove(file);
    }
  }

  private void check(BackupManifest manifest, long sizeBytes, String sha256) {
    BackupName name = manifest.backup();
    if (sizeBytes != name.sizeBytes()) {
      catalog.foundSize(name, sizeBytes);
    } else if (!sha256.equals(manifest.sha256())) {
      catalog.found(
          name,
          name.dataObject(),
          "is altered: its sha256 is %s, not %s".formatted(sha256, manifest.sha256()));
    } else if (!continuesItsPredecessor(manifest)) {
      catalog.found(name, name.dataObject(), "continues other data than its predecessor holds");
    }
  }

  private boolean continuesItsPredecessor(BackupManifest manifest) {
    BackupManifest.Predecessor predecessor = manifest.predecessor();
    return predecessor == null
        || BackupName.parse(predecessor.name())
            .filter(files::containsKey)
            .flatMap(catalog::manifest)
            .map(before -> before.sha256().equals(predecessor.sha256()))
            .orElse(true);
  }

  /// Removes all files.
  void clear() {
    files.values().forEach(WorkDirectory::remove);
    files.clear();
  }
}
