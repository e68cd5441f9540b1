package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonValue;

/// A constant of the API. `ADD_MEMBER` is written `AddMember`, so renaming one changes the API.
public interface ApiName {
  String name();

  /// The constant as users see it.
  @JsonValue
  default String text() {
    return ApiSpelling.of(name());
  }
}
