package io.kvorum.operator.cluster.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.crds.Action;
import io.kvorum.crds.ApiName;
import io.kvorum.crds.ChangeType;
import io.kvorum.crds.ConditionType;
import io.kvorum.crds.Health;
import io.kvorum.crds.MemberPhase;
import io.kvorum.crds.MemberStatus;
import io.kvorum.crds.Reason;
import io.kvorum.crds.RunPhase;
import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// The manual explains every word that the operator writes into a status or an Event, and no other.
final class ConditionsPageTest {
  private static final Path DOCS = ProjectRoot.find().resolve("docs/run");
  private static final Pattern WORD = Pattern.compile("`([A-Z][A-Za-z]*[a-z][A-Za-z]*)`");
  private static final List<String> WRITTEN =
      texts(
          Reason.values(),
          Health.values(),
          ConditionType.values(),
          ChangeType.values(),
          Stream.of(Action.values()).filter(Action::hasEvent).toArray(Action[]::new));

  @Test
  void everyWord_isExplained() throws IOException {
    var missing = new TreeSet<>(WRITTEN);
    try (Stream<Path> files = Files.walk(DOCS)) {
      for (Path page : files.filter(file -> file.toString().endsWith(".md")).toList()) {
        words(Files.readString(page)).forEach(missing::remove);
      }
    }
    assertThat(missing).as("words that are not in backticks under docs/run").isEmpty();
  }

  @Test
  void headingsAndFirstColumns_nameOnlyWordsOfTheApi() throws IOException {
    var unknown = new TreeSet<String>();
    for (String line : Files.readAllLines(DOCS.resolve("conditions.md"))) {
      if (line.startsWith("#") || line.startsWith("| ")) {
        words(line.startsWith("#") ? line : line.substring(0, line.indexOf('|', 1)))
            .forEach(unknown::add);
      }
    }
    WRITTEN.forEach(unknown::remove);
    texts(MemberStatus.Role.values(), MemberPhase.values(), RunPhase.values())
        .forEach(unknown::remove);
    assertThat(unknown).as("words of docs/run/conditions.md that the API lacks").isEmpty();
  }

  @Test
  void everyStep_isOnThePageOfDeletions() throws IOException {
    assertThat(words(Files.readString(DOCS.resolve("deletions.md"))))
        .containsAll(texts(Action.values()));
  }

  private static List<String> texts(ApiName[]... constants) {
    return Stream.of(constants).flatMap(Stream::of).map(ApiName::text).toList();
  }

  private static Stream<String> words(String text) {
    return WORD.matcher(text).results().map(found -> found.group(1));
  }
}
