package io.kvorum.checks;

import static io.kvorum.checks.MavenModule.read;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.ProjectRoot;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// The rules of the house that a formatter or compiler does not hold, over every source file.
@Order(1)
@Tag("source")
final class StyleTest {

  private static final Pattern SLEEP =
      Pattern.compile(
          "\\b(sleep\\(|sleepUninterruptibly|parkNanos|parkUntil|delayedExecutor|completeOnTimeout)"
              + "|::sleep\\b|\\b(wait|timedWait)\\(\\w");

  /// What must not stand in a line of code, and what to do instead.
  ///
  /// @param where a regular expression that is found in the paths to which it applies
  private record Ban(String what, Pattern pattern, String instead, String where) {
    Ban(String what, String regex, String instead) {
      this(what, Pattern.compile(regex), instead, "");
    }

    boolean isBrokenBy(Line line) {
      return pattern.matcher(line.text()).find()
          && Pattern.compile(where).matcher(line.file().toString()).find();
    }
  }

  private record Line(Path file, int number, String text) {
    String at(String message) {
      return ProjectRoot.find().relativize(file) + ":" + number + ": " + message;
    }
  }

  private static final List<Ban> BANS =
      List.of(
          new Ban("the assert keyword", "^\\s*assert\\s", "Invariant.check, which is always on"),
          // Production code may pace itself; a test that sleeps guesses when something is done.
          new Ban(
              "a sleep",
              SLEEP,
              "wait for the event, or use Pacing for a load or a fault",
              "/src/test/|/e2e/harness/"),
          new Ban(
              "a pause in a unit test",
              Pattern.compile("\\bPacing\\b"),
              "advance a clock that the test gives to the code",
              "Test.java"),
          new Ban("a skipped test", "@Disabled|\\bassume(True|False|That)\\(", "fix or delete it"),
          new Ban("work left over", "\\b(TODO|FIXME|XXX)\\b", "do it now or file an issue"),
          new Ban(
              "a name that says nothing",
              "\\b(class|record|interface|enum) (\\w*(Util|Utils|Helper|Impl)|\\w+Manager)\\b",
              "name what it is"),
          new Ban("a mocking library", "org\\.mockito", "a fake with behaviour"),
          new Ban("a printed stack trace", "\\.printStackTrace\\(\\)", "log it with its subject"));

  @Test
  void sources_containNothingBanned() {
    var found = new ArrayList<String>();
    for (Path file : sources()) {
      if (file.endsWith("StyleTest.java")) {
        continue;
      }
      for (Line line : lines(file)) {
        for (Ban ban : BANS) {
          if (ban.isBrokenBy(line)) {
            found.add(line.at(ban.what() + "; instead: " + ban.instead()));
          }
        }
      }
    }
    assertThat(found).isEmpty();
  }

  @Test
  void everyPackage_isNullMarkedAndSaysWhatItIs() {
    var directories = new TreeSet<Path>();
    for (Path file : sources()) {
      if (file.toString().contains("/src/main/java/")) {
        directories.add(file.getParent());
      }
    }
    var found = new ArrayList<String>();
    for (Path directory : directories) {
      Path info = directory.resolve("package-info.java");
      if (!Files.exists(info)) {
        found.add(directory + ": no package-info.java");
      } else if (!read(info).contains("@NullMarked") || !read(info).startsWith("///")) {
        found.add(info + ": needs a sentence in /// and @NullMarked");
      }
    }
    assertThat(found).isEmpty();
  }

  /// Without a tag, no command would run the class. The launcher finds smoke tests by name too.
  @Test
  void everyIntegrationTest_hasATag() {
    var tag = Pattern.compile("\n@Tag\\(\"(store|tools|kubernetes|packaging)\"\\)");
    assertThat(sources())
        .filteredOn(file -> file.toString().endsWith("IT.java"))
        .isNotEmpty()
        .allMatch(file ->
            file.toString().endsWith("SmokeIT.java")
                ? read(file).contains("\n@Tag(\"smoke\")")
                : tag.matcher(read(file)).find());
  }

  private static List<Path> sources() {
    return MavenModule.all().stream().flatMap(module -> module.sources().stream()).toList();
  }

  private static List<Line> lines(Path file) {
    String[] texts = read(file).split("\n", -1);
    var lines = new ArrayList<Line>();
    for (int i = 0; i < texts.length; i++) {
      lines.add(new Line(file, i + 1, texts[i]));
    }
    return lines;
  }
}
