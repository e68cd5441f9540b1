package io.kvorum.bench.load;

/// A member's client address.
///
/// @param secure whether its URL scheme is https
public record LoadEndpoint(String host, int port, boolean secure) {

  private static final String PLAIN = "http://";
  private static final String SECURE = "https://";
  private static final int MAX_PORT = 65_535;

  /// An endpoint without an https scheme.
  public LoadEndpoint(String host, int port) {
    this(host, port, false);
  }

  /// Reads `host:port`, with or without `http://` or `https://`.
  public static LoadEndpoint parse(String text) {
    boolean secure = text.startsWith(SECURE);
    String scheme = secure ? SECURE : PLAIN;
    String address = text.startsWith(scheme) ? text.substring(scheme.length()) : text;
    int colon = address.lastIndexOf(':');
    try {
      int port = Integer.parseInt(address.substring(colon + 1));
      if (colon > 0 && port > 0 && port <= MAX_PORT && !address.contains("/")) {
        return new LoadEndpoint(address.substring(0, colon), port, secure);
      }
    } catch (NumberFormatException _) {
      // Fall through to the common error message.
    }
    throw new IllegalArgumentException(
        "--endpoints: '%s' is not an endpoint; expected host:port, such as 127.0.0.1:2379"
            .formatted(text));
  }

  @Override
  public String toString() {
    return host + ":" + port;
  }
}
