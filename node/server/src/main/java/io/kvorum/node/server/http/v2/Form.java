package io.kvorum.node.server.http.v2;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The form fields of a request. Values in the body come before those in the query.
final class Form {

  /// A request has a use for a dozen. Hundreds of thousands would hold up the event loop.
  static final int MAX_FIELDS = 10_000;

  private static final String ESCAPED = "\"\\<>&\u2028\u2029\ufffd";

  /// The first value of each field.
  private final Map<String, String> fields = new HashMap<>();

  /// A body or query that is not a valid form.
  static final class MalformedFormException extends Exception {
    private static final long serialVersionUID = 1;

    MalformedFormException(String message) {
      super(message);
    }
  }

  /// @param body in `application/x-www-form-urlencoded`; may be empty
  /// @param query not decoded yet
  Form(byte[] body, String query) throws MalformedFormException {
    parse(body);
    parse(query.getBytes(StandardCharsets.UTF_8));
  }

  /// The most bytes that the values can take as JSON. An entry of the log needs no more.
  long escapedBytes() {
    return fields.values().stream()
        .flatMapToInt(String::chars)
        .mapToLong(c -> c < ' ' || ESCAPED.indexOf(c) >= 0 ? 6 : c < 0x80 ? 1 : 3)
        .sum();
  }

  private void parse(byte[] raw) throws MalformedFormException {
    for (int from = 0, count = 1; from <= raw.length; count++) {
      if (count > MAX_FIELDS) {
        throw new MalformedFormException("more than " + MAX_FIELDS + " fields");
      }
      int end = find(raw, '&', from, raw.length);
      if (find(raw, ';', from, end) < end) {
        throw new MalformedFormException("invalid semicolon separator in query");
      }
      if (from < end) {
        int equals = find(raw, '=', from, end);
        fields.putIfAbsent(
            unescaped(raw, from, equals), equals == end ? "" : unescaped(raw, equals + 1, end));
      }
      from = end + 1;
    }
  }

  /// Returns `to` if there is none.
  private static int find(byte[] raw, char wanted, int from, int to) {
    int at = from;
    while (at < to && raw[at] != wanted) {
      at++;
    }
    return at;
  }

  private static String unescaped(byte[] raw, int from, int to) throws MalformedFormException {
    var bytes = new ByteArrayOutputStream(to - from);
    for (int i = from; i < to; i++) {
      if (raw[i] == '+') {
        bytes.write(' ');
      } else if (raw[i] == '%') {
        int high = i + 2 < to ? Character.digit(raw[i + 1], 16) : -1;
        int low = i + 2 < to ? Character.digit(raw[i + 2], 16) : -1;
        if (high < 0 || low < 0) {
          int end = Math.min(to, i + 3);
          throw new MalformedFormException(
              "invalid URL escape \"" + new String(raw, i, end - i, StandardCharsets.UTF_8) + "\"");
        }
        bytes.write(high * 16 + low);
        i += 2;
      } else {
        bytes.write(raw[i]);
      }
    }
    return bytes.toString(StandardCharsets.UTF_8);
  }

  boolean has(String name) {
    return fields.containsKey(name);
  }

  /// The first value, or null.
  @Nullable String first(String name) {
    return fields.get(name);
  }

  /// The first value, or empty.
  String text(String name) {
    return fields.getOrDefault(name, "");
  }
}
