package io.kvorum.node.backup.restore;

import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.backup.ArchiveException.Reason;
import io.kvorum.node.backup.catalog.BackupChain;
import io.kvorum.node.backup.catalog.BackupName;
import io.kvorum.node.backup.catalog.Catalog;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Says why a revision cannot be restored, and what can be instead.
record Rejections(Catalog catalog, Downloads downloads) {

  /// A result file has room for this many.
  private static final int MAX_OBJECTS_SHOWN = 3;

  ArchiveException of(ChainTarget target) {
    return target
        .plannedRoute()
        .map(route -> damaged(target.chain(), target.revision(), obstacles(route, target)))
        .orElseGet(() -> uncovered(target.chain(), target.revision()));
  }

  /// The damage on the planned route first, then that which blocks the way from an older backup.
  private String obstacles(BackupChain.Route planned, ChainTarget target) {
    var backups = new ArrayList<>(planned.all());
    for (BackupName name : target.chain().backups().reversed()) {
      if (planned.base().isAfter(name)) {
        backups.add(name);
      }
    }
    return damage(backups);
  }

  ArchiveException damaged(BackupChain chain, BackupName backup) {
    return damaged(chain, backup.revision(), damage(List.of(backup)));
  }

  /// No backups lead to the revision, even if all were intact.
  ArchiveException uncovered(BackupChain chain, long revision) {
    var gaps = new ChainGaps(catalog, chain);
    return gaps.removedBefore(revision)
        .map(removed -> damaged(chain, revision, removed))
        .orElseGet(() ->
            new ArchiveException(
                Reason.OUT_OF_RANGE,
                "%s does not cover revision %d; the revisions that it can restore are %s"
                    .formatted(catalog.directory().uri(), revision, gaps.ranges())));
  }

  /// The damage that is known in these backups. Empty if there is none.
  String damage(List<BackupName> backups) {
    return backups.stream()
        .flatMap(name -> catalog.damage(name).stream())
        .limit(MAX_OBJECTS_SHOWN)
        .collect(Collectors.joining("; "));
  }

  private ArchiveException damaged(BackupChain chain, long revision, String damage) {
    String other =
        newestIntact(chain, revision)
            .map(name ->
                "the newest revision%s that can still be restored is %d (--revision %d)"
                    .formatted(
                        revision < chain.newest().revision() ? " before it" : "",
                        name.revision(),
                        name.revision()))
            .or(() -> anyIntact().map(Rejections::offer))
            .orElse("no revision can be restored");
    return new ArchiveException(
        Reason.DAMAGED,
        "%s. Revision %d needs it. Put it back from a copy; without it, %s"
            .formatted(damage, revision, other));
  }

  private static String offer(BackupName name) {
    return "the newest revision that can still be restored is %d (--backup %s)"
        .formatted(name.revision(), name);
  }

  private Optional<BackupName> anyIntact() {
    return catalog.chains().reversed().stream()
        .flatMap(chain -> newestIntact(chain, Long.MAX_VALUE).stream())
        .findFirst();
  }

  /// The newest backup up to a revision that restores. Its objects are read to be sure. Each round
  /// that fails has found more damage, so the search ends.
  private Optional<BackupName> newestIntact(BackupChain chain, long revision) {
    while (true) {
      Optional<BackupName> newest =
          chain.restorable(catalog::isIntact).reversed().stream()
              .filter(name -> name.revision() <= revision)
              .findFirst();
      if (newest
          .flatMap(name -> chain.route(name.revision(), name, catalog::isIntact))
          .map(downloads::fetchAll)
          .orElse(true)) {
        return newest;
      }
    }
  }
}
