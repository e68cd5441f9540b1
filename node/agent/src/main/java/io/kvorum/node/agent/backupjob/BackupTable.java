package io.kvorum.node.agent.backupjob;

import io.kvorum.node.backup.catalog.ArchiveSummary;
import io.kvorum.node.backup.catalog.BackupName;
import io.kvorum.node.backup.catalog.Catalog;
import io.kvorum.node.cli.format.TableRows;
import io.kvorum.node.client.compat.GoText;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/// The table of `backup list`. A series of deltas takes one row, with the name of its last.
final class BackupTable {

  private final Catalog catalog;
  private final Set<BackupName> restorable;

  private BackupTable(Catalog catalog, ArchiveSummary archive) {
    this.catalog = catalog;
    restorable = new HashSet<>(archive.restorable());
  }

  static String of(Catalog catalog, ArchiveSummary archive, boolean eachDelta) {
    var table = new BackupTable(catalog, archive);
    var series = new ArrayList<List<BackupName>>();
    for (BackupName name : catalog.backups()) {
      if (eachDelta || series.isEmpty() || !table.joins(series.getLast().getLast(), name)) {
        series.add(new ArrayList<>());
      }
      series.getLast().add(name);
    }
    return new TableRows(
            List.of("chain", "kind", "revisions", "time", "size", "state", "name"),
            series.stream().map(table::row).toList())
        .asTable()
        .stripTrailing();
  }

  private boolean joins(BackupName before, BackupName name) {
    return !before.isFull()
        && !name.isFull()
        && before.chain() == name.chain()
        && state(before).equals(state(name));
  }

  private List<String> row(List<BackupName> series) {
    BackupName last = series.getLast();
    long first = series.getFirst().afterRevision() + 1;
    return List.of(
        Long.toString(last.chain()),
        switch (last.kind()) {
          case FULL -> "full";
          case VERIFIED -> "full, verified";
          case DELTA -> series.size() == 1 ? "delta" : series.size() + " deltas";
        },
        (first < last.revision() ? first + "-" : "") + last.revision(),
        last.time().truncatedTo(ChronoUnit.SECONDS).toString(),
        GoText.size(series.stream().mapToLong(BackupName::sizeBytes).sum()),
        state(last),
        last.toString());
  }

  private String state(BackupName name) {
    if (!catalog.isSound(name)) {
      return "damaged";
    }
    return restorable.contains(name) ? "ok" : "cut off";
  }
}
