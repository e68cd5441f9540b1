package io.kvorum.crds;

import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Spells each [ApiName] once, because a status looks up dozens of them.
final class ApiSpelling {
  private static final Set<String> ACRONYMS = Set.of("CRD", "ID", "IP", "TLS", "URL");
  private static final Map<String, String> KNOWN = new ConcurrentHashMap<>();

  private ApiSpelling() {}

  static String of(String constant) {
    return KNOWN.computeIfAbsent(constant, ApiSpelling::spell);
  }

  private static String spell(String constant) {
    var text = new StringBuilder();
    for (String word : constant.split("_", -1)) {
      text.append(
          ACRONYMS.contains(word)
              ? word
              : word.charAt(0) + word.substring(1).toLowerCase(Locale.ROOT));
    }
    return text.toString();
  }
}
