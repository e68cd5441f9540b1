package io.kvorum.node.server.cluster.peer;

import io.kvorum.node.config.Endpoint;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/// One of the IP addresses to which a member's URL leads at present. Anybody may answer there,
/// because addresses are reused and DNS is late.
record PeerAddress(URI url, InetAddress ip) {

  /// Enough for a name that leads to all members of a cluster, by IPv4 and by IPv6.
  private static final int MAX_ADDRESSES = 32;

  /// Resolves the URL's host on another thread. The result has at least one address, or fails with
  /// an [UnknownHostException].
  static CompletableFuture<List<PeerAddress>> lookUp(URI url) {
    String host = Endpoint.parse(url.getRawAuthority()).host();
    var found = new CompletableFuture<List<PeerAddress>>();
    Thread.ofVirtual()
        .name("host-lookup")
        .start(() -> {
          try {
            found.complete(
                Stream.of(InetAddress.getAllByName(host))
                    .limit(MAX_ADDRESSES)
                    .map(ip -> new PeerAddress(url, ip))
                    .toList());
          } catch (UnknownHostException unknown) {
            found.completeExceptionally(new UnknownHostException("cannot resolve " + host));
          }
        });
    return found;
  }

  @Override
  public String toString() {
    String literal = ip.getHostAddress();
    return literal.equals(url.getHost()) ? url.toString() : url + " (" + literal + ")";
  }
}
