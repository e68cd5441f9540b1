package io.kvorum.suite.docs;

import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Where Kvorum differs from etcd, and why. A row of `compatibility/differences.txt` is:
///
/// ```
/// the reason
///   operation `a regular expression that is found in the step`
///   etcd `one that is found in etcd's answer`
///   kvorum `one that is found in Kvorum's answer`
///   only if an optional condition
/// ```
public record KnownDifferences(List<Row> rows) {
  private static final Path FILE =
      ProjectRoot.find().resolve("e2e/store/src/test/resources/compatibility/differences.txt");
  private static final Pattern ROW =
      Pattern.compile(
          "(.*)\n  operation `(.*)`\n  etcd `(.*)`\n  kvorum `(.*)`(?:\n  only if (.*))?\n?");

  /// What must be true of a generated sequence for a row to apply.
  public enum Condition {
    NOT_ROOT("authentication is enabled and the caller is not root"),
    PERMISSION_LOST("the watch lost its permission, and its events agree until then"),
    COMPACTED_LATER("a compaction follows"),
    AT_COMPACT_REVISION("the revision is the compact revision");

    private final String text;

    Condition(String text) {
      this.text = text;
    }

    private static Condition of(String text) {
      return Stream.of(values())
          .filter(condition -> condition.text.equals(text))
          .findFirst()
          .orElseThrow(() -> new IllegalStateException(FILE + ": unknown condition: " + text));
    }
  }

  /// One row: an operation, and what the two answer to it.
  public record Row(
      Pattern operation, Pattern etcd, Pattern kvorum, String reason, Optional<Condition> onlyIf) {
    public boolean explains(String what, String theirs, String ours) {
      return operation.matcher(what).find()
          && etcd.matcher(theirs).find()
          && kvorum.matcher(ours).find();
    }
  }

  public static KnownDifferences read() throws IOException {
    var rows = new ArrayList<Row>();
    for (String text :
        Files.readString(FILE).replaceAll("(?m)^#.*\n", "").strip().split("\n\n", -1)) {
      Matcher row = ROW.matcher(text);
      if (!row.matches()) {
        throw new IllegalStateException(FILE + ": not a row: " + text);
      }
      rows.add(
          new Row(
              Pattern.compile(row.group(2)),
              Pattern.compile(row.group(3)),
              Pattern.compile(row.group(4)),
              row.group(1),
              Optional.ofNullable(row.group(5)).map(Condition::of)));
    }
    return new KnownDifferences(rows);
  }
}
