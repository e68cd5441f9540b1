package io.kvorum.node.runtime.config;

import java.util.Comparator;
import java.util.Map;
import java.util.Optional;

/// The likely intended spelling of an unknown name. etcd ignores unknown names in files and in the
/// environment, so most only cause a warning. A misspelled security setting fails the start,
/// because the member would run unprotected.
///
/// @param meant the closest known name and its flag; empty if there is none
record SpellingSuggestions(String name, Optional<Map.Entry<String, String>> meant) {

  /// One typo is tolerated per this many letters.
  private static final int LETTERS_PER_TYPO = 4;

  /// @param known maps the known names to their flags
  static SpellingSuggestions of(String name, Map<String, String> known) {
    return new SpellingSuggestions(
        name,
        known.entrySet().stream()
            .filter(other -> mistakes(name, other.getKey()) <= 1 + name.length() / LETTERS_PER_TYPO)
            .min(
                Comparator.<Map.Entry<String, String>>comparingInt(
                        other -> mistakes(name, other.getKey()))
                    .thenComparing(Map.Entry.comparingByKey())));
  }

  /// Whether the intended name is a security setting.
  boolean isSecuritySetting() {
    return meant.map(Map.Entry::getValue).filter(SpellingSuggestions::guards).isPresent();
  }

  private static boolean guards(String known) {
    Flag<?> flag = FlagTable.find(known);
    return known.endsWith("-security") || (flag != null && flag.group() == FlagGroup.SECURITY);
  }

  /// Returns a "did you mean" suffix for a message, or the empty string.
  String suggestion() {
    return meant.map(known -> "; did you mean " + known.getKey() + "?").orElse("");
  }

  /// Returns the Levenshtein distance.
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
