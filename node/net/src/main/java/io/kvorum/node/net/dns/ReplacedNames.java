package io.kvorum.node.net.dns;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// The host names that [Hosts#dialable] has replaced by their addresses. The JDK's HTTP client only
/// knows the address, but the server's certificate is issued for the name.
public final class ReplacedNames {

  /// The latest address of each name and port. It has one entry per endpoint with such a name.
  private static final Map<InetSocketAddress, InetSocketAddress> ADDRESSES =
      new ConcurrentHashMap<>();

  private ReplacedNames() {}

  static void add(InetSocketAddress name, InetSocketAddress address) {
    ADDRESSES.put(name, address);
  }

  /// Returns the names that were replaced by this address and port.
  public static List<String> at(InetSocketAddress address) {
    return ADDRESSES.entrySet().stream()
        .filter(entry -> entry.getValue().equals(address))
        .map(entry -> entry.getKey().getHostString())
        .toList();
  }
}
