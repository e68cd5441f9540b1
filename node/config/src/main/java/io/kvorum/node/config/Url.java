package io.kvorum.node.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;

/// The URL of a listener or member: only scheme, host and port. For a unix socket, `host` is the
/// path.
///
/// `host` has no brackets. Ids are hashes of the text, so the text is kept as given.
public record Url(String text, String scheme, String host, int port) implements Comparable<Url> {

  private static final int MAX_PORT = 65_535;

  /// Parses a peer URL, which cannot be a unix socket.
  ///
  /// @throws IllegalArgumentException if it is invalid, with etcd's message where there is one
  public static Url parse(String given) {
    Url url = parseAny(given);
    if (url.isUnix()) {
      throw new IllegalArgumentException(
          "peer URLs cannot be unix sockets, use http://127.0.0.1:<port>: " + url);
    }
    return url;
  }

  private static Url parseAny(String given) {
    String text = given.strip();
    int colon = text.indexOf("://");
    String scheme = colon < 0 ? "" : text.substring(0, colon).toLowerCase(Locale.ROOT);
    String rest = colon < 0 ? "" : text.substring(colon + 3);
    return switch (scheme) {
      case "http", "https" -> parseNetwork(text, scheme, rest);
      case "unix", "unixs" -> {
        if (rest.isEmpty()) {
          throw new IllegalArgumentException(
              "URL must name a socket file, such as unix:///run/kvorum.sock: " + text);
        }
        yield new Url(text, scheme, rest, 0);
      }
      case String _ ->
          throw new IllegalArgumentException(
              "URL scheme must be http, https, unix, or unixs: " + text);
    };
  }

  private static Url parseNetwork(String text, String scheme, String rest) {
    int end = firstOf(rest, "/?#");
    String authority = rest.substring(0, end);
    if (authority.indexOf('@') >= 0 || (end < rest.length() && rest.charAt(end) != '/')) {
      throw new IllegalArgumentException("URL must have only a scheme, a host and a port: " + text);
    }
    int portColon = authority.lastIndexOf(':');
    if (portColon < 0 || authority.endsWith("]")) {
      throw new IllegalArgumentException(
          "URL address does not have the form \"host:port\": " + text);
    }
    if (end < rest.length()) {
      throw new IllegalArgumentException("URL must not contain a path: " + text);
    }
    String host = unbracketed(authority.substring(0, portColon), text);
    return new Url(text, scheme, host, port(authority.substring(portColon + 1), text));
  }

  /// Parses a comma-separated list and sorts it, as etcd does.
  public static List<Url> parseList(String given) {
    return parseList(given, Url::parse);
  }

  /// Like `parseList`, for client URLs, which may also be unix sockets.
  public static List<Url> parseClientList(String given) {
    return parseList(given, Url::parseAny);
  }

  private static List<Url> parseList(String given, Function<String, Url> parse) {
    var urls = new ArrayList<Url>();
    for (String part : given.split(",", -1)) {
      urls.add(parse.apply(part));
    }
    urls.sort(null);
    return List.copyOf(urls);
  }

  /// Joins the URLs with commas, as in a flag.
  public static String join(List<Url> urls) {
    return String.join(",", urls.stream().map(Url::text).toList());
  }

  public boolean secure() {
    return scheme.equals("https") || scheme.equals("unixs");
  }

  /// The text without its scheme.
  public String address() {
    return text.substring(text.indexOf("://") + 3);
  }

  public boolean isUnix() {
    return scheme.startsWith("unix");
  }

  /// This URL's scheme with another host, and the port of another URL.
  Url withHostAndPort(String newHost, Url other) {
    String bracketed = newHost.indexOf(':') >= 0 ? "[" + newHost + "]" : newHost;
    return new Url(scheme + "://" + bracketed + ":" + other.port, scheme, newHost, other.port);
  }

  @Override
  public int compareTo(Url other) {
    return text.compareTo(other.text);
  }

  @Override
  public String toString() {
    return text;
  }

  private static int firstOf(String text, String characters) {
    for (int i = 0; i < text.length(); i++) {
      if (characters.indexOf(text.charAt(i)) >= 0) {
        return i;
      }
    }
    return text.length();
  }

  private static String unbracketed(String host, String text) {
    boolean opened = host.startsWith("[");
    String bare = opened && host.endsWith("]") ? host.substring(1, host.length() - 1) : host;
    if (bare.indexOf('[') >= 0 || bare.indexOf(']') >= 0 || (!opened && bare.indexOf(':') >= 0)) {
      throw new IllegalArgumentException(
          "URL address does not have the form \"host:port\" (put an IPv6 address in brackets): "
              + text);
    }
    return bare;
  }

  private static int port(String digits, String text) {
    try {
      int port = Integer.parseInt(digits);
      if (port >= 0 && port <= MAX_PORT && !digits.startsWith("+")) {
        return port;
      }
    } catch (NumberFormatException _) {
      // Reported below, with the URL.
    }
    throw new IllegalArgumentException("URL port must be a number from 0 to 65535: " + text);
  }
}
