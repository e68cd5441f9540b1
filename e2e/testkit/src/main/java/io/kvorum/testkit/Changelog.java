package io.kvorum.testkit;

import java.io.IOException;
import java.nio.file.Files;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The one rule that excuses a break: above the heading of the last release, an item of the list
/// "Breaking changes" begins with the name of what broke. A mention anywhere else excuses nothing.
public final class Changelog {

  /// What a test that finds a break tells its author.
  public static final String ADVICE =
      "These break what worked in the last release. Undo each, or list it in CHANGELOG.md under"
          + " '### Breaking changes', as in \"- `NAME`: what has changed\".";

  private static final Pattern LIST = Pattern.compile("(?m)^### Breaking changes(?:\n(?!#).*)*+");
  private static final Pattern ITEM_START = Pattern.compile("(?m)^- (?:`[^`\n]+`(?:, )?)+:");
  private static final Pattern CODE_SPAN = Pattern.compile("`([^`\n]+)`");

  private final Set<String> names;

  Changelog(String text, String release) {
    int heading = text.indexOf("\n## " + release + "\n");
    if (heading < 0) {
      throw new IllegalArgumentException("CHANGELOG.md has no heading '## " + release + "'");
    }
    names =
        matches(LIST, text.substring(0, heading))
            .flatMap(list -> matches(ITEM_START, list.group()))
            .flatMap(start -> matches(CODE_SPAN, start.group()))
            .map(span -> span.group(1))
            .collect(Collectors.toSet());
  }

  private static Stream<MatchResult> matches(Pattern pattern, String text) {
    return pattern.matcher(text).results();
  }

  /// What this checkout's changelog says about the versions after a release.
  public static Changelog since(Releases.Release release) throws IOException {
    return new Changelog(
        Files.readString(ProjectRoot.find().resolve("CHANGELOG.md")), release.version());
  }

  /// Whether it lists a name as users write it, such as `--cors` or `spec.version`.
  public boolean names(String name) {
    return names.contains(name);
  }
}
