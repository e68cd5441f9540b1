package io.kvorum.node.ctl.client;

import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.ctl.console.GoText;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// A member's client address. `text` is the user's spelling, which the output repeats. For a unix
/// socket, `host` is the file and `port` is 0.
public record ClientEndpoint(String text, String host, int port, boolean secure) {

  private static final int PORT_MAX = 65_535;

  private static final Pattern UNIX = Pattern.compile("unix(s?):(?://)?(.+)");

  /// Reads `host:port`, `http://host:port` or `https://host:port`, IPv6 hosts in brackets; or
  /// `unix://file`.
  public static ClientEndpoint parse(String text) throws CtlFailure {
    Matcher unix = UNIX.matcher(text);
    if (unix.matches()) {
      return new ClientEndpoint(text, unix.group(2), 0, !unix.group(1).isEmpty());
    }
    String rest = text;
    boolean secure = false;
    int scheme = text.indexOf("://");
    if (scheme >= 0) {
      secure = text.startsWith("https://");
      if (!secure && !text.startsWith("http://")) {
        throw bad(text);
      }
      rest = text.substring(scheme + "://".length());
      int path = rest.indexOf('/');
      rest = path < 0 ? rest : rest.substring(0, path);
    }
    int colon = rest.lastIndexOf(':');
    if (colon < 0 || rest.endsWith("]")) {
      throw bad(text);
    }
    String host = rest.substring(0, colon);
    if (host.startsWith("[") && host.endsWith("]")) {
      host = host.substring(1, host.length() - 1);
    } else if (host.indexOf(':') >= 0) {
      throw bad(text);
    }
    long port = GoText.unsigned(rest.substring(colon + 1), 10, _ -> bad(text));
    if (port < 1 || port > PORT_MAX) {
      throw bad(text);
    }
    return new ClientEndpoint(text, host.isEmpty() ? "localhost" : host, (int) port, secure);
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

  private static CtlFailure bad(String text) {
    return CtlFailure.badArguments(
        "bad endpoint %s: expected host:port, http://host:port or https://host:port"
            .formatted(GoText.quote(text)));
  }
}
