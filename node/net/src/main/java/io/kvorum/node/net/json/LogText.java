package io.kvorum.node.net.json;

import java.util.HexFormat;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Keeps a user's text from changing how a line of a log is shown.
public final class LogText {

  /// Control characters, format characters such as the right-to-left override, and line separators.
  public static final Pattern UNPRINTABLE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]");

  private LogText() {}

  /// Replaces unprintable characters by their escapes in JSON. A line of JSON keeps its meaning.
  public static String escaped(String text) {
    return UNPRINTABLE.matcher(text).replaceAll(LogText::escape);
  }

  private static String escape(MatchResult found) {
    var escapes = new StringBuilder();
    for (char each : found.group().toCharArray()) {
      escapes.append("\\u").append(HexFormat.of().toHexDigits(each));
    }
    return Matcher.quoteReplacement(escapes.toString());
  }
}
