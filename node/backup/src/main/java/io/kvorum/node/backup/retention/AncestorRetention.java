package io.kvorum.node.backup.retention;

import io.kvorum.node.backup.catalog.Ancestor;
import io.kvorum.node.backup.catalog.BackupName;
import io.kvorum.node.backup.catalog.Timeline;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/// Retention for the timelines that another has replaced. It is pure.
public final class AncestorRetention {
  /// A backup, and where it is.
  public record Located(Timeline timeline, BackupName name) {}

  private AncestorRetention() {}

  /// Applies the owner's policy as if their backups were older chains of `own`. Returns what to
  /// delete, in order.
  public static List<Located> deletions(
      List<Timeline> replaced,
      Timeline own,
      Predicate<Located> sound,
      RetentionPolicy policy,
      String owner) {
    if (replaced.isEmpty() || own.backups().isEmpty()) {
      return List.of();
    }
    var line = new ArrayList<>(replaced);
    line.sort(Comparator.comparing(each -> each.backups().getLast().time()));
    line.add(own);
    var places = new HashMap<BackupName, Located>();
    for (Timeline timeline : line) {
      long offset = places.keySet().stream().mapToLong(BackupName::sequence).max().orElse(0) + 1;
      // The plan tells the age of an ancestor's end by the first backup after it, which may be
      // gone.
      if (timeline.equals(own)) {
        BackupName oldest = own.backups().getFirst().shifted(offset);
        Instant since =
            Instant.ofEpochMilli(
                own.ancestors().stream().mapToLong(Ancestor::sinceMillis).max().orElseThrow());
        places.put(
            new BackupName(offset, BackupName.Kind.FULL, 0, 0, since, oldest.chain(), 0, "", ""),
            new Located(own, oldest));
      }
      timeline
          .backups()
          .forEach(name -> places.put(name.shifted(offset), new Located(timeline, name)));
    }
    Function<BackupName, Located> place = name -> Objects.requireNonNull(places.get(name));
    return new RetentionPlan(
            List.copyOf(places.keySet()),
            name -> sound.test(place.apply(name)),
            BackupName.tag(owner),
            policy)
        .deletions(Set.of()).stream()
            .map(place)
            .filter(each -> !each.timeline().equals(own))
            .toList();
  }
}
