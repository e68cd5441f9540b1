package io.kvorum.suite.docs;

import io.kvorum.testkit.ProjectRoot;
import io.kvorum.testkit.StockEtcd;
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
/// old: the reason
///   operation `a regular expression that is found in the step`
///   etcd `one that is found in etcd's answer`
///   kvorum `one that is found in Kvorum's answer`
///   only if an optional condition
/// ```
///
/// `old` rows apply to releases before 3.6, and `all` rows to every release.
public record KnownDifferences(List<Row> rows) {
  private static final Path FILE =
      ProjectRoot.find().resolve("e2e/suite/src/test/resources/compatibility/differences.txt");
  private static final Pattern ROW =
      Pattern.compile(
          "(old|all): (.*)\n  operation `(.*)`\n  etcd `(.*)`\n  kvorum `(.*)`(?:\n  only if (.*))?\n?");

  /// What must be true of a generated sequence for a row to apply.
  public enum Condition {
    NOT_ROOT("authentication is enabled and the caller is not root"),
    NOT_PERMITTED("the caller lacks a permission for the keys"),
    PERMISSION_LOST("the watch lost its permission, and its events agree until then"),
    COMPACTED_LATER("a compaction follows"),
    AT_COMPACT_REVISION("the revision is the compact revision"),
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

  /// The rows that apply to the installed etcd.
  public static KnownDifferences read() throws IOException {
    return read(StockEtcd.isOld());
  }

  public static KnownDifferences read(boolean old) throws IOException {
    var rows = new ArrayList<Row>();
    for (String text :
        Files.readString(FILE).replaceAll("(?m)^#.*\n", "").strip().split("\n\n", -1)) {
      Matcher row = ROW.matcher(text);
      if (!row.matches()) {
        throw new IllegalStateException(FILE + ": not a row: " + text);
      }
      if (old || row.group(1).equals("all")) {
        rows.add(
            new Row(
                Pattern.compile(row.group(3)),
                Pattern.compile(row.group(4)),
                Pattern.compile(row.group(5)),
                row.group(2),
                Optional.ofNullable(row.group(6)).map(Condition::of)));
      }
    }
    return new KnownDifferences(rows);
  }
}
