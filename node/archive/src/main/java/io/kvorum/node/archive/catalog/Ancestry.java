package io.kvorum.node.archive.catalog;

import io.kvorum.node.archive.destination.Destination;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Which clusters of a destination continue which others.
///
/// A restore or recovery gives a cluster a new ID, and so a new folder. That folder has a note for
/// each of its ancestors.
public record Ancestry(List<Catalog> clusters) {
  private static final Pattern NOTE =
      Pattern.compile("ancestors/of-cluster-([0-9a-f]+)-until-(\\d{1,15})");

  public static Ancestry of(Destination destination) {
    return new Ancestry(ClusterSearch.all(destination));
  }

  /// Notes the ancestors that the folder does not name yet.
  ///
  /// @param time when the cluster's first backup was taken
  public static void note(ClusterFolder folder, List<String> ancestors, Instant time) {
    Map<String, Instant> noted = noted(folder.list());
    ancestors.stream()
        .filter(id -> !noted.containsKey(id))
        .forEach(id -> {
          var _ =
              folder.createText(
                  "ancestors/of-cluster-%s-until-%d".formatted(id, time.toEpochMilli()), "");
        });
  }

  /// The ID of each ancestor, and since when the cluster has continued it.
  public static Map<String, Instant> noted(Catalog catalog) {
    var noted = new TreeMap<String, Instant>();
    catalog.objects().keySet().stream()
        .map(NOTE::matcher)
        .filter(Matcher::matches)
        .forEach(
            note -> noted.put(note.group(1), Instant.ofEpochMilli(Long.parseLong(note.group(2)))));
    return noted;
  }

  /// The clusters that no other has succeeded.
  List<Catalog> heads() {
    return clusters.stream()
        .filter(each -> clusters.stream().noneMatch(other -> succeeds(other, each)))
        .toList();
  }

  /// An ancestor that is still being saved lives on, and the other cluster is only a copy of it.
  public static boolean succeeds(Catalog later, Catalog earlier) {
    Instant until = noted(later).get(earlier.folder().clusterId());
    return until != null
        && !later.backups().isEmpty()
        && earlier.backups().stream().allMatch(name -> name.time().isBefore(until));
  }
}
