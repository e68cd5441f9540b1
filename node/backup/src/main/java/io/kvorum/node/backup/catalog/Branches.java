package io.kvorum.node.backup.catalog;

import java.util.List;
import java.util.stream.Stream;

/// The timelines that had branched off from a timeline when it saved a backup, each as its
/// [Timeline#end].
///
/// @param outlived those that were not saved between the last two looks, or are seen for the first
///   time
/// @param living the others
public record Branches(List<String> outlived, List<String> living) {

  public static final Branches NONE = new Branches(List.of(), List.of());

  /// What the next backup notes, if it finds these branches.
  Branches next(List<Timeline> found) {
    List<String> grown = found.stream().filter(this::hasGrown).map(Timeline::end).toList();
    return new Branches(
        found.stream().map(Timeline::end).filter(end -> !grown.contains(end)).toList(), grown);
  }

  /// Whether this notes the last backup of a branch.
  boolean hasSeen(Timeline branch) {
    return outlived.contains(branch.end()) || living.contains(branch.end());
  }

  private boolean hasGrown(Timeline branch) {
    return Stream.concat(outlived.stream(), living.stream())
        .anyMatch(end -> end.startsWith(branch.id() + "/") && !end.equals(branch.end()));
  }
}
