package io.kvorum.node.server.http.gateway;

import io.kvorum.node.transport.rpc.Methods;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Maps paths to gRPC methods.
final class Routes {

  private static final String PREFIX = "/v3/";

  /// The prefix of releases before 3.4; their clients are still served.
  private static final String OLD_PREFIX = "/v3beta/";

  private static final Map<String, String> METHODS = methods();

  private Routes() {}

  private static Map<String, String> methods() {
    var methods = new HashMap<String, String>();
    for (Methods.Method method : Methods.all()) {
      method.jsonPaths().forEach(path -> methods.put(PREFIX + path, method.name()));
    }
    return Map.copyOf(methods);
  }

  /// Whether a path has a gateway prefix, even if it matches no method.
  static boolean isUnder(String path) {
    return path.startsWith(PREFIX) || path.startsWith(OLD_PREFIX);
  }

  /// Returns the full name of the method for a path, or null if there is none.
  static @Nullable String method(String path) {
    return METHODS.get(
        path.startsWith(OLD_PREFIX) ? PREFIX + path.substring(OLD_PREFIX.length()) : path);
  }
}
