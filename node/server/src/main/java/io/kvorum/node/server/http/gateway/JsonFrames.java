package io.kvorum.node.server.http.gateway;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Splits a byte stream into consecutive JSON values. It only finds their boundaries and does not
/// validate them.
final class JsonFrames {

  private static final int FIRST_BYTES = 512;

  private final int maxBytes;
  private byte[] chunk = {};
  private int at;

  private byte[] value = {};
  private int length;
  private int depth;
  private boolean inString;
  private boolean escaped;

  /// @param maxBytes the size limit of one value
  JsonFrames(int maxBytes) {
    this.maxBytes = maxBytes;
  }

  /// Adds a chunk. The previous one must be fully consumed.
  void add(byte[] bytes) {
    chunk = bytes;
    at = 0;
  }

  /// Returns the next complete value, or null if there is none yet.
  byte @Nullable [] poll() throws TooLongException {
    while (at < chunk.length) {
      byte character = chunk[at];
      if (length == 0 && isBlank(character)) {
        at++;
        continue;
      }
      if (endsScalar(character)) {
        return take();
      }
      at++;
      append(character);
      if (isComplete(character)) {
        return take();
      }
    }
    dropChunk();
    return null;
  }

  /// Frees the last chunk, with whatever is unread in it.
  void dropChunk() {
    add(new byte[0]);
  }

  /// Returns the length of the incomplete value.
  int length() {
    return length;
  }

  /// Returns the incomplete value at the end of the input; empty if there is none.
  byte[] rest() {
    return take();
  }

  /// A number or literal ends at whitespace or at the start of another value.
  private boolean endsScalar(byte next) {
    return length > 0
        && depth == 0
        && !inString
        && (isBlank(next) || next == '{' || next == '[' || next == '"');
  }

  private static boolean isBlank(byte character) {
    return character == ' ' || character == '\n' || character == '\r' || character == '\t';
  }

  private boolean isComplete(byte character) {
    if (inString) {
      boolean ends = character == '"' && !escaped;
      escaped = character == '\\' && !escaped;
      inString = !ends;
      return ends && depth == 0;
    }
    switch (character) {
      case '"' -> inString = true;
      case '{', '[' -> depth++;
      case '}', ']' -> {
        depth--;
        return depth <= 0;
      }
      default -> {}
    }
    return false;
  }

  private void append(byte character) throws TooLongException {
    if (length == value.length) {
      if (length == maxBytes) {
        throw new TooLongException();
      }
      value = Arrays.copyOf(value, Math.clamp(2L * length, FIRST_BYTES, maxBytes));
    }
    value[length++] = character;
  }

  private byte[] take() {
    byte[] taken = length == value.length ? value : Arrays.copyOf(value, length);
    value = new byte[0];
    length = 0;
    depth = 0;
    inString = false;
    escaped = false;
    return taken;
  }

  /// A value exceeds the size limit.
  static final class TooLongException extends Exception {
    private static final long serialVersionUID = 1L;

    TooLongException() {
      super("a value is too long", null, false, false);
    }
  }
}
