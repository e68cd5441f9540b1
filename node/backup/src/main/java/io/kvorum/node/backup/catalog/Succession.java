package io.kvorum.node.backup.catalog;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// The timelines that one cluster has had, one after the other: each has taken the place of another
/// at the same site, or a person has given another up for it. A copy elsewhere is no part of it,
/// because it may be a staging cluster with users of its own.
public final class Succession {

  private Succession() {}

  /// The last timeline in the succession of `own`, which must have a backup.
  public static Timeline last(Ancestry all, Timeline own) {
    var line = new ArrayList<>(List.of(own));
    for (int i = 0; i < line.size() && !own.isDrill(); i++) {
      Timeline known = line.get(i);
      all.timelines().stream()
          .filter(other -> !other.isDrill() && (follows(other, known) || follows(known, other)))
          .filter(other -> line.stream().noneMatch(each -> each.id().equals(other.id())))
          .forEachOrdered(line::add);
    }
    List<Timeline> saved =
        line.stream()
            .filter(each -> !each.backups().isEmpty() && (all.isEmpty(own) || !all.isEmpty(each)))
            .toList();
    // Two restores of one backup do not know each other, so only their times order them.
    return saved.stream()
        .max(
            Comparator.comparing(
                    (Timeline each) -> saved.stream().noneMatch(other -> follows(other, each)))
                .thenComparing(each -> each.backups().getLast().time()))
        .orElseThrow();
  }

  private static boolean follows(Timeline later, Timeline earlier) {
    return later.ancestors().stream()
        .anyMatch(each -> each.isFinal() && each.timeline().equals(earlier.id()));
  }
}
