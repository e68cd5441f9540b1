package io.kvorum.suite.docs;

import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The table in docs/use/compatibility.md: where Kvorum differs from etcd 3.4, and why.
///
/// A row is `| operation | what 3.4 answers | what Kvorum answers | reason |`; the first three
/// cells are regular expressions in backticks, found in the step and in the two answers. A reason
/// may begin with a [Condition].
public record KnownDifferences(List<Row> rows) {

  private static final Path PAGE = ProjectRoot.find().resolve("docs/use/compatibility.md");
  private static final Pattern ROW =
      Pattern.compile("\\| `([^`]*)` \\| `([^`]*)` \\| `([^`]*)` \\| (.*) \\|");

  private static final Pattern ONLY_IF = Pattern.compile("\\*\\*Only if (.*?):\\*\\* ");

  /// What must be true of a generated sequence for a row to apply.
  public enum Condition {
    NOT_ROOT("authentication is enabled and the caller is not root"),
    NOT_PERMITTED("the caller lacks a permission for the keys"),
    PERMISSION_LOST("the watch lost its permission, and its events agree until then"),
    COMPACTED_LATER("a compaction follows"),
    NOSPACE("NOSPACE is raised"),
    NOSPACE_OF_TWO("NOSPACE is raised, and CORRUPT is or was"),
    CORRUPT_OF_TWO("CORRUPT is raised, and NOSPACE is or was");

    private final String text;

    Condition(String text) {
      this.text = text;
    }

    private static Condition of(String text) {
      return Stream.of(values())
          .filter(condition -> condition.text.equals(text))
          .findFirst()
          .orElseThrow(() -> new IllegalStateException(PAGE + ": unknown condition: " + text));
    }
  }

  /// One row: an operation, and what the two answer to it.
  public record Row(Pattern operation, Pattern etcd, Pattern kvorum, String reason) {
    public Optional<Condition> onlyIf() {
      return ONLY_IF.matcher(reason).results().findFirst().map(text -> Condition.of(text.group(1)));
    }

    public boolean explains(String what, String theirs, String ours) {
      return operation.matcher(what).find()
          && etcd.matcher(theirs).find()
          && kvorum.matcher(ours).find();
    }
  }

  /// The rows of the page.
  public static KnownDifferences read() throws IOException {
    List<Row> rows =
        Files.readAllLines(PAGE).stream()
            .map(ROW::matcher)
            .filter(row -> row.matches())
            .map(row ->
                new Row(
                    pattern(row.group(1)),
                    pattern(row.group(2)),
                    pattern(row.group(3)),
                    row.group(4)))
            .toList();
    if (rows.isEmpty()) {
      throw new IllegalStateException("no row of differences in " + PAGE);
    }
    return new KnownDifferences(rows);
  }

  /// A vertical line would end the cell, so the table writes it as an entity.
  private static Pattern pattern(String cell) {
    return Pattern.compile(cell.replace("&#124;", "|"));
  }
}
