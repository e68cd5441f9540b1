package io.kvorum.node.proxy.grpc;

import io.grpc.Metadata;
import org.jspecify.annotations.Nullable;

/// The request headers that make a member treat callers differently. The proxy shares work only
/// between calls with equal credentials.
///
/// @param token the auth token; null for an anonymous caller
/// @param authorization the token in the header that JSON clients use
/// @param leader the raw `hasleader` header, which makes a call fail without a leader
record CallerCredentials(
    @Nullable String token, @Nullable String authorization, @Nullable String leader) {

  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);
  private static final Metadata.Key<String> HAS_LEADER =
      Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

  static CallerCredentials of(Metadata headers) {
    return new CallerCredentials(
        headers.get(TOKEN), headers.get(AUTHORIZATION), headers.get(HAS_LEADER));
  }

  /// Whether the caller sent a token.
  boolean isNamed() {
    return token != null || authorization != null;
  }

  /// Returns the headers for a call with these credentials.
  Metadata headers() {
    var headers = new Metadata();
    put(headers, TOKEN, token);
    put(headers, AUTHORIZATION, authorization);
    put(headers, HAS_LEADER, leader);
    return headers;
  }

  private static void put(Metadata headers, Metadata.Key<String> key, @Nullable String value) {
    if (value != null) {
      headers.put(key, value);
    }
  }
}
