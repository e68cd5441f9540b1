package io.kvorum.node.server.http.gateway;

import java.util.HexFormat;

/// Strings in JSON as etcd's encoder writes them.
final class JsonText {

  private JsonText() {}

  /// Quotes a string, and also escapes the characters that are special in HTML or JavaScript.
  static String quote(String string) {
    var quoted = new StringBuilder(string.length() + 2).append('"');
    for (int i = 0; i < string.length(); i++) {
      char c = string.charAt(i);
      switch (c) {
        case '"', '\\' -> quoted.append('\\').append(c);
        case '\n' -> quoted.append("\\n");
        case '\r' -> quoted.append("\\r");
        case '\t' -> quoted.append("\\t");
        default -> {
          if (c < ' ' || "<>&\u2028\u2029".indexOf(c) >= 0) {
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
