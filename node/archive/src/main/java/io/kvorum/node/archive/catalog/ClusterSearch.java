package io.kvorum.node.archive.catalog;

import io.kvorum.node.archive.ArchiveException;
import io.kvorum.node.archive.ArchiveException.Reason;
import io.kvorum.node.archive.destination.Destination;
import io.kvorum.node.archive.destination.StoredObject;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Finds a cluster's backups when there is no store to ask for its ID.
public final class ClusterSearch {

  /// A result file has room for this many.
  private static final int MAX_CLUSTERS_SHOWN = 20;

  private ClusterSearch() {}

  /// Returns a catalog with at least one backup.
  ///
  /// @param clusterId empty for the only cluster that no other has succeeded
  public static Catalog find(Destination destination, String clusterId) {
    if (!clusterId.isEmpty()) {
      Catalog catalog = new ClusterFolder(destination, clusterId).list();
      if (newest(catalog).isPresent()) {
        return requireManifest(catalog);
      }
    }
    List<Catalog> found = all(destination);
    if (found.isEmpty()) {
      throw new ArchiveException(
          Reason.NO_BACKUP,
          ("%s holds no finished backup; give the address that `ctl backup` was given, without"
                  + " the cluster's ID")
              .formatted(destination.uri("")));
    }
    List<Catalog> heads = new Ancestry(found).heads();
    if (clusterId.isEmpty() && heads.size() == 1) {
      return requireManifest(heads.getFirst());
    }
    throw new ArchiveException(
        clusterId.isEmpty() ? Reason.AMBIGUOUS_CLUSTER : Reason.NO_BACKUP,
        "%s holds %s; choose a cluster ID (--cluster-id): %s"
            .formatted(
                destination.uri(""),
                clusterId.isEmpty() ? "several clusters" : "no backup of cluster " + clusterId,
                describe(found)));
  }

  /// A cluster that has lost its manifests still counts, or another would be restored in its place.
  private static Optional<BackupName> newest(Catalog catalog) {
    return catalog
        .newest()
        .or(() -> catalog.orphans().stream().filter(BackupName::isFull).max(BackupName.ORDER));
  }

  private static Catalog requireManifest(Catalog catalog) {
    if (catalog.newest().isPresent()) {
      return catalog;
    }
    BackupName full = newest(catalog).orElseThrow();
    throw new ArchiveException(
        Reason.DAMAGED,
        ("%s is missing, and no other manifest is there. Put the manifests back from a copy, or"
                + " restore revision %d from the file %s")
            .formatted(
                catalog.folder().uri(full.manifestObject()),
                full.revision(),
                catalog.folder().uri(full.dataObject())));
  }

  static List<Catalog> all(Destination destination) {
    var byCluster = new TreeMap<String, List<StoredObject>>();
    for (StoredObject object : destination.list("")) {
      String first = object.name().substring(0, Math.max(0, object.name().indexOf('/')));
      if (first.matches("[0-9a-f]{1,16}")) {
        byCluster.computeIfAbsent(first, _ -> new ArrayList<>()).add(object);
      }
    }
    return byCluster.entrySet().stream()
        .map(each -> new Catalog(new ClusterFolder(destination, each.getKey()), each.getValue()))
        .filter(catalog -> newest(catalog).isPresent())
        .toList();
  }

  private static String describe(List<Catalog> found) {
    return found.stream()
        .sorted(Comparator.comparing(ClusterSearch::newestTime).reversed())
        .limit(MAX_CLUSTERS_SHOWN)
        .map(each -> "%s (newest backup %s)".formatted(each.folder().clusterId(), newestTime(each)))
        .collect(Collectors.joining(", ", "", found.size() > MAX_CLUSTERS_SHOWN ? ", ..." : ""));
  }

  public static Instant newestTime(Catalog catalog) {
    return newest(catalog).orElseThrow().time();
  }
}
