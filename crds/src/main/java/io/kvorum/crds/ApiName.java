package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonValue;
import java.util.Locale;
import java.util.Set;

/// A constant of the API. `ADD_MEMBER` is written `AddMember`, so renaming one changes the API.
public interface ApiName {
  String name();

  /// The constant as users see it.
  @JsonValue
  default String text() {
    var text = new StringBuilder();
    for (String word : name().split("_", -1)) {
      boolean isAcronym = Set.of("CRD", "ID", "IP", "TLS", "URL").contains(word);
      text.append(isAcronym ? word : word.charAt(0) + word.substring(1).toLowerCase(Locale.ROOT));
    }
    return text.toString();
  }
}
