package io.kvorum.node.transport.port;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// The HTTP/2 requests whose bodies are being read and whose responses are not complete.
final class OpenExchanges {

  private final Set<Http2Exchange> open = ConcurrentHashMap.newKeySet();

  void add(Http2Exchange exchange) {
    open.add(exchange);
  }

  void remove(Http2Exchange exchange) {
    open.remove(exchange);
  }

  /// Tells all long-running handlers to end.
  void drain() {
    open.forEach(exchange -> exchange.loop().execute(exchange::drain));
  }
}
