package io.kvorum.suite.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// A hunk of a `diff` block: the line `@@ FILE @@`, and the lines up to the next such line.
///
/// @param position `page:line`
/// @param before whole lines of the file: the context, and the lines with `-`
/// @param after the context, and the lines with `+`
public record Edit(String position, String file, List<String> before, List<String> after) {

  private static final Pattern HEAD = Pattern.compile("@@ (\\S+) @@");

  /// Splits the lines of a block, whose first has the number `firstLine` in the page.
  static List<Edit> parse(String page, int firstLine, List<String> lines) {
    var edits = new ArrayList<Edit>();
    int at = 0;
    while (at < lines.size()) {
      String position = page + ":" + (firstLine + at);
      Matcher head = HEAD.matcher(lines.get(at++));
      assertThat(head.matches()).as("%s: a diff must begin with @@ FILE @@", position).isTrue();
      List<String> hunk =
          lines.stream().skip(at).takeWhile(HEAD.asMatchPredicate().negate()).toList();
      at += hunk.size();
      edits.add(new Edit(position, head.group(1), without("+", hunk), without("-", hunk)));
    }
    return edits;
  }

  private static List<String> without(String sign, List<String> hunk) {
    return hunk.stream()
        .filter(line -> !line.startsWith(sign))
        .map(line -> line.substring(1))
        .toList();
  }

  /// Returns the edited text. The reader must find exactly one place for the edit.
  public String applyTo(String text) {
    var lines = new ArrayList<>(text.lines().toList());
    int at = Collections.indexOfSubList(lines, before);
    assertThat(at >= 0 && at == Collections.lastIndexOfSubList(lines, before))
        .as("%s: these lines must be in %s once: %s\n%s", position, file, before, text)
        .isTrue();
    lines.subList(at, at + before.size()).clear();
    lines.addAll(at, after);
    return String.join("\n", lines) + "\n";
  }
}
