package io.kvorum.node.server.listener;

import io.kvorum.node.transport.http.HttpCall;
import java.util.List;
import java.util.Map;

/// The origins that `--cors` allows to call this member from a browser.
record CorsOrigins(List<String> allowed) {

  private static final List<Map.Entry<String, String>> WHAT =
      List.of(
          Map.entry("access-control-allow-headers", "accept, content-type, authorization"),
          Map.entry("access-control-allow-methods", "POST, GET, OPTIONS, PUT, DELETE"));

  CorsOrigins {
    allowed = List.copyOf(allowed);
  }

  /// Returns the CORS headers for a request, or none if its origin is not allowed.
  List<Map.Entry<String, String>> headers(HttpCall call) {
    String origin = call.header("origin");
    if (allowed.isEmpty() || allowed.contains("*")) {
      return headers("*");
    }
    return !origin.isEmpty() && allowed.contains(origin) ? headers(origin) : List.of();
  }

  private static List<Map.Entry<String, String>> headers(String origin) {
    return List.of(WHAT.get(0), WHAT.get(1), Map.entry("access-control-allow-origin", origin));
  }
}
