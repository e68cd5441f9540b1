package io.kvorum.node.server.gateway;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;

/// A strict (RFC 8259) pull parser for one JSON value. Skipped values are not kept in memory.
final class JsonReader {

  /// Far more than nested transactions need; each level costs a frame of the stack.
  private static final int MAX_DEPTH = 100;

  private final byte[] bytes;
  private int at;
  private int depth;

  /// Whether the value to be read next is the first of its array or object.
  private boolean first;

  JsonReader(byte[] bytes) {
    this.bytes = bytes;
  }

  /// The type of a value, according to its first byte.
  enum Kind {
    OBJECT,
    ARRAY,
    STRING,
    NUMBER,
    BOOLEAN,
    NULL
  }

  Kind peek() throws MalformedBodyException {
    byte next = next();
    return switch (next) {
      case '{' -> Kind.OBJECT;
      case '[' -> Kind.ARRAY;
      case '"' -> Kind.STRING;
      case 't', 'f' -> Kind.BOOLEAN;
      case 'n' -> Kind.NULL;
      default -> {
        if (next == '-' || isDigit(next)) {
          yield Kind.NUMBER;
        }
        throw malformed("expected a value");
      }
    };
  }

  void openObject() throws MalformedBodyException {
    open('{');
  }

  void openArray() throws MalformedBodyException {
    open('[');
  }

  private void open(char bracket) throws MalformedBodyException {
    expect(bracket);
    if (++depth > MAX_DEPTH) {
      throw malformed("nested too deeply");
    }
    first = true;
  }

  /// Whether the open object has another member; closes it if not.
  boolean hasMember() throws MalformedBodyException {
    return hasNext('}');
  }

  /// Whether the open array has another element; closes it if not.
  boolean hasElement() throws MalformedBodyException {
    return hasNext(']');
  }

  private boolean hasNext(char close) throws MalformedBodyException {
    if (next() == close) {
      at++;
      depth--;
      first = false;
      return false;
    }
    if (!first) {
      expect(',');
    }
    first = false;
    return true;
  }

  /// The name of a member; its value follows.
  String name() throws MalformedBodyException {
    String name = string();
    expect(':');
    return name;
  }

  boolean bool() throws MalformedBodyException {
    boolean value = next() == 't';
    word(value ? "true" : "false");
    return value;
  }

  void nothing() throws MalformedBodyException {
    next();
    word("null");
  }

  private void word(String word) throws MalformedBodyException {
    for (int i = 0; i < word.length(); i++) {
      if (at >= bytes.length || bytes[at] != word.charAt(i)) {
        throw malformed("expected " + word);
      }
      at++;
    }
  }

  /// Reads a number as text.
  String number() throws MalformedBodyException {
    next();
    int start = at;
    if (bytes[at] == '-') {
      at++;
    }
    if (at < bytes.length && bytes[at] == '0') {
      at++;
    } else {
      digits();
    }
    if (at < bytes.length && bytes[at] == '.') {
      at++;
      digits();
    }
    if (at < bytes.length && (bytes[at] == 'e' || bytes[at] == 'E')) {
      at++;
      if (at < bytes.length && (bytes[at] == '+' || bytes[at] == '-')) {
        at++;
      }
      digits();
    }
    return new String(bytes, start, at - start, StandardCharsets.US_ASCII);
  }

  private void digits() throws MalformedBodyException {
    int start = at;
    while (at < bytes.length && isDigit(bytes[at])) {
      at++;
    }
    if (at == start) {
      throw malformed("expected a digit");
    }
  }

  private static boolean isDigit(byte character) {
    return character >= '0' && character <= '9';
  }

  String string() throws MalformedBodyException {
    expect('"');
    int start = at;
    StringBuilder unescaped = null;
    while (true) {
      if (at >= bytes.length) {
        throw malformed("unexpected end in a string");
      }
      byte character = bytes[at];
      if (character == '"') {
        break;
      }
      if (character >= 0 && character < ' ') {
        throw malformed("control character in a string");
      }
      if (character == '\\') {
        unescaped = unescaped == null ? new StringBuilder() : unescaped;
        unescaped.append(text(start, at));
        at++;
        escape(unescaped);
        start = at;
      } else {
        at++;
      }
    }
    String rest = text(start, at);
    at++;
    return unescaped == null ? rest : whole(unescaped.append(rest));
  }

  private String text(int from, int to) throws MalformedBodyException {
    try {
      return StandardCharsets.UTF_8
          .newDecoder()
          .decode(ByteBuffer.wrap(bytes, from, to - from))
          .toString();
    } catch (CharacterCodingException notUtf8) {
      throw malformed("invalid UTF-8 in a string");
    }
  }

  private void escape(StringBuilder into) throws MalformedBodyException {
    int letter = at < bytes.length ? bytes[at++] : -1;
    switch (letter) {
      case '"', '\\', '/' -> into.append((char) letter);
      case 'b' -> into.append('\b');
      case 'f' -> into.append('\f');
      case 'n' -> into.append('\n');
      case 'r' -> into.append('\r');
      case 't' -> into.append('\t');
      case 'u' -> into.append(fourHexDigits());
      default -> throw malformed("invalid escape in a string");
    }
  }

  private char fourHexDigits() throws MalformedBodyException {
    int value = 0;
    for (int i = 0; i < 4; i++) {
      int digit = at < bytes.length ? Character.digit(bytes[at], 16) : -1;
      if (digit < 0) {
        throw malformed("invalid escape in a string");
      }
      at++;
      value = value << 4 | digit;
    }
    return (char) value;
  }

  /// Rejects unpaired surrogates.
  private String whole(StringBuilder text) throws MalformedBodyException {
    for (int i = 0; i < text.length(); i++) {
      char unit = text.charAt(i);
      if (Character.isHighSurrogate(unit)
          && i + 1 < text.length()
          && Character.isLowSurrogate(text.charAt(i + 1))) {
        i++;
      } else if (Character.isSurrogate(unit)) {
        throw malformed("half a surrogate pair in a string");
      }
    }
    return text.toString();
  }

  /// Skips a value of any type.
  void skip() throws MalformedBodyException {
    switch (peek()) {
      case OBJECT -> {
        openObject();
        while (hasMember()) {
          name();
          skip();
        }
      }
      case ARRAY -> {
        openArray();
        while (hasElement()) {
          skip();
        }
      }
      case STRING -> string();
      case NUMBER -> number();
      case BOOLEAN -> bool();
      case NULL -> nothing();
    }
  }

  private void expect(char wanted) throws MalformedBodyException {
    if (next() != wanted) {
      throw malformed("expected " + wanted);
    }
    at++;
  }

  /// Skips whitespace and peeks at the next byte.
  private byte next() throws MalformedBodyException {
    while (at < bytes.length && isBlank(bytes[at])) {
      at++;
    }
    if (at == bytes.length) {
      throw malformed("unexpected end");
    }
    return bytes[at];
  }

  static boolean isBlank(byte character) {
    return character == ' ' || character == '\n' || character == '\r' || character == '\t';
  }

  MalformedBodyException malformed(String what) {
    return new MalformedBodyException("invalid JSON at byte " + at + ": " + what);
  }
}
