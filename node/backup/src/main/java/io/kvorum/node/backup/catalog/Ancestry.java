package io.kvorum.node.backup.catalog;

import io.kvorum.node.backup.ArchiveException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Decides where a cluster writes, which timeline is the newest, and which may be pruned. It is
/// pure, and compares no times.
///
/// A restore leaves a timeline out only if another has all its writes, or a person has said so. A
/// drill and a move look the same, and silence proves nothing. So a copy succeeds its parent only
/// at the same site, where both cannot exist at once. Elsewhere it is a branch, and both are
/// candidates as soon as the branch has writes of its own.
///
/// @param timelines those without backups too
public record Ancestry(List<Timeline> timelines) {

  /// A result file has room for this many.
  public static final int MAX_SHOWN = 10;

  /// The timelines of one cluster ID.
  public Ancestry of(String clusterId) {
    return new Ancestry(
        timelines.stream().filter(each -> each.clusterId().equals(clusterId)).toList());
  }

  /// The timeline that a writer adds to, unless its store has forked from it.
  public Timeline current(String clusterId, ArchiveWriter writer) {
    for (Timeline each : of(clusterId).timelines) {
      if (writer.id().isEmpty() && !each.writer().isEmpty()) {
        throw new ArchiveException(
            ArchiveException.Reason.DESTINATION_IN_USE,
            "timeline %s has a writer; use another destination, or give your own --writer"
                .formatted(each.id()));
      }
    }
    return of(clusterId).timelines.stream()
        .filter(each -> each.writer().equals(writer.id()))
        .max(Comparator.comparingInt(Timeline::number))
        .orElseGet(() -> next(clusterId, writer));
  }

  /// A timeline that does not exist yet. A record of a deleted one must not reach it.
  public Timeline next(String clusterId, ArchiveWriter writer) {
    int last = of(clusterId).timelines.stream().mapToInt(Timeline::number).max().orElse(0);
    List<String> claimed =
        timelines.stream()
            .flatMap(each -> each.ancestors().stream())
            .map(Ancestor::timeline)
            .toList();
    while (claimed.contains(clusterId + "-" + (last + 1))) {
      last++;
    }
    return new Timeline(
        clusterId,
        last + 1,
        writer.id(),
        writer.site(),
        List.of(),
        List.of(),
        false,
        TimelineContents.UNKNOWN);
  }

  /// Whether no client has written to a timeline's store, or to one that it is a copy of. What the
  /// operator creates does not count. Such a timeline displaces no other.
  public boolean isEmpty(Timeline own) {
    List<Timeline> line = line(own);
    return line.stream().noneMatch(each -> each.contents().isWritten())
        && records(line)
            .filter(Ancestor::isParent)
            .allMatch(each -> ids(line).contains(each.timeline()));
  }

  /// The timelines that may be the newest. A restore needs exactly one, or a person's choice.
  public List<Timeline> candidates() {
    return candidates(_ -> true);
  }

  /// The same, if only some of the timelines are of interest.
  List<Timeline> candidates(Predicate<Timeline> isWanted) {
    var candidates = new ArrayList<>(counted().filter(isWanted).toList());
    List<Timeline> earlier = candidates.stream().flatMap(each -> succeeded(each).stream()).toList();
    List<Timeline> heads = candidates.stream().filter(each -> !earlier.contains(each)).toList();
    heads.forEach(head -> candidates.removeAll(succeeded(head)));
    for (Timeline copy : List.copyOf(candidates)) {
      if (candidates.stream().anyMatch(other -> !other.equals(copy) && addsNothing(copy, other))) {
        candidates.remove(copy);
      }
    }
    return candidates;
  }

  /// The other candidates that share a past, a site or a schedule's name with a timeline. Its
  /// branches are not its fault, and a drill has no rivals.
  public List<Timeline> forks(Timeline own) {
    return candidates().stream()
        .filter(other -> !own.isDrill() && areRelated(own, other) && !isBranch(other, own))
        .toList();
  }

  /// The branches of a timeline that are candidates beside it.
  public List<Timeline> branches(Timeline own) {
    return candidates().stream().filter(other -> !own.isDrill() && isBranch(other, own)).toList();
  }

  /// What a person must give up to end all forks: those, and what they succeed and `own` does not.
  public List<Timeline> rivals(Timeline own) {
    List<Timeline> succeeded = succeeded(own);
    return counted().filter(other -> areRelated(own, other) && !succeeded.contains(other)).toList();
  }

  /// The timelines that this one may prune besides itself: those that a person has given up for its
  /// writer, and those that it has inherited. A branch is spared, because the cluster may have
  /// moved there.
  public List<Timeline> replacedBy(Timeline own) {
    Stream<Ancestor> givenUp =
        line(own).stream()
            .filter(each -> each.id().equals(own.id()) || each.sharesWriterWith(own))
            .flatMap(each -> each.ancestors().stream())
            .filter(each -> !each.isParent());
    List<Ancestor> records = Stream.concat(givenUp, inherited(own)).toList();
    return prunable(own)
        .filter(other -> records.stream().anyMatch(each -> each.reaches(other)))
        .toList();
  }

  private Stream<Timeline> prunable(Timeline own) {
    return isEmpty(own) ? Stream.empty() : others(own).filter(other -> !isBranch(other, own));
  }

