package io.kvorum.node.runtime.http;

import io.netty.handler.codec.http.QueryStringDecoder;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// One HTTP request without its body.
///
/// @param rawQuery what stands behind the question mark, as it was sent; empty: nothing
/// @param headers by name in lower case; of a header that comes more than once the first value
public record HttpCall(
    String method,
    String path,
    String rawQuery,
    Map<String, List<String>> query,
    Map<String, String> headers,
    Client client) {

  /// Who calls.
  ///
  /// @param address the one the connection came from
  /// @param secure whether by TLS
  /// @param commonName in its certificate; empty if there is none
  public record Client(SocketAddress address, boolean secure, String commonName) {}

  /// Whom a proxy asks, it names in the target; some send it on as it came.
  private static final Pattern WHOLE_URL = Pattern.compile("(?i)https?://([^/?#]*)(.*)");

  /// The request that has come.
  ///
  /// @param target a path, or a whole URL, whose host then counts
  /// @throws IllegalArgumentException if it cannot be decoded
  public static HttpCall of(
      String method, String target, Map<String, String> headers, Client client) {
    Matcher url = WHOLE_URL.matcher(target);
    if (url.matches()) {
      var others = new HashMap<>(headers);
      others.put("host", url.group(1));
      return of(method, url.group(2), others, client);
    }
    var decoder = new QueryStringDecoder(target, StandardCharsets.UTF_8);
    return new HttpCall(
        method, decoder.path(), decoder.rawQuery(), decoder.parameters(), headers, client);
  }

  /// The call that this one's WebSocket carries: a POST, whose body comes in messages. Browsers
  /// cannot set headers there and name their token as a protocol, `Bearer, <token>`.
  public HttpCall bySocket() {
    var others = new HashMap<>(headers);
    String protocol = header("sec-websocket-protocol");
    if (!protocol.isEmpty()) {
      others.put("authorization", protocol.replaceFirst("^Bearer, *", "Bearer "));
    }
    return new HttpCall("POST", path, rawQuery, query, others, client);
  }

  public HttpCall withPath(String other) {
    return new HttpCall(method, other, rawQuery, query, headers, client);
  }

  /// The value of a header, or empty.
  public String header(String name) {
    return headers.getOrDefault(name, "");
  }

  /// All values of a query parameter, in their order.
  public List<String> parameters(String name) {
    return query.getOrDefault(name, List.of());
  }

  /// The first value of a query parameter, or empty.
  public String parameter(String name) {
    List<String> values = parameters(name);
    return values.isEmpty() ? "" : values.getFirst();
  }
}
