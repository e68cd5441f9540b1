package io.kvorum.node.config;

import java.util.Arrays;
import java.util.Optional;
import java.util.stream.Collectors;

/// The signing algorithms of JSON web tokens, named as in RFC 7518 and 8037.
public enum SignMethod {
  RS256,
  RS384,
  RS512,
  PS256,
  PS384,
  PS512,
  ES256,
  ES384,
  ES512,
  HS256,
  HS384,
  HS512,
  EdDSA;

  /// Whether one secret signs and verifies, instead of a pair of keys.
  public boolean isShared() {
    return name().startsWith("HS");
  }

  static Optional<SignMethod> named(String name) {
    return Arrays.stream(values()).filter(method -> method.name().equals(name)).findFirst();
  }

  static String names() {
    return Arrays.stream(values()).map(Enum::name).collect(Collectors.joining(", "));
  }
}
