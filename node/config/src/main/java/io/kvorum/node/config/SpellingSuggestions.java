package io.kvorum.node.config;

import java.util.Comparator;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/// The likely intended spelling of an unknown name. etcd ignores unknown names in files and in the
/// environment, so most only cause a warning. A misspelled security setting may fail the start, see
/// [AccessFlags].
///
/// @param meant the closest known name and its flag; empty if there is none
record SpellingSuggestions(String name, Optional<Map.Entry<String, String>> meant) {

  /// One typo is tolerated per this many letters.
  private static final int LETTERS_PER_TYPO = 4;

  private static final Pattern SECURITY_WORD =
      Pattern.compile(
          "\\b(m?tls|ssl|ca|(ca)?certs?|certificates?|crl|cn|ciphers?|auth|authentication)\\b");

  /// @param known maps the known names to their flags
  static SpellingSuggestions of(String name, Map<String, String> known) {
    String lower = name.toLowerCase(Locale.ROOT);
    return new SpellingSuggestions(
        name,
        known.entrySet().stream()
            .filter(
                other -> mistakes(lower, other.getKey()) <= 1 + name.length() / LETTERS_PER_TYPO)
            .min(
                Comparator.<Map.Entry<String, String>>comparingInt(
                        other -> mistakes(lower, other.getKey()))
                    .thenComparing(Map.Entry.comparingByKey())));
  }

  /// Whether the name is a misspelling of a setting of TLS or authentication. The test is stricter
  /// than the one for a suggestion: `port` is no misspelling of `cors`, nor `log-file` of
  /// `key-file`.
  boolean isSecuritySetting() {
    String letters = letters(name);
    return meant
        .filter(known -> guards(known.getValue()))
        .filter(known ->
            mistakes(letters, letters(known.getKey())) <= letters.length() / LETTERS_PER_TYPO)
        .isPresent();
  }

  /// Whether one of the name's words is about TLS or authentication, as in `require-client-cert`.
  boolean mentionsSecurity() {
    return SECURITY_WORD
        .matcher(name.replaceAll("(?<=[a-z])(?=[A-Z])|[_. ]", "-").toLowerCase(Locale.ROOT))
        .find();
  }

  private static String letters(String name) {
    return name.toLowerCase(Locale.ROOT).replaceAll("[-_. ]", "");
  }

  private static boolean guards(String known) {
    Flag<?> flag = FlagTable.find(known);
    return known.endsWith("-security")
        || (flag != null && (flag.group() == FlagGroup.SECURITY || flag.group() == FlagGroup.AUTH));
  }

  /// Returns a "did you mean" suffix for a message, or the empty string.
  String suggestion() {
    return meant.map(known -> "; did you mean " + known.getKey() + "?").orElse("");
  }

  /// The edit distance: how many letters must be inserted, deleted, changed or swapped with their
  /// neighbour.
  static int mistakes(String one, String other) {
    var edits = new int[one.length() + 1][other.length() + 1];
    for (int i = 0; i <= one.length(); i++) {
      for (int j = 0; j <= other.length(); j++) {
        if (i == 0 || j == 0) {
          edits[i][j] = i + j;
          continue;
        }
        int changed = edits[i - 1][j - 1] + (one.charAt(i - 1) == other.charAt(j - 1) ? 0 : 1);
        edits[i][j] = Math.min(changed, 1 + Math.min(edits[i - 1][j], edits[i][j - 1]));
        if (i > 1
            && j > 1
            && one.charAt(i - 1) == other.charAt(j - 2)
            && one.charAt(i - 2) == other.charAt(j - 1)) {
          edits[i][j] = Math.min(edits[i][j], 1 + edits[i - 2][j - 2]);
        }
      }
    }
    return edits[one.length()][other.length()];
  }
}
