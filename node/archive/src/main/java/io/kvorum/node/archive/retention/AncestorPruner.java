package io.kvorum.node.archive.retention;

import io.kvorum.node.archive.catalog.Ancestry;
import io.kvorum.node.archive.catalog.BackupName;
import io.kvorum.node.archive.catalog.Catalog;
import io.kvorum.node.archive.catalog.ClusterSearch;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/// Retention for the clusters that a cluster has succeeded.
public final class AncestorPruner {
  private AncestorPruner() {}

  /// Applies the owner's policy to a cluster's ancestors, as if their backups were its own older
  /// chains. Returns a warning if the owner has backups of other clusters, which stay.
  public static Optional<String> prune(
      List<Catalog> clusters, String clusterId, RetentionPolicy policy, String owner) {
    Catalog own =
        clusters.stream()
            .filter(each -> each.folder().clusterId().equals(clusterId))
            .findFirst()
            .orElse(null);
    if (own == null) {
      return Optional.empty();
    }
    var line =
        new ArrayList<>(
            clusters.stream()
                .filter(each -> Ancestry.succeeds(own, each))
                .sorted(Comparator.comparing(ClusterSearch::newestTime))
                .toList());
    line.add(own);
    var places = new HashMap<BackupName, Map.Entry<Catalog, BackupName>>();
    for (Catalog catalog : line) {
      long offset = places.keySet().stream().mapToLong(BackupName::sequence).max().orElse(0) + 1;
      // The plan tells the age of an ancestor's end by the first backup after it, which may be
      // gone.
      if (catalog.equals(own) && line.size() > 1) {
        BackupName oldest = Collections.min(own.backups(), BackupName.ORDER).shifted(offset);
        Instant since = Collections.max(Ancestry.noted(own).values());
        places.put(
            new BackupName(offset, BackupName.Kind.FULL, 0, 0, since, oldest.chain(), 0, "", ""),
            Map.entry(own, oldest));
      }
      catalog.backups().forEach(name -> places.put(name.shifted(offset), Map.entry(catalog, name)));
    }
    Function<BackupName, Map.Entry<Catalog, BackupName>> place =
        name -> Objects.requireNonNull(places.get(name));
    var plan =
        new RetentionPlan(
            List.copyOf(places.keySet()),
            name -> place.apply(name).getKey().isSound(place.apply(name).getValue()),
            BackupName.tag(owner),
            policy);
    // A locked backup needs the older ones, so it ends the work.
    var _ =
        plan.deletions(Set.of()).stream()
            .map(place)
            .filter(each -> !each.getKey().equals(own))
            .allMatch(each -> new Pruner(each.getKey()).delete(each.getValue()));
    List<String> strangers =
        clusters.stream()
            .filter(each -> !line.contains(each) && !owner.isEmpty())
            .filter(each ->
                each.backups().stream()
                    .anyMatch(name -> name.ownerTag().equals(BackupName.tag(owner))))
            .map(each -> each.folder().clusterId())
            .toList();
    return strangers.stream()
        .findFirst()
        .map(_ ->
            "this cluster did not start from the earlier backups of cluster %s in the same destination; they are never pruned, so restore or delete them"
                .formatted(String.join(", ", strangers)));
  }
}
