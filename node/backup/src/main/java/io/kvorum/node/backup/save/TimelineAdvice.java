package io.kvorum.node.backup.save;

import io.kvorum.node.backup.catalog.Ancestry;
import io.kvorum.node.backup.catalog.Timeline;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/// What a run tells its owner about the other timelines of the destination. It is pure.
record TimelineAdvice(Ancestry all, Timeline own) {

  /// Which other timelines may be the newest and how to choose, or empty.
  String fork() {
    List<Timeline> forks = all.forks(own);
    if (forks.isEmpty()) {
      return "";
    }
    if (all.isEmpty(own)) {
      return emptyBeside(forks);
    }
    return "this cluster is saved in timeline %s, but the newest may be %s. If this cluster is a drill, say so (--drill). Only if it has all the data that you need, give up those backups: %s"
        .formatted(own.id(), Ancestry.describe(forks), supersede(all.rivals(own)));
  }

  /// Whether one of the [#warnings] matters for a restore, and not only for retention.
  boolean concernsRestores() {
    return isEmptyBesideOthers() || !all.branches(own).isEmpty();
  }

  /// They may be another cluster's, or this one's from before it got another name.
  private boolean isEmptyBesideOthers() {
    return all.isEmpty(own) && !own.isDrill() && fork().isEmpty() && !all.candidates().isEmpty();
  }

  List<String> warnings() {
    var warnings = new ArrayList<String>();
    if (isEmptyBesideOthers()) {
      warnings.add(emptyBeside(all.candidates()));
    }
    List<Timeline> presumed = all.presumedGone(own);
    if (!presumed.isEmpty() && !own.isDrill()) {
      warnings.add(
          "retention spares the timelines that this cluster was copied from. To let it delete them, "
              + supersede(presumed));
    }
    List<Timeline> branches = all.branches(own);
    if (!branches.isEmpty()) {
      warnings.add(
          "a restore will ask which timeline to take, because copies of this cluster may have other data: %s. If the cluster has moved there, delete this one, and confirm the move there. If they are drills that still run, say so there (--drill). To let restores skip drills that are gone, which deletes no backup, %s"
              .formatted(
                  Ancestry.describe(branches),
                  supersede(
                      all.rivals(own).stream()
                          .filter(other -> all.isBranch(other, own))
                          .toList())));
    }
    return warnings;
  }

  private static String emptyBeside(List<Timeline> others) {
    return "no client has written to this cluster, while the destination has the backups of %s. If it is meant to be empty, give it a destination of its own. Otherwise restore those"
        .formatted(Ancestry.describe(others));
  }

  private String supersede(List<Timeline> others) {
    return "set --supersede=%s --supersede-by=%s"
        .formatted(
            others.stream()
                .limit(Ancestry.MAX_SHOWN)
                .map(Timeline::end)
                .collect(Collectors.joining(",")),
            own.id());
  }
}
