package io.kvorum.node.transport.http;

import io.netty.handler.codec.http.QueryStringDecoder;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// One HTTP request without its body.
///
/// @param rawQuery the undecoded query string; empty if there is none
/// @param headers by lower-case name; a repeated header has its first value
public record HttpCall(
    String method,
    String path,
    String rawPath,
    String rawQuery,
    Map<String, String> headers,
    Client client) {

  /// The caller.
  ///
  /// @param address the remote address
  /// @param secure whether the connection uses TLS
  /// @param commonName the common name in its certificate; empty if there is none
  /// @param role the role that its certificate depends on; empty if there is none
  public record Client(SocketAddress address, boolean secure, String commonName, String role) {}

  /// Matches an absolute URL as the request target. Some proxies forward that form unchanged.
  private static final Pattern ABSOLUTE_URL = Pattern.compile("(?i)https?://([^/?#]*)(.*)");

  private static final Pattern INVALID_ESCAPE = Pattern.compile("%(?!\\p{XDigit}{2})");

  /// Parses a request.
  ///
  /// @param target a path, or an absolute URL whose host overrides the Host header
  /// @throws IllegalArgumentException if the path cannot be decoded
  public static HttpCall of(
      String method, String target, Map<String, String> headers, Client client) {
    Matcher url = ABSOLUTE_URL.matcher(target);
    if (url.matches()) {
      var others = new HashMap<>(headers);
      others.put("host", url.group(1));
      return of(method, url.group(2), others, client);
    }
    var decoder = new QueryStringDecoder(escaped(target), StandardCharsets.UTF_8);
    return new HttpCall(
        method, decoder.path(), decoder.rawPath(), decoder.rawQuery(), headers, client);
  }

  /// Escapes `#` and the bytes above ASCII, which etcd takes literally. Each character of the
  /// target is one byte of the request.
  private static String escaped(String target) {
    var text = new StringBuilder(target.length());
    for (int i = 0; i < target.length(); i++) {
      char character = target.charAt(i);
      if (character == '#' || character > Byte.MAX_VALUE) {
        text.append('%').append(HexFormat.of().toHexDigits((byte) character));
      } else {
        text.append(character);
      }
    }
    return text.toString();
  }

  /// Decodes the query. As in Go, a parameter with an invalid escape is left out. The result is not
  /// kept, because it can take fifty times the memory.
  public Map<String, List<String>> query() {
    var parameters = new LinkedHashMap<String, List<String>>();
    for (String pair : rawQuery.split("&", -1)) {
      if (!INVALID_ESCAPE.matcher(pair).find()) {
        new QueryStringDecoder(pair, StandardCharsets.UTF_8, false)
            .parameters()
            .forEach((name, values) ->
                parameters.computeIfAbsent(name, _ -> new ArrayList<>()).addAll(values));
      }
    }
    return parameters;
  }

  /// Returns the POST that this request's WebSocket carries; the messages are its body. Browsers
  /// cannot set headers on a WebSocket, so they send the token as the protocol `Bearer, <token>`.
  public HttpCall bySocket() {
    var others = new HashMap<>(headers);
    String protocol = header("sec-websocket-protocol");
    if (!protocol.isEmpty()) {
      others.put("authorization", protocol.replaceFirst("^Bearer, *", "Bearer "));
    }
    return new HttpCall("POST", path, rawPath, rawQuery, others, client);
  }

  /// The value of a header, or empty.
  public String header(String name) {
    return headers.getOrDefault(name, "");
  }

  /// All values of a query parameter, in their order.
  public List<String> parameters(String name) {
    return query().getOrDefault(name, List.of());
  }

  /// The first value of a query parameter, or empty.
  public String parameter(String name) {
    List<String> values = parameters(name);
    return values.isEmpty() ? "" : values.getFirst();
  }

  /// The length of the body if the client has named one below the limit, and otherwise the limit.
  public int maxBodyBytes(int limit) {
    try {
      int named = Integer.parseInt(header("content-length"));
      return named > 0 && header("transfer-encoding").isEmpty() && header("upgrade").isEmpty()
          ? Math.min(named, limit)
          : limit;
    } catch (NumberFormatException _) {
      return limit;
    }
  }
}
