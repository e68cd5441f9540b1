package io.kvorum.node.server.v2;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The form fields of a request. Values in the body come before those in the query.
final class Form {

  /// A request has a use for a dozen. Hundreds of thousands would hold up the event loop.
  static final int MAX_FIELDS = 10_000;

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
    parse(new String(body, StandardCharsets.UTF_8));
    parse(query);
  }

  private void parse(String text) throws MalformedFormException {
    String[] pairs = text.split("&", MAX_FIELDS + 1);
    if (pairs.length > MAX_FIELDS) {
      throw new MalformedFormException("more than " + MAX_FIELDS + " fields");
    }
    for (String pair : pairs) {
      if (pair.indexOf(';') >= 0) {
        throw new MalformedFormException("invalid semicolon separator in query");
      }
      if (!pair.isEmpty()) {
        int equals = pair.indexOf('=');
        String name = equals < 0 ? pair : pair.substring(0, equals);
        fields.putIfAbsent(
            unescaped(name), equals < 0 ? "" : unescaped(pair.substring(equals + 1)));
      }
    }
  }

  private static String unescaped(String text) throws MalformedFormException {
    var bytes = new ByteArrayOutputStream(text.length());
    byte[] raw = text.getBytes(StandardCharsets.UTF_8);
    for (int i = 0; i < raw.length; i++) {
      if (raw[i] == '+') {
        bytes.write(' ');
      } else if (raw[i] == '%') {
        int high = i + 2 < raw.length ? Character.digit(raw[i + 1], 16) : -1;
        int low = i + 2 < raw.length ? Character.digit(raw[i + 2], 16) : -1;
        if (high < 0 || low < 0) {
          int end = Math.min(raw.length, i + 3);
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
