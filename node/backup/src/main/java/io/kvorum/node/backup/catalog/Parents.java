package io.kvorum.node.backup.catalog;

import io.kvorum.node.backup.catalog.Ancestor.Kind;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Decides which [Ancestor] records a run adds to its timeline. It is pure.
///
/// @param isContinued whether the store has all writes of a timeline of its own cluster ID, or of
///   an earlier import
public record Parents(
    Ancestry all, ArchiveWriter writer, Predicate<Timeline> isContinued, Instant now) {

  /// What a restore reports: `TIMELINE/SEQUENCE/REVISION/START-REVISION`.
  private static final Pattern RESTORED =
      Pattern.compile("([0-9a-f]+-\\d+)/(\\d{1,18})/(\\d{1,18})/(\\d{1,18})");

  /// Whether a timeline without backups names a parent that the store does not continue. Its first
  /// run has failed then, and the volumes were exchanged since.
  public boolean areOutdated(Timeline own) {
    return own.backups().isEmpty()
        && siblings(own)
            .filter(other ->
                own.ancestors().stream()
                    .anyMatch(each -> each.kind() == Kind.SAME_SITE && each.reaches(other)))
            .anyMatch(isContinued.negate());
  }

  /// The records that the timeline lacks.
  public List<Ancestor> missing(Timeline own) {
    var wanted = new ArrayList<Ancestor>();
    writer.ancestors().forEach(text -> ofRestore(own, text).ifPresent(wanted::add));
    if (own.backups().isEmpty()) {
      wanted.addAll(ofVolumes(own));
    }
    for (Timeline other : all.saved().filter(each -> !each.id().equals(own.id())).toList()) {
      boolean isOwnPast =
          own.sharesWriterWith(other) && all.current(other.clusterId(), writer).equals(other);
      // A bare ID ended in a restore or recovery that a person has confirmed. A standby follows its
      // source by itself, also back to an older state, so it must show that it lacks nothing.
      boolean isReplaced = isOwnPast && writer.ancestors().contains(other.clusterId());
      if (isReplaced
          || (isOwnPast
              && writer.ancestors().contains(other.clusterId() + "/reimported")
              && own.backups().isEmpty()
              && isContinued.test(other))) {
        wanted.add(Ancestor.of(Kind.SAME_SITE, other, now.toEpochMilli()));
      }
      if (isReplaced
          || (own.id().equals(writer.supersededBy())
              && writer.superseded().contains(other.end()))) {
        wanted.add(Ancestor.of(Kind.SUPERSEDED, other, now.toEpochMilli()));
      }
    }
    List<String> known = own.ancestors().stream().map(Ancestor::fact).toList();
    return wanted.stream().distinct().filter(each -> !known.contains(each.fact())).toList();
  }

  /// The parent of a restored cluster. Once it is recorded, the loss of its backups changes
  /// nothing.
  private Optional<Ancestor> ofRestore(Timeline own, String text) {
    Matcher parts = RESTORED.matcher(text);
    if (!parts.matches() || parts.group(1).equals(own.id())) {
      return Optional.empty();
    }
    String id = parts.group(1);
    Optional<Timeline> parent = all.saved().filter(each -> each.id().equals(id)).findFirst();
    boolean isRecorded =
        Stream.concat(Stream.of(own), all.timelines().stream().filter(own::sharesWriterWith))
            .flatMap(each -> each.ancestors().stream())
            .anyMatch(each -> each.timeline().equals(id));
    if (parent.isEmpty() && isRecorded) {
      return Optional.empty();
    }
    String here = own.locationOf(id);
    boolean wasHere = !here.isEmpty() && writer.ancestors().contains(here);
    return Optional.of(
        new Ancestor(
            parent
                .map(each -> own.sharesSiteWith(each) ? Kind.SAME_SITE : Kind.OTHER_SITE)
                .orElse(wasHere ? Kind.SAME_SITE : Kind.ABSENT),
            id,
            Long.parseLong(parts.group(2)),
            Long.parseLong(parts.group(3)),
            Long.parseLong(parts.group(4)),
            now.toEpochMilli()));
  }

  /// The parent of a cluster on existing volumes. At a site that has had this cluster ID, it is the
  /// timeline that the store continues, and old volumes have none. Elsewhere the volumes are a
  /// clone, of whatever age.
  private List<Ancestor> ofVolumes(Timeline own) {
    List<Timeline> atSite = siblings(own).filter(own::sharesSiteWith).toList();
    if (!atSite.isEmpty()) {
      return atSite.stream()
          .filter(isContinued)
          .map(other -> Ancestor.of(Kind.SAME_SITE, other, now.toEpochMilli()))
          .toList();
    }
    return siblings(own)
        .filter(other -> !own.site().isEmpty() && !other.site().isEmpty())
        .min(Comparator.comparingInt(Timeline::number))
        .map(first -> new Ancestor(Kind.OTHER_SITE, first.id(), 0, 0, 0, now.toEpochMilli()))
        .stream()
        .toList();
  }

  /// The other saved timelines of the same cluster ID.
  private Stream<Timeline> siblings(Timeline own) {
    return all.of(own.clusterId()).saved().filter(other -> other.number() != own.number());
  }
}
