package io.kvorum.node.net.http;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Decides which HTTP requests may run, so that a web page cannot use its visitor's browser to
/// reach a server.
///
/// A page of another site reveals itself by `Origin`. A page whose owner has pointed its name at
/// the server (DNS rebinding) sends its GET requests without one, but has that name in `Host`.
/// Programs use names that the server does not know either, and must be served. So an unknown name
/// is rejected only from a browser, and on a loopback connection, which needs no name. With TLS the
/// certificate already proves the name.
///
/// @param origins the allowed origins; `*` allows all
/// @param hosts the only hosts allowed in plaintext requests; `*` allows all, and an empty list
///   leaves it to the rule above
/// @param ownHosts the names that the server is known by
public record BrowserGuard(List<String> origins, List<String> hosts, List<String> ownHosts) {

  /// The guard of a server that has no settings for it.
  public static final BrowserGuard DEFAULT = new BrowserGuard(List.of(), List.of(), List.of());

  private static final String ANY = "*";

  /// Nobody can register a name with one of these endings in the public DNS.
  private static final List<String> PRIVATE_DOMAINS =
      List.of(".localhost", ".localdomain", ".local", ".internal", ".home.arpa", ".svc", ".consul");

  /// Debian gives this address to the machine's own name.
  private static final InetAddress OF_MACHINE_NAME = InetAddress.ofLiteral("127.0.1.1");

  /// What the rule needs to know of a request.
  ///
  /// @param headers gives the value for a lower-case name, or null
  /// @param secure whether the connection uses TLS
  /// @param local the server's end of the connection
  public record Request(
      Function<String, @Nullable String> headers, boolean secure, @Nullable SocketAddress local) {

    private String header(String name) {
      String value = headers.apply(name);
      return value == null ? "" : value;
    }

    private boolean has(String name) {
      return headers.apply(name) != null;
    }
  }

  /// The answer to a request that may not run.
  public record Rejection(int status, String message) {
    public static final Rejection ORIGIN =
        new Rejection(403, "The Origin header of this request is not in --cors.\n");

    public static final Rejection HOST =
        new Rejection(
            421,
            "The Host header of this request is not in --host-whitelist. This may be a"
                + " DNS rebinding attack. If it is not, list every name and address that clients"
                + " use in that flag.\n");
  }

  public BrowserGuard {
    origins = origins.stream().filter(origin -> !origin.isEmpty()).toList();
    hosts = plain(hosts);
    ownHosts = plain(ownHosts);
  }

  /// Returns the guard of a port for probes and scrapers. They come by address, so the listed hosts
  /// are allowed beside the usual ones.
  public BrowserGuard forMonitoring() {
    return hosts.contains(ANY)
        ? this
        : new BrowserGuard(
            origins, List.of(), Stream.concat(hosts.stream(), ownHosts.stream()).toList());
  }

  /// Returns why a request may not run, or null if it may.
  public @Nullable Rejection rejection(Request request) {
    String origin = request.header("origin");
    if (!origin.isEmpty() && !allowsOrigin(origin) && !isSocketOfProgram(request)) {
      return Rejection.ORIGIN;
    }
    return request.secure() || allowsHost(request) ? null : Rejection.HOST;
  }

  public boolean allowsOrigin(String origin) {
    return origins.contains(ANY) || origins.stream().anyMatch(origin::equalsIgnoreCase);
  }

  /// Returns the headers that let a page of this origin read a response; none unless it is allowed.
  ///
  /// @param origin empty if the request has none
  public List<Map.Entry<String, String>> corsHeaders(String origin) {
    if (origins.isEmpty() || !allowsOrigin(origin)) {
      return List.of();
    }
    return List.of(
        Map.entry("access-control-allow-headers", "accept, content-type, authorization"),
        Map.entry("access-control-allow-methods", "POST, GET, OPTIONS, PUT, DELETE"),
        Map.entry("access-control-allow-origin", origins.contains(ANY) ? ANY : origin));
  }

  /// WebSocket libraries, such as Python's, give the server's own URL as their origin. No page can
  /// have that origin, unless its name was rebound.
  private boolean isSocketOfProgram(Request request) {
    String host = request.header("host");
    return request.header("upgrade").equalsIgnoreCase("websocket")
        && request.header("origin").replaceFirst("^https?://", "").equalsIgnoreCase(host)
        && (request.secure() || isKnown(name(host)));
  }

  private boolean allowsHost(Request request) {
    String name = name(request.header("host"));
    if (!hosts.isEmpty()) {
      return hosts.contains(ANY) || hosts.contains(name);
    }
    return isKnown(name)
        || (!mayBeRebound(request)
            && (!isLoopback(request.local()) || isForwarded(request) || isShortServiceName(name)));
  }

  /// Whether no stranger can have pointed this name at the server.
  private boolean isKnown(String name) {
    return name.indexOf('.') < 0
        || name.startsWith("::ffff:")
        || name.chars().allMatch(each -> each == '.' || (each >= '0' && each <= '9'))
        || PRIVATE_DOMAINS.stream().anyMatch(name::endsWith)
        || ownHosts.contains(name)
        || hosts.contains(name);
  }

  /// A browser always sends `Accept-Language`, and sends `Sec-Fetch-Mode` only to HTTPS and to
  /// localhost. A script can neither remove the first nor add the second. Node's `fetch` sends
  /// both. This also finds a browser behind a TCP gateway or a container's published port.
  private boolean mayBeRebound(Request request) {
    return request.has("accept-language")
        && !request.has("sec-fetch-mode")
        && !allowsOrigin(request.header("origin"));
  }

  private static boolean isLoopback(@Nullable SocketAddress local) {
    return local instanceof InetSocketAddress network
        && network.getAddress().isLoopbackAddress()
        && !network.getAddress().equals(OF_MACHINE_NAME);
  }

  /// A reverse proxy or a sidecar passes on the name that its own client has used.
  private static boolean isForwarded(Request request) {
    return request.has("x-forwarded-for") || request.has("x-forwarded-proto");
  }

  /// Whether a name is `SERVICE.NAMESPACE` in the server's own namespace of Kubernetes.
  private boolean isShortServiceName(String name) {
    String namespace = name.substring(name.indexOf('.')) + ".svc.";
    return ownHosts.stream().anyMatch(own -> (own + ".").contains(namespace));
  }

  /// Returns the host of a `Host` header, without its port.
  private static String name(String header) {
    int colon = header.indexOf(':', header.indexOf(']') + 1);
    boolean hasPort = colon >= 0 && header.chars().skip(colon + 1L).allMatch(Character::isDigit);
    return plain(hasPort ? header.substring(0, colon) : header);
  }

  private static List<String> plain(List<String> hosts) {
    return hosts.stream().filter(host -> !host.isEmpty()).map(BrowserGuard::plain).toList();
  }

  /// Returns a host in lower case, without the brackets of an IPv6 address or a trailing dot.
  private static String plain(String host) {
    String lower = host.toLowerCase(Locale.ROOT);
    if (lower.startsWith("[") && lower.endsWith("]")) {
      return lower.substring(1, lower.length() - 1);
    }
    return lower.endsWith(".") ? lower.substring(0, lower.length() - 1) : lower;
  }
}
