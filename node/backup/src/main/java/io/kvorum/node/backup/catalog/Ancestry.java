package io.kvorum.node.backup.catalog;

import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.backup.catalog.Ancestor.Basis;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Decides where a cluster writes, which timeline is the newest, and which may be pruned. It is
/// pure, and compares no times.
///
/// A drill and a restore after a disaster look the same, and the original's silence proves nothing.
/// So a copy succeeds its original only at the same site, where both cannot exist at once.
/// Elsewhere both are candidates, unless the copy was restored and has no writes of its own. No
/// copy prunes.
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

  /// A timeline that does not exist yet. A claim on a deleted one must not reach it.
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
    return new Timeline(clusterId, last + 1, writer.id(), writer.site(), List.of(), List.of());
  }

  /// The ancestors that the next backup of a timeline lists.
  ///
  /// @param isContinued whether `own` begins now, and is proven to have all writes of a timeline
  public List<Ancestor> ancestors(
      Timeline own, ArchiveWriter writer, Predicate<Timeline> isContinued, Instant now) {
    var claims = new ArrayList<>(own.ancestors());
    writer.ancestors().stream()
        .flatMap(text -> Ancestor.parse(text).stream())
        .forEach(claim -> inherit(claim, claims));
    for (Timeline other : saved().filter(each -> !each.id().equals(own.id())).toList()) {
      Ancestor replaced = replacing(other, claims, now);
      boolean isOwnPast =
          !writer.id().isEmpty() && current(other.clusterId(), writer).equals(other);
      // A bare ID ended in a restore or recovery that a person has confirmed.
      if (isOwnPast && writer.ancestors().contains(other.clusterId())) {
        inherit(replaced, claims);
      } else if (own.id().equals(writer.supersededBy())
          && writer.superseded().contains(other.end())) {
        claims.add(replaced);
      } else if (isOwnPast && writer.ancestors().contains(other.clusterId() + "/reimported")) {
        // A standby follows its source by itself, also back to an older state.
        inherit(
            new Ancestor(other.id(), other.sequence(), other.revision(), 0, Basis.INHERITED, 0),
            claims);
      } else if (other.clusterId().equals(own.clusterId()) && isContinued.test(other)) {
        // Equal volumes do not tell which is the clone, so neither counts as a mere copy.
        inherit(
            new Ancestor(other.id(), other.sequence(), other.revision(), 0, Basis.COPIED, 0),
            claims);
      }
    }
    var strongest = new TreeMap<String, Ancestor>();
    claims.forEach(
        claim -> strongest.merge(claim.timeline(), claim, BinaryOperator.maxBy(Ancestor.STRENGTH)));
    strongest.remove(own.id());
    strongest.replaceAll((_, claim) ->
        claim.basis() == Basis.COPIED && named(claim).anyMatch(each -> !hasSiteOf(own, each))
            ? claim.noted(now.toEpochMilli())
            : claim);
    return List.copyOf(strongest.values());
  }

  /// A person's choice outranks earlier claims, even on backups that have been deleted since.
  private static Ancestor replacing(Timeline other, List<Ancestor> claims, Instant now) {
    List<Ancestor> earlier =
        claims.stream().filter(claim -> claim.timeline().equals(other.id())).toList();
    return new Ancestor(
        other.id(),
        earlier.stream().mapToLong(Ancestor::sequence).reduce(other.sequence(), Math::max),
        earlier.stream().mapToLong(Ancestor::revision).reduce(other.revision(), Math::max),
        0,
        Basis.REPLACED,
        now.toEpochMilli());
  }

  /// Adds a new claim, and those of its ancestor. A copy does not get the right to prune.
  private void inherit(Ancestor claim, List<Ancestor> claims) {
    if (claims.stream()
        .anyMatch(old ->
            old.timeline().equals(claim.timeline())
                && Ancestor.STRENGTH.compare(old, claim) >= 0)) {
      return;
    }
    claims.add(claim);
    for (Timeline parent : named(claim).toList()) {
      for (Ancestor older : parent.ancestors()) {
        boolean keepsBasis =
            older.basis() == Basis.COPIED
                ? named(older).noneMatch(each -> succeeds(parent, each))
                : claim.basis() == Basis.REPLACED;
        claims.add(
            new Ancestor(
                older.timeline(),
                older.sequence(),
                older.revision(),
                older.startRevision() == claim.revision() ? claim.startRevision() : 0,
                keepsBasis ? older.basis() : Basis.INHERITED,
                older.basis() == Basis.COPIED ? 0 : older.sinceMillis()));
      }
    }
  }

  /// Whether a run must save a backup even if the store has not changed: to list new ancestors, or
  /// to show that the timeline lives.
  public boolean needsBackup(Timeline own, List<Ancestor> ancestors) {
    return !ancestors.equals(own.ancestors()) || isSucceeded(own);
  }

  /// The timelines that may be the newest. A restore needs exactly one, or a person's choice.
  public List<Timeline> candidates() {
    List<Timeline> heads = saved().filter(each -> !isSucceeded(each)).toList();
    var candidates =
        new ArrayList<>(
            saved()
                .filter(each -> heads.stream().noneMatch(head -> succeeds(head, each)))
                .toList());
    for (Timeline copy : List.copyOf(candidates)) {
      if (candidates.stream().anyMatch(other -> !other.equals(copy) && addsNothing(copy, other))) {
        candidates.remove(copy);
      }
    }
    return candidates;
  }

  /// The other candidates that share a past or a schedule's name with a timeline.
  public List<Timeline> forks(Timeline own) {
    return candidates().stream().filter(other -> areRelated(own, other)).toList();
  }

  /// What a person must give up to end all forks: those, and what they succeed and `own` does not.
  public List<Timeline> rivals(Timeline own) {
    return saved().filter(other -> areRelated(own, other) && !succeeds(own, other)).toList();
  }

  /// The timelines that a person has given up for this one. It may prune no others.
  public List<Timeline> replacedBy(Timeline own) {
    return saved()
        .filter(other -> claims(own, other).anyMatch(claim -> claim.basis() == Basis.REPLACED))
        .toList();
  }

  /// The timelines that this one succeeds but may not prune.
  public List<Timeline> presumedGone(Timeline own) {
    List<Timeline> replaced = saved().flatMap(each -> replacedBy(each).stream()).toList();
    return saved().filter(other -> succeeds(own, other) && !replaced.contains(other)).toList();
  }

  /// The originals of a copy that have no backups, and that nobody gave up. It may be their drill.
  public List<String> missingOriginals(Timeline copy) {
    return copy.ancestors().stream()
        .filter(claim -> claim.basis() == Basis.COPIED && named(claim).findAny().isEmpty())
        .map(Ancestor::timeline)
        .limit(MAX_SHOWN)
        .toList();
  }

  /// The missing originals that were candidates beside the copy, when they still had backups.
  List<String> missingRivals(Timeline copy) {
    return copy.ancestors().stream()
        .filter(claim -> claim.basis() == Basis.COPIED && claim.sinceMillis() != 0)
        .filter(claim -> named(claim).findAny().isEmpty())
        .map(Ancestor::timeline)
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

  private boolean isSucceeded(Timeline earlier) {
    return saved().anyMatch(later -> succeeds(later, earlier));
  }

  private static boolean succeeds(Timeline later, Timeline earlier) {
    return claims(later, earlier)
        .anyMatch(claim -> claim.basis() != Basis.COPIED || hasSiteOf(later, earlier));
  }

  private static Stream<Ancestor> claims(Timeline later, Timeline earlier) {
    String id = earlier.id();
    return later.ancestors().stream()
        .filter(claim ->
            claim.timeline().equals(id)
                && claim.reaches(id, earlier.sequence(), earlier.revision()));
  }

  private static boolean hasSiteOf(Timeline later, Timeline earlier) {
    return !later.site().isEmpty() && later.site().equals(earlier.site());
  }

  /// Whether a copy has no writes of its own, and the other is its original or stands for that.
  private boolean addsNothing(Timeline copy, Timeline other) {
    return copy.ancestors().stream()
        .filter(source -> source.startRevision() == copy.revision())
        .anyMatch(source ->
            source.timeline().equals(other.id())
                ? other.revision() >= source.revision()
                : other.ancestors().stream()
                    .filter(claim ->
                        claim.reaches(source.timeline(), source.sequence(), source.revision()))
                    .anyMatch(claim ->
                        claim.basis() == Basis.REPLACED
                            || named(source).anyMatch(original -> hasSiteOf(other, original))));
  }

  private Stream<Timeline> named(Ancestor claim) {
    return saved().filter(each -> each.id().equals(claim.timeline()));
  }

  private static boolean areRelated(Timeline own, Timeline other) {
    return !other.id().equals(own.id())
        && !(Collections.disjoint(family(own), family(other))
            && Collections.disjoint(own.owners(), other.owners()));
  }

  /// The cluster IDs of a timeline and its ancestors.
  private static List<String> family(Timeline timeline) {
    return Stream.concat(
            Stream.of(timeline.id()), timeline.ancestors().stream().map(Ancestor::timeline))
        .map(id -> id.split("-", -1)[0])
        .toList();
  }
}
