package io.kvorum.plugin;

import com.google.protobuf.ByteString;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/// A key as the audit log has it: escaped as in a URL, and cut if it is long.
///
/// @param bytes the key, or its beginning if it is cut
record LoggedKey(String text, ByteString bytes, boolean isCut) {
  private static final String CUT = "%...";

  /// @throws IllegalArgumentException if a `%` is not followed by two hexadecimal digits
  static LoggedKey parse(String text) {
    boolean isCut = text.endsWith(CUT);
    String[] parts = text.substring(0, text.length() - (isCut ? CUT.length() : 0)).split("%", -1);
    var bytes = new ByteArrayOutputStream();
    bytes.writeBytes(parts[0].getBytes(StandardCharsets.UTF_8));
    for (int i = 1; i < parts.length; i++) {
      if (parts[i].length() < 2) {
        throw new IllegalArgumentException("a % lacks its two digits");
      }
      bytes.write(HexFormat.fromHexDigits(parts[i], 0, 2));
      bytes.writeBytes(parts[i].substring(2).getBytes(StandardCharsets.UTF_8));
    }
    return new LoggedKey(text, ByteString.copyFrom(bytes.toByteArray()), isCut);
  }

  /// Whether only the part that was cut off could tell this key from the other.
  boolean mayBe(ByteString other) {
    return isCut && other.size() > bytes.size() && other.startsWith(bytes);
  }

  boolean is(ByteString other) {
    return !isCut && bytes.equals(other);
  }

  /// Whether this key comes after the other. The answer is a guess if it [#mayBe] the other.
  boolean isAfter(ByteString other) {
    int order = ByteString.unsignedLexicographicalComparator().compare(bytes, other);
    return order > 0 || (order == 0 && isCut);
  }
}
