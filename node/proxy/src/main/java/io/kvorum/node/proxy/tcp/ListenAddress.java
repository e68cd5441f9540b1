package io.kvorum.node.proxy.tcp;

import io.kvorum.node.config.Endpoint;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.List;

/// The address that a gateway listens on, and the addresses that reach it.
///
/// @param addresses local addresses; a wildcard means all of them, IPv4 and IPv6
record ListenAddress(List<InetAddress> addresses, int port) {

  ListenAddress {
    addresses = List.copyOf(addresses);
  }

  static ListenAddress of(Endpoint listen) throws UnknownHostException {
    return new ListenAddress(
        listen.host().isEmpty()
            ? List.of(listen.listenAddress().getAddress())
            : List.of(InetAddress.getAllByName(listen.host())),
        listen.port());
  }

  /// Whether a connection to an address would reach this gateway.
  boolean isMetBy(InetSocketAddress remote) {
    if (remote.getPort() != port) {
      return false;
    }
    InetAddress target = actual(remote.getAddress());
    return addresses.stream()
        .anyMatch(own -> own.isAnyLocalAddress() ? isOfThisMachine(target) : own.equals(target));
  }

  /// A connection to the wildcard address goes to loopback.
  private static InetAddress actual(InetAddress remote) {
    if (!remote.isAnyLocalAddress()) {
      return remote;
    }
    return InetAddress.ofLiteral(remote instanceof Inet4Address ? "127.0.0.1" : "::1");
  }

  private static boolean isOfThisMachine(InetAddress address) {
    try {
      return address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null;
    } catch (SocketException e) {
      // Unknown. A loop would show by exhausting the connection limit.
      return false;
    }
  }
}
