package io.kvorum.images;

import java.math.BigInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The order of Debian's versions, `[epoch:]upstream[-revision]`, as deb-version(7) defines it.
final class DebianVersion {

  /// A run of non-digits followed by a run of digits. Both may be empty, so it also matches at the
  /// end of the input.
  private static final Pattern PART = Pattern.compile("(\\D*)(\\d*)");

  private DebianVersion() {}

  static int compare(String left, String right) {
    String[] lefts = fields(left);
    String[] rights = fields(right);
    int order = 0;
    for (int i = 0; i < lefts.length && order == 0; i++) {
      order = compareField(lefts[i], rights[i]);
    }
    return order;
  }

  private static String[] fields(String version) {
    int colon = version.indexOf(':');
    int dash = version.lastIndexOf('-');
    return new String[] {
      version.substring(0, Math.max(colon, 0)),
      version.substring(colon + 1, dash < 0 ? version.length() : dash),
      dash < 0 ? "" : version.substring(dash + 1)
    };
  }

  private static int compareField(String left, String right) {
    Matcher l = PART.matcher(left);
    Matcher r = PART.matcher(right);
    if ((left.isEmpty() && right.isEmpty()) || !l.lookingAt() || !r.lookingAt()) {
      return 0;
    }
    int order = compareText(l.group(1), r.group(1));
    if (order == 0) {
      order = new BigInteger("0" + l.group(2)).compareTo(new BigInteger("0" + r.group(2)));
    }
    return order != 0 ? order : compareField(left.substring(l.end()), right.substring(r.end()));
  }

  private static int compareText(String left, String right) {
    int order = 0;
    for (int i = 0; i < Math.max(left.length(), right.length()) && order == 0; i++) {
      order = Integer.compare(weight(left, i), weight(right, i));
    }
    return order;
  }

  /// A tilde comes first, then the end of the text, then letters, then all else.
  private static int weight(String text, int index) {
    if (index >= text.length()) {
      return 0;
    }
    char c = text.charAt(index);
    if (c == '~') {
      return -1;
    }
    return Character.isLetter(c) ? c : c + 256;
  }
}
