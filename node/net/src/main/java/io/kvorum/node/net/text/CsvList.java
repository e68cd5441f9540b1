package io.kvorum.node.net.text;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Reads a list as etcdctl and etcd's proxies do: as CSV, so that each item may be in double
/// quotes.
public final class CsvList {

  /// An item in quotes or one without any, and what ends it.
  private static final Pattern ITEM =
      Pattern.compile("[ \t]*+(?:\"((?:[^\"]++|\"\")*+)\"[ \t\r]*+|([^\",\n]*+))(?:[,\n]|\\z)");

  private CsvList() {}

  /// The items that are not blank, without the blanks around them.
  ///
  /// @throws IllegalArgumentException if a quote is misplaced
  public static List<String> parse(String text) {
    var items = new ArrayList<String>();
    Matcher item = ITEM.matcher(text);
    for (int at = 0; at < text.length(); at = item.end()) {
      if (!item.region(at, text.length()).lookingAt()) {
        throw new IllegalArgumentException(
            "expected a list with commas, in which quotes enclose a whole item");
      }
      String value = item.group(1) == null ? item.group(2) : item.group(1).replace("\"\"", "\"");
      if (!value.isBlank()) {
        items.add(value.strip());
      }
    }
    return List.copyOf(items);
  }
}
