package io.kvorum.node.client;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// A member's client address. `text` is the user's spelling, which the output repeats. For a unix
/// socket, `host` is the file and `port` is 0.
public record ClientEndpoint(String text, String host, int port, boolean secure) {

  private static final int PORT_MAX = 65_535;

  private static final Pattern UNIX = Pattern.compile("unix(s?):(?://)?(.+)");

  private static final Pattern TCP =
      Pattern.compile("(?:(https?)://)?(?:\\[([^/]*)]|([^:/]*)):0*([1-9][0-9]{0,4})(/.*)?");

  /// An endpoint without a scheme.
  public ClientEndpoint(String host, int port) {
    this(host + ":" + port, host, port, false);
  }

  /// Reads `host:port`, `http://host:port` or `https://host:port`, IPv6 hosts in brackets; or
  /// `unix://file`. Empty for any other text.
  public static Optional<ClientEndpoint> parse(String text) {
    Matcher unix = UNIX.matcher(text);
    if (unix.matches()) {
      return Optional.of(new ClientEndpoint(text, unix.group(2), 0, !unix.group(1).isEmpty()));
    }
    Matcher tcp = TCP.matcher(text);
    // Only a URL may have a path.
    if (!tcp.matches() || (tcp.group(1) == null && tcp.group(5) != null)) {
      return Optional.empty();
    }
    String host = tcp.group(tcp.group(2) == null ? 3 : 2);
    int port = Integer.parseInt(tcp.group(4));
    boolean secure = "https".equals(tcp.group(1));
    return port > PORT_MAX
        ? Optional.empty()
        : Optional.of(new ClientEndpoint(text, host.isEmpty() ? "localhost" : host, port, secure));
  }

  public boolean isUnix() {
    return port == 0;
  }

  /// The authority part of a URL; `localhost` for a unix socket.
  public String authority() {
    if (isUnix()) {
      return "localhost";
    }
    return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + port;
  }
}