  /// A cluster that was restored from the last backup of a lost one, at its site, has all of its
  /// saved data. So it takes over the retention of those backups, and of those that the lost one
  /// could prune. Adopted volumes inherit nothing, because old ones of etcd may pass for current.
  /// Nor does a forked timeline, because a person may yet choose the other side.
  private Stream<Ancestor> inherited(Timeline own) {
    return own.isDrill() || !forks(own).isEmpty()
        ? Stream.empty()
        : records(follow(own, Ancestor::isRestoreAtSameSite))
            .filter(each -> each.isRestoreAtSameSite() || !each.isParent());
  }

  /// The timelines that this one succeeds, but prunes only if a person says so.
  public List<Timeline> presumedGone(Timeline own) {
    List<Timeline> replaced = saved().flatMap(each -> replacedBy(each).stream()).toList();
    return prunable(own)
        .filter(succeeded(own)::contains)
        .filter(other -> !replaced.contains(other))
        .toList();
  }

  /// The IDs of all timelines that this one descends from or supersedes, nearest first.
  public List<String> earlier(Timeline own) {
    return records(line(own))
        .map(Ancestor::timeline)
        .filter(id -> !id.equals(own.id()))
        .distinct()
        .toList();
  }

  /// The records of parents from elsewhere that have no backups, and that nobody gave up. The copy
  /// may be their drill.
  List<Ancestor> missingOriginals(Timeline copy) {
    List<Ancestor> records = records(line(copy)).toList();
    return records.stream()
        .filter(parent -> saved().noneMatch(each -> each.id().equals(parent.timeline())))
        .filter(parent ->
            records.stream()
                .noneMatch(each -> each.isFinal() && each.timeline().equals(parent.timeline())))
        .toList();
  }

  /// The timelines that have a backup.
  public Stream<Timeline> saved() {
    return timelines.stream().filter(each -> !each.backups().isEmpty());
  }

  /// Names timelines for a person, latest first.
  public static String describe(List<Timeline> some) {
    return some.stream()
        .sorted(Comparator.comparing((Timeline each) -> each.backups().getLast().time()).reversed())
        .limit(MAX_SHOWN)
        .map(Timeline::describe)
        .collect(Collectors.joining(", ", "", some.size() > MAX_SHOWN ? ", ..." : ""));
  }

  private Stream<Timeline> counted() {
    return saved().filter(each -> !each.isDrill() && !isEmpty(each));
  }

  /// The timelines that ended before `later` or one of its parents began, or were given up for
  /// them.
  private List<Timeline> succeeded(Timeline later) {
    List<Ancestor> records = records(line(later)).filter(Ancestor::isFinal).toList();
    return others(later)
        .filter(other -> records.stream().anyMatch(each -> each.coversWritesOf(other)))
        .toList();
  }

  private Stream<Timeline> others(Timeline own) {
    return saved().filter(other -> !other.id().equals(own.id()));
  }

  /// Whether `other` descends from a copy that was taken from the site of `own`, and no person has
  /// chosen it.
  public boolean isBranch(Timeline other, Timeline own) {
    List<String> home = ids(home(own));
    List<String> line = ids(line(own));
    List<Timeline> apart = line(other).stream().filter(each -> !line.contains(each.id())).toList();
    List<Ancestor> links = records(apart).filter(each -> home.contains(each.timeline())).toList();
    return !other.sharesSiteWith(own)
        && !isEmpty(own)
        && !links.isEmpty()
        && links.stream().noneMatch(Ancestor::isFinal);
  }

  /// Whether a copy has no writes of its own, and the other is its original or stands for that.
  private boolean addsNothing(Timeline copy, Timeline other) {
    return copy.ancestors().stream()
        .filter(source -> source.startRevision() == copy.revision())
        .filter(_ -> copy.contents().addsOnlyRevisionsTo(other.contents()))
        .anyMatch(source ->
            source.timeline().equals(other.id())
                ? other.revision() >= source.revision()
                : records(home(other))
                    .filter(each -> each.isFinal() && each.timeline().equals(source.timeline()))
                    .anyMatch(each ->
                        each.sequence() >= source.sequence()
                            && each.revision() >= source.revision()));
  }

  /// A timeline, its parents, their parents, and so on.
  private List<Timeline> line(Timeline own) {
    return follow(own, Ancestor::isParent);
  }

  /// The part of the line that stayed at the timeline's site.
  private List<Timeline> home(Timeline own) {
    return follow(own, each -> each.kind() == Ancestor.Kind.SAME_SITE);
  }

  private List<Timeline> follow(Timeline own, Predicate<Ancestor> isFollowed) {
    var found = new ArrayList<>(List.of(own));
    var seen = new HashSet<>(List.of(own.id()));
    for (int i = 0; i < found.size(); i++) {
      for (Ancestor parent : found.get(i).ancestors()) {
        if (isFollowed.test(parent) && seen.add(parent.timeline())) {
          timelines.stream()
              .filter(each -> each.id().equals(parent.timeline()))
              .forEach(found::add);
        }
      }
    }
    return found;
  }

  private static Stream<Ancestor> records(List<Timeline> some) {
    return some.stream().flatMap(each -> each.ancestors().stream());
  }

  private static List<String> ids(List<Timeline> some) {
    return some.stream().map(Timeline::id).toList();
  }

  private boolean areRelated(Timeline own, Timeline other) {
    return !other.id().equals(own.id())
        && (own.sharesSiteWith(other)
            || !Collections.disjoint(family(own), family(other))
            || !Collections.disjoint(own.owners(), other.owners()));
  }

  /// The cluster IDs of a timeline and its ancestors.
  private List<String> family(Timeline timeline) {
    return Stream.concat(Stream.of(timeline.id()), earlier(timeline).stream())
        .map(id -> id.split("-", -1)[0])
        .toList();
  }
}
