package io.kvorum.node.cli.flags;

import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.compat.GoText;
import java.util.ArrayList;
import java.util.List;

/// Splits a line into words as a shell does: spaces separate, quotes group, and double quotes allow
/// escapes. Text is raw, one character per byte.
public final class ShellWords {

  private ShellWords() {}

  /// Quotes Unicode text for a line that users paste into a shell. Usual text gets etcdctl's double
  /// quotes, and text in which a shell would expand something gets single ones.
  public static String quote(String text) {
    String usual = GoText.quote(text);
    return usual.chars().anyMatch(c -> "$`!\\".indexOf(c) >= 0)
        ? "'" + text.replace("'", "'\\''") + "'"
        : usual;
  }

  public static List<String> split(String line) throws ClientFailure {
    var words = new ArrayList<String>();
    int at = 0;
    while (at < line.length()) {
      char c = line.charAt(at);
      if (Character.isWhitespace(c)) {
        at++;
      } else if (c == '\'') {
        int end = line.indexOf('\'', at + 1);
        if (end < 0) {
          throw ClientFailure.invalidInput(
              "no closing ' in: " + FlagValues.bytes(line).toStringUtf8());
        }
        words.add(line.substring(at + 1, end));
        at = end + 1;
      } else if (c == '"') {
        QuotedString quoted = QuotedString.read(line, at);
        if (quoted == null) {
          throw ClientFailure.invalidInput(
              "malformed quoted string in: " + FlagValues.bytes(line).toStringUtf8());
        }
        words.add(quoted.text());
        at = quoted.end();
      } else {
        int end = at;
        while (end < line.length() && !Character.isWhitespace(line.charAt(end))) {
          end++;
        }
        words.add(line.substring(at, end));
        at = end;
      }
    }
    return words;
  }
}
