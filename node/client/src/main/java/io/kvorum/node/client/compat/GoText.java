package io.kvorum.node.client.compat;

import com.google.protobuf.ByteString;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.HexFormat;
import java.util.function.Function;

/// Go's text formats as etcdctl uses them: quoted strings, integers, durations and sizes.
public final class GoText {

  private GoText() {}

  /// Quotes like Go's `%q`. Bytes that are not valid UTF-8 become `\xNN`.
  public static String quote(ByteString bytes) {
    var quoted = new StringBuilder(bytes.size() + 2).append('"');
    int at = 0;
    while (at < bytes.size()) {
      int length = utf8Length(bytes, at);
      if (length == 0) {
        quoted.append("\\x%02x".formatted(bytes.byteAt(at) & 0xff));
        at++;
      } else {
        int point = bytes.substring(at, at + length).toStringUtf8().codePointAt(0);
        appendQuoted(quoted, point);
        at += length;
      }
    }
    return quoted.append('"').toString();
  }

  public static String quote(String text) {
    return quote(ByteString.copyFromUtf8(text));
  }

  private static void appendQuoted(StringBuilder quoted, int point) {
    switch (point) {
      case '"', '\\' -> quoted.append('\\').appendCodePoint(point);
      case 7 -> quoted.append("\\a");
      case '\b' -> quoted.append("\\b");
      case '\f' -> quoted.append("\\f");
      case '\n' -> quoted.append("\\n");
      case '\r' -> quoted.append("\\r");
      case '\t' -> quoted.append("\\t");
      case 11 -> quoted.append("\\v");
      default -> {
        if (printable(point)) {
          quoted.appendCodePoint(point);
        } else if (point < ' ' || point == 0x7f) {
          quoted.append("\\x%02x".formatted(point));
        } else {
          quoted.append((point < 0x10000 ? "\\u%04x" : "\\U%08x").formatted(point));
        }
      }
    }
  }

  private static boolean printable(int point) {
    return switch (Character.getType(point)) {
      case Character.CONTROL,
          Character.FORMAT,
          Character.SURROGATE,
          Character.PRIVATE_USE,
          Character.UNASSIGNED,
          Character.LINE_SEPARATOR,
          Character.PARAGRAPH_SEPARATOR ->
          false;
      case Character.SPACE_SEPARATOR -> point == ' ';
      default -> true;
    };
  }

  /// The length of the valid UTF-8 sequence at this index, or 0 if there is none.
  public static int utf8Length(ByteString bytes, int at) {
    int first = bytes.byteAt(at) & 0xff;
    int length = first < 0x80 ? 1 : first < 0xc2 ? 0 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
    if (first > 0xf4 || length == 0 || at + length > bytes.size()) {
      return 0;
    }
    return bytes.substring(at, at + length).isValidUtf8() ? length : 0;
  }

  /// Parses a signed 64-bit number. `onError` gets the message of Go's `strconv`.
  public static long integer(String text, int radix, Function<String, ClientFailure> onError)
      throws ClientFailure {
    return parse(text, radix, true, onError);
  }

  /// Parses an unsigned 64-bit number. `onError` gets the message of Go's `strconv`.
  public static long unsigned(String text, int radix, Function<String, ClientFailure> onError)
      throws ClientFailure {
    return parse(text, radix, false, onError);
  }

  private static long parse(
      String text, int radix, boolean signed, Function<String, ClientFailure> onError)
      throws ClientFailure {
    String problem = "invalid syntax";
    if (text.matches((signed ? "[+-]?" : "") + (radix == 16 ? "[0-9a-fA-F]+" : "[0-9]+"))) {
      var value = new BigInteger(text, radix);
      if (value.bitLength() <= (signed ? 63 : 64)) {
        return value.longValue();
      }
      problem = "value out of range";
    }
    throw onError.apply(
        "strconv.%s: parsing %s: %s"
            .formatted(signed ? "ParseInt" : "ParseUint", quote(text), problem));
  }

  /// Writes a duration as `1h2m3.5s`, `4.689074ms`, `5µs`, `0s`.
  public static String duration(long nanos) {
    if (nanos == 0) {
      return "0s";
    }
    if (nanos < 1_000) {
      return nanos + "ns";
    }
    if (nanos < 1_000_000) {
      return decimal(nanos, 3) + "µs";
    }
    if (nanos < 1_000_000_000) {
      return decimal(nanos, 6) + "ms";
    }
    long minutes = nanos / 60_000_000_000L;
    String seconds = decimal(nanos % 60_000_000_000L, 9) + "s";
    if (minutes == 0) {
      return seconds;
    }
    return (minutes < 60 ? "" : minutes / 60 + "h") + minutes % 60 + "m" + seconds;
  }

  private static String decimal(long value, int digitsBehindPoint) {
    return BigDecimal.valueOf(value, digitsBehindPoint).stripTrailingZeros().toPlainString();
  }

  /// Sizes in decimal units: `20 kB`, `1.1 MB`.
  public static String size(long bytes) {
    if (bytes < 10) {
      return bytes + " B";
    }
    String[] units = {"B", "kB", "MB", "GB", "TB", "PB", "EB"};
    int unit = 0;
    double value = bytes;
    while (value >= 1_000 && unit < units.length - 1) {
      value /= 1_000;
      unit++;
    }
    double rounded = Math.floor(value * 10 + 0.5) / 10;
    return rounded < 10
        ? "%.1f %s".formatted(rounded, units[unit])
        : "%d %s".formatted((long) Math.rint(rounded), units[unit]);
  }

  /// Bytes as etcdctl's `--hex` shows them: `\x66\x6f\x6f`.
  public static String hex(ByteString bytes) {
    return HexFormat.of().withPrefix("\\x").formatHex(bytes.toByteArray());
  }
}
