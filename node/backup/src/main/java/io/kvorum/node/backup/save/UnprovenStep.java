package io.kvorum.node.backup.save;

import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.backup.WorkDirectory;
import io.kvorum.node.backup.catalog.BackupName;
import io.kvorum.node.backup.catalog.Catalog;
import io.kvorum.node.backup.destination.DestinationException;
import io.kvorum.node.backup.restore.ChainTarget;
import io.kvorum.node.backup.restore.Retrieval;
import java.nio.file.Path;
import java.time.Duration;

/// Looks for more evidence if etcd has compacted the changes that [Lineage] compares.
record UnprovenStep(Archiver archiver, Catalog catalog, BackupName last) {

  /// How the store that made this snapshot relates to the last backup.
  Lineage.Relation relation(Path snapshot) {
    if (hasRunSinceLast()) {
      return Lineage.Relation.MATCHES;
    }
    return contradictsLast(snapshot) ? Lineage.Relation.FORKED : Lineage.Relation.UNKNOWN;
  }

  /// Nobody exchanges the volume of a running member.
  private boolean hasRunSinceLast() {
    Duration uptime = archiver.store().uptime().orElse(Duration.ZERO);
    Duration age = Duration.between(last.time(), archiver.clock().instant());
    return age.isPositive() && uptime.compareTo(age) > 0;
  }

  private boolean contradictsLast(Path snapshot) {
    if (!catalog.backups().contains(last)) {
      return false;
    }
    Path saved;
    try {
      saved =
          new Retrieval(catalog, archiver.work(), archiver.progress())
              .retrieve(ChainTarget.of(catalog.chain(last.chain()), last))
              .file();
    } catch (ArchiveException | DestinationException _) {
      // An old backup that cannot be read must not prevent a new one.
      return false;
    }
    boolean differ = SurvivingKeys.differ(saved, last.revision(), snapshot);
    WorkDirectory.remove(saved);
    return differ;
  }
}
