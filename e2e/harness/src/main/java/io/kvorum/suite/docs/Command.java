package io.kvorum.suite.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// A `$ ` line of a `console` block, and the output that the page shows below it.
///
/// @param position `page:line`
/// @param text without the prompt. A backslash, an open quote or a here-document continues it.
public record Command(String position, String text, List<String> shown) {

  private static final String PROMPT = "$ ";
  private static final String ANY_LINES = "...";
  private static final String ANY_CHARACTERS = "…";
  private static final Pattern VARYING = Pattern.compile("\\d.|.\\d");
  private static final Pattern HERE_DOCUMENT = Pattern.compile("(?<!<)<<-? *['\"]?(\\w+)");
  private static final Pattern QUOTED_OR_COMMENT =
      Pattern.compile("'[^']*'|\"([^\"\\\\]++|(?s:\\\\.))*+\"|\\\\.|(?<=\\s)#.*");

  /// Splits the lines of a block, whose first has the number `firstLine` in the page.
  static List<Command> parse(String page, int firstLine, List<String> lines) {
    var commands = new ArrayList<Command>();
    int at = 0;
    while (at < lines.size()) {
      String position = page + ":" + (firstLine + at);
      assertThat(lines.get(at)).as("%s: output without a command", position).startsWith(PROMPT);
      var text = new StringBuilder(lines.get(at++).substring(PROMPT.length()));
      while (!isComplete(text.toString())) {
        assertThat(at).as("%s: the command does not end", position).isLessThan(lines.size());
        text.append('\n').append(lines.get(at++));
      }
      List<String> shown =
          lines.stream().skip(at).takeWhile(line -> !line.startsWith(PROMPT)).toList();
      at += shown.size();
      commands.add(new Command(position, text.toString(), withoutBlank(shown.stream())));
    }
    return commands;
  }

  private static boolean isComplete(String text) {
    Matcher document = HERE_DOCUMENT.matcher(text);
    if (document.find()) {
      return text.endsWith("\n" + document.group(1));
    }
    String bare = QUOTED_OR_COMMENT.matcher(text).replaceAll("");
    return !bare.endsWith("\\") && !bare.contains("'") && !bare.contains("\"");
  }

  /// Whether the page shows this output.
  /// - A command that shows nothing may print anything.
  /// - Blank lines and the width of spaces do not count.
  /// - A line `...` matches any lines, and `…` any part of a line.
  /// - A word that holds a digit matches any word. A single digit is a count, and must be equal.
  public boolean shows(String output) {
    return shows(output, true);
  }

  /// As [#shows], but numbers must be equal too.
  public boolean showsExactly(String output) {
    return shows(output, false);
  }

  private boolean shows(String output, boolean numbersVary) {
    if (shown.isEmpty()) {
      return true;
    }
    List<String> printed =
        withoutBlank(output.lines()).stream().map(line -> String.join(" ", words(line))).toList();
    // Each number of printed lines that the lines shown so far can stand for, in ascending order.
    int[] matched = {0};
    for (String line : shown) {
      Pattern pattern = pattern(line, numbersVary);
      matched =
          line.strip().equals(ANY_LINES) && matched.length > 0
              ? IntStream.rangeClosed(matched[0], printed.size()).toArray()
              : IntStream.of(matched)
                  .filter(at -> at < printed.size() && pattern.matcher(printed.get(at)).matches())
                  .map(at -> at + 1)
                  .toArray();
    }
    return IntStream.of(matched).anyMatch(count -> count == printed.size());
  }

  private static Pattern pattern(String line, boolean numbersVary) {
    return Pattern.compile(
        words(line).stream()
            .map(word -> numbersVary && VARYING.matcher(word).find() ? "\\S+" : quoted(word))
            .collect(Collectors.joining(" ")));
  }

  private static String quoted(String word) {
    return Stream.of(word.split(ANY_CHARACTERS, -1))
        .map(Pattern::quote)
        .collect(Collectors.joining(".*"));
  }

  private static List<String> words(String line) {
    return List.of(line.strip().split("\\s+", -1));
  }

  private static List<String> withoutBlank(Stream<String> lines) {
    return lines.filter(line -> !line.isBlank()).toList();
  }

  /// A report of what went wrong, with the command and both outputs.
  public String report(String problem, String output) {
    return "%s: %s\n$ %s\n-- the page shows\n%s\n-- the command printed\n%s\n"
        .formatted(position, problem, text, String.join("\n", shown), output.stripTrailing());
  }
}
