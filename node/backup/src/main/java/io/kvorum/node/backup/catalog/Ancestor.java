package io.kvorum.node.backup.catalog;

import java.util.Comparator;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// A timeline's claim to succeed another one. It reaches up to one backup, so any later backup of
/// the other timeline voids it.
///
/// @param startRevision the revision at which the successor was a mere copy, or 0
/// @param sinceMillis when a person's decision was noted. For a copy, when it found its original's
///   backups from another site beside its own. Otherwise 0.
public record Ancestor(
    String timeline,
    long sequence,
    long revision,
    long startRevision,
    Basis basis,
    long sinceMillis) {

  /// What a claim rests on, weakest first.
  public enum Basis {
    /// The successor started with the ancestor's data.
    COPIED,
    /// The successor is a copy of a timeline that had succeeded the ancestor, or its reimport.
    INHERITED,
    /// A person has given the ancestor up for the successor.
    REPLACED
  }

  static final Comparator<Ancestor> STRENGTH =
      Comparator.comparingLong(Ancestor::sequence)
          .thenComparingLong(Ancestor::revision)
          .thenComparing(Ancestor::basis);

  private static final Pattern COPY =
      Pattern.compile("([^/]+)/(\\d{1,18})/(\\d{1,18})/(\\d{1,18})");

  /// Parses what a restore reports: `TIMELINE/SEQUENCE/REVISION/START-REVISION`.
  static Optional<Ancestor> parse(String text) {
    return Optional.of(COPY.matcher(text))
        .filter(Matcher::matches)
        .map(parts ->
            new Ancestor(
                parts.group(1),
                Long.parseLong(parts.group(2)),
                Long.parseLong(parts.group(3)),
                Long.parseLong(parts.group(4)),
                Basis.COPIED,
                0));
  }

  /// The claim, noted now unless it was before.
  Ancestor noted(long nowMillis) {
    return sinceMillis != 0
        ? this
        : new Ancestor(timeline, sequence, revision, startRevision, basis, nowMillis);
  }

  /// The claim of a successor that is no mere copy, whatever its revision.
  Ancestor diverged() {
    return new Ancestor(timeline, sequence, revision, 0, basis, sinceMillis);
  }

  boolean reaches(String id, long otherSequence, long otherRevision) {
    return timeline.equals(id) && sequence >= otherSequence && revision >= otherRevision;
  }
}
