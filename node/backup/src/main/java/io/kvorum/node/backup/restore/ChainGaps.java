package io.kvorum.node.backup.restore;

import io.kvorum.node.backup.catalog.BackupChain;
import io.kvorum.node.backup.catalog.BackupManifest;
import io.kvorum.node.backup.catalog.BackupName;
import io.kvorum.node.backup.catalog.Catalog;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Tells a backup that somebody removed from one that was never made or has expired.
public record ChainGaps(Catalog catalog, BackupChain chain) {

  /// A result file has room for this many.
  private static final int MAX_RANGES_SHOWN = 5;

  /// Names the removed backup that keeps a revision from being restored, if there is one. The delta
  /// after it knows it as its predecessor.
  public Optional<String> removedBefore(long revision) {
    long reached =
        chain.restorable(_ -> true).stream()
            .mapToLong(BackupName::revision)
            .filter(each -> each < revision)
            .max()
            .orElse(-1);
    return chain.backups().stream()
        .filter(name -> name.revision() >= reached && name.afterRevision() > reached)
        .findFirst()
        .filter(name -> !name.isFull() && !leadsToLaterFull(name, revision))
        .flatMap(this::missingPredecessor);
  }

  /// Whether retention has kept a delta only for its part after a full backup.
  private boolean leadsToLaterFull(BackupName delta, long revision) {
    return chain
        .last(name -> name.isFull() && name.revision() > revision && delta.isAfter(name))
        .isPresent();
  }

  private Optional<String> missingPredecessor(BackupName delta) {
    Optional<BackupManifest> manifest = catalog.manifest(delta);
    if (manifest.isEmpty()) {
      return catalog.damage(delta);
    }
    return manifest
        .map(BackupManifest::predecessor)
        .flatMap(predecessor -> BackupName.parse(predecessor.name()))
        .map(name ->
            catalog.objects().containsKey(name.dataObject())
                ? name.manifestObject()
                : name.dataObject())
        .map(object -> catalog.directory().uri(object) + " is missing");
  }

  /// The revisions that can be restored, such as `7, 20 to 31`.
  String ranges() {
    var firsts = new ArrayList<Long>();
    var lasts = new ArrayList<Long>();
    for (BackupName name : chain.restorable(catalog::isIntact)) {
      firsts.add(name.revision());
      lasts.add(name.revision());
      // A delta joins all that it reaches back to.
      while (lasts.size() > 1 && lasts.get(lasts.size() - 2) >= name.afterRevision()) {
        firsts.removeLast();
        lasts.remove(lasts.size() - 2);
      }
    }
    List<String> ranges = new ArrayList<>();
    for (int i = Math.max(0, lasts.size() - MAX_RANGES_SHOWN); i < lasts.size(); i++) {
      ranges.add(firsts.get(i) + (firsts.get(i).equals(lasts.get(i)) ? "" : " to " + lasts.get(i)));
    }
    return ranges.isEmpty()
        ? "none"
        : ranges.stream()
            .collect(Collectors.joining(", ", lasts.size() > MAX_RANGES_SHOWN ? "..., " : "", ""));
  }
}
