package io.kvorum.operator.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/// The manual explains every verdict, phase, role, condition and reason that the operator writes
/// into a StoreCluster's status, and no other.
final class ConditionsPageTest {

  private static final Path CODE = Path.of("src/main/java/io/kvorum/operator");
  private static final List<String> SOURCES =
      List.of(
          "status/StatusBuilder.java",
          "status/Conditions.java",
          "status/ClusterHealth.java",
          "status/MemberProblems.java",
          "status/StallDetector.java",
          "status/ErrorStatus.java",
          "plan/Stall.java",
          "plan/RestoreRules.java",
          "plan/ClusterRecord.java");

  /// In those files such words are the only strings in CamelCase.
  private static final Pattern IN_CODE = Pattern.compile("\"([A-Z][a-z][A-Za-z]+)\"");

  private static final Pattern ON_PAGE = Pattern.compile("`([A-Z][a-z][A-Za-z]+)`");

  @Test
  void everyWordOfTheStatus_hasItsRowOrHeading() throws IOException {
    var written = new TreeSet<String>();
    for (String source : SOURCES) {
      written.addAll(words(IN_CODE, Files.readString(CODE.resolve(source))));
    }
    written.removeAll(Set.of("True", "False"));

    var explained = new TreeSet<String>();
    for (String line : Files.readAllLines(ProjectRoot.find().resolve("docs/run/conditions.md"))) {
      if (line.startsWith("#")) {
        explained.addAll(words(ON_PAGE, line));
      } else if (line.startsWith("| ")) {
        explained.addAll(words(ON_PAGE, line.substring(0, line.indexOf('|', 1))));
      }
    }

    assertThat(explained)
        .as("the headings and first columns of docs/run/conditions.md")
        .containsExactlyInAnyOrderElementsOf(written);
  }

  private static List<String> words(Pattern pattern, String text) {
    return pattern.matcher(text).results().map(found -> found.group(1)).toList();
  }
}
