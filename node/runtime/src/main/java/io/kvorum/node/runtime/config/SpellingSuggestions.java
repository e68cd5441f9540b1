package io.kvorum.node.runtime.config;

import java.util.Comparator;
import java.util.Map;
import java.util.Optional;

/// What may have been meant by a name that nobody knows. etcd ignores such names in files and in
/// the environment, so most are only warned of; one that was to guard the member ends the start:
/// without it a door would stand open.
///
/// @param meant a known name that is close, and its flag; empty if there is none
record SpellingSuggestions(String name, Optional<Map.Entry<String, String>> meant) {

  /// One letter in so many may be wrong.
  private static final int LETTERS_PER_MISTAKE = 4;

  /// @param known names, and the flag of each
  static SpellingSuggestions of(String name, Map<String, String> known) {
    return new SpellingSuggestions(
        name,
        known.entrySet().stream()
            .filter(
                other -> mistakes(name, other.getKey()) <= 1 + name.length() / LETTERS_PER_MISTAKE)
            .min(
                Comparator.<Map.Entry<String, String>>comparingInt(
                        other -> mistakes(name, other.getKey()))
                    .thenComparing(Map.Entry.comparingByKey())));
  }

  /// Whether TLS or authentication may have been meant.
  boolean wasToGuard() {
    return meant.map(Map.Entry::getValue).filter(SpellingSuggestions::guards).isPresent();
  }

  private static boolean guards(String known) {
    Flag<?> flag = FlagTable.find(known);
    return known.endsWith("-security") || (flag != null && flag.group() == FlagGroup.SECURITY);
  }

  /// For the end of a message.
  String suggestion() {
    return meant.map(known -> "; did you mean " + known.getKey() + "?").orElse("");
  }

  /// How many letters must be put in, taken out or changed to make one of the other.
  private static int mistakes(String one, String other) {
    var row = new int[other.length() + 1];
    for (int j = 0; j <= other.length(); j++) {
      row[j] = j;
    }
    for (int i = 1; i <= one.length(); i++) {
      int diagonal = row[0];
      row[0] = i;
      for (int j = 1; j <= other.length(); j++) {
        int changed = diagonal + (one.charAt(i - 1) == other.charAt(j - 1) ? 0 : 1);
        diagonal = row[j];
        row[j] = Math.min(changed, 1 + Math.min(row[j], row[j - 1]));
      }
    }
    return row[other.length()];
  }
}
