package io.kvorum.node.backup.catalog;

import java.util.List;

/// Tells whether a store that has come back from old volumes lacks data that the archive has.
public final class NewerBackups {

  private NewerBackups() {}

  /// The timelines that a restore would choose from, as far as the store lacks their data.
  ///
  /// @param wasRestored whether the store began as a restore from this archive. Without backups of
  ///   its own there, it has then left the archive's history on purpose.
  public static List<Timeline> than(
      Ancestry archive, String clusterId, long revision, boolean wasRestored) {
    List<Timeline> newest = archive.candidates();
    List<Timeline> own =
        archive
            .of(clusterId)
            .saved()
            .filter(each -> each.isDrill() || newest.contains(each))
            .toList();
    if (!own.isEmpty()) {
      return own.stream().filter(each -> each.revision() > revision).toList();
    }
    boolean isSucceeded = archive.saved().anyMatch(each -> each.clusterId().equals(clusterId));
    return wasRestored && !isSucceeded ? List.of() : newest;
  }
}
