package io.kvorum.node.backup.catalog;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// A timeline's record of its parent, or of a timeline that a person gave up for it. It reaches up
/// to one backup of the other timeline. The name of an empty object holds it, and nothing prunes
/// it.
///
/// @param startRevision the revision at which the child was a mere copy, or 0
/// @param sinceMillis when it was recorded
public record Ancestor(
    Kind kind,
    String timeline,
    long sequence,
    long revision,
    long startRevision,
    long sinceMillis) {

  /// The directory of these records.
  public static final String DIRECTORY = "ancestors/";

  private static final Pattern OBJECT =
      Pattern.compile(
          DIRECTORY + "([a-z-]+)_([0-9a-f]+-\\d+)_(\\d{1,18})_(\\d{1,18})_(\\d{1,18})_(\\d{1,18})");

  /// What the other timeline is to this one.
  public enum Kind {
    /// The parent, of the same writer or site. Its cluster is gone, or has become this one.
    SAME_SITE("same-site"),
    /// The parent, whose cluster may live on.
    OTHER_SITE("other-site"),
    /// The parent, which had no backup in this destination, and was not known to be at this site.
    ABSENT("absent"),
    /// A person has given it up.
    SUPERSEDED("superseded");

    private final String text;

    Kind(String text) {
      this.text = text;
    }
  }

  /// A record that reaches up to the present end of a timeline.
  static Ancestor of(Kind kind, Timeline other, long nowMillis) {
    return new Ancestor(kind, other.id(), other.sequence(), other.revision(), 0, nowMillis);
  }

  /// Parses the name of an object.
  static Optional<Ancestor> parse(String object) {
    Matcher parts = OBJECT.matcher(object);
    return Stream.of(Kind.values())
        .filter(kind -> parts.matches() && kind.text.equals(parts.group(1)))
        .findFirst()
        .map(kind ->
            new Ancestor(
                kind,
                parts.group(2),
                Long.parseLong(parts.group(3)),
                Long.parseLong(parts.group(4)),
                Long.parseLong(parts.group(5)),
                Long.parseLong(parts.group(6))));
  }

  String object() {
    return fact() + "_" + Math.max(0, sinceMillis);
  }

  /// Equal for records that differ only in their time.
  String fact() {
    return DIRECTORY
        + kind.text
        + "_"
        + timeline
        + "_"
        + sequence
        + "_"
        + revision
        + "_"
        + startRevision;
  }

  boolean isParent() {
    return kind != Kind.SUPERSEDED;
  }

  /// Whether the other timeline's cluster is known to be gone, or does not matter.
  boolean isFinal() {
    return kind == Kind.SAME_SITE || kind == Kind.SUPERSEDED;
  }

  /// Whether the child began as a restore of the other timeline, in the place of its cluster.
  boolean isRestoreAtSameSite() {
    return kind == Kind.SAME_SITE && startRevision > 0;
  }

  /// Whether a timeline is the named one, and has no later write. An idle cluster goes on saving.
  boolean coversWritesOf(Timeline other) {
    return timeline.equals(other.id())
        && sequence >= Math.min(other.sequence(), other.contents().lastChange())
        && revision >= other.revision();
  }

  /// Whether a timeline is the named one, and has no later backup.
  boolean reaches(Timeline other) {
    return timeline.equals(other.id())
        && sequence >= other.sequence()
        && revision >= other.revision();
  }
}
