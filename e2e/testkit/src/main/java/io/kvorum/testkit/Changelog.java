package io.kvorum.testkit;

import java.io.IOException;
import java.nio.file.Files;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// The one rule that excuses a break: the changelog, above the heading of the last release, has the
/// name of what broke in backticks, with nothing else between them. So an example of a command
/// excuses none of its flags.
public final class Changelog {

  /// What a test that finds a break tells its author.
  public static final String ADVICE =
      "These break what worked in the last release. Undo each, or give its upgrade step in"
          + " CHANGELOG.md, with its name alone in backticks.";

  private static final Pattern FENCED_BLOCK = Pattern.compile("(?ms)^ *```.*?^ *```");
  private static final Pattern CODE_SPAN = Pattern.compile("`([^`\n]+)`");

  private final Set<String> names;

  Changelog(String text, String release) {
    int heading = text.indexOf("\n## " + release + "\n");
    if (heading < 0) {
      throw new IllegalArgumentException("CHANGELOG.md has no heading '## " + release + "'");
    }
    String prose = FENCED_BLOCK.matcher(text.substring(0, heading)).replaceAll("");
    names =
        CODE_SPAN.matcher(prose).results().map(span -> span.group(1)).collect(Collectors.toSet());
  }

  /// What this checkout's changelog says about the versions after a release.
  public static Changelog since(Releases.Release release) throws IOException {
    return new Changelog(
        Files.readString(ProjectRoot.find().resolve("CHANGELOG.md")), release.version());
  }

  /// Whether it has a name as users write it, such as `--cors` or `spec.version`.
  public boolean names(String name) {
    return names.contains(name);
  }
}
