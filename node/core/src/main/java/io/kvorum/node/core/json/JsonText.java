package io.kvorum.node.core.json;

import java.util.Collection;
import java.util.HexFormat;
import java.util.stream.Collectors;

/// Strings in JSON as etcd's encoder writes them.
public final class JsonText {

  private JsonText() {}

  public static String list(Collection<String> texts) {
    return texts.stream().map(JsonText::quote).collect(Collectors.joining(",", "[", "]"));
  }

  /// Quotes a string, and also escapes the characters that are special in HTML or JavaScript.
  public static String quote(String string) {
    return quote(string, "<>&\u2028\u2029");
  }

  /// Quotes a string with only the escapes that JSON requires, as etcd's log does.
  public static String quotePlainly(String string) {
    return quote(string, "");
  }

  private static String quote(String string, String alsoEscaped) {
    var quoted = new StringBuilder(string.length() + 2).append('"');
    for (int i = 0; i < string.length(); i++) {
      char c = string.charAt(i);
      switch (c) {
        case '"', '\\' -> quoted.append('\\').append(c);
        case '\n' -> quoted.append("\\n");
        case '\r' -> quoted.append("\\r");
        case '\t' -> quoted.append("\\t");
        default -> {
          if (c < ' ' || alsoEscaped.indexOf(c) >= 0) {
            quoted.append("\\u").append(HexFormat.of().toHexDigits(c));
          } else {
            quoted.append(c);
          }
        }
      }
    }
    return quoted.append('"').toString();
  }
}
