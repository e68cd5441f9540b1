package io.kvorum.node.cli.terminal;

import com.google.protobuf.ByteString;
import io.kvorum.node.client.compat.GoText;

/// Escapes what a terminal would obey instead of showing, because other users write keys and names.
final class TerminalText {

  private TerminalText() {}

  /// Escapes control characters and bytes that are not UTF-8. Newlines and tabs stay.
  static String escape(ByteString bytes) {
    var shown = new StringBuilder(bytes.size());
    int at = 0;
    while (at < bytes.size()) {
      int length = GoText.utf8Length(bytes, at);
      if (length == 0) {
        shown.append("\\x%02x".formatted(bytes.byteAt(at++)));
        continue;
      }
      int point = bytes.substring(at, at + length).toStringUtf8().codePointAt(0);
      if (!isCommand(point)) {
        shown.appendCodePoint(point);
      } else {
        // JSON stays valid: it has escaped the characters below the blank, and knows this form.
        shown.append((point < ' ' ? "\\x%02x" : "\\u%04x").formatted(point));
      }
      at += length;
    }
    return shown.toString();
  }

  /// The two ranges change the direction of the text that follows.
  private static boolean isCommand(int point) {
    return (Character.isISOControl(point) && point != '\n' && point != '\t')
        || (point >= 0x202a && point <= 0x202e)
        || (point >= 0x2066 && point <= 0x2069);
  }
}
