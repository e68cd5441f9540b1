package io.kvorum.node.net.dns;

import java.security.Security;

/// The JVM's cache of DNS lookups. It keeps an address for 30 seconds, and a failure for 10.
public final class NameCache {

  private NameCache() {}

  /// Turns it off; a program calls this before its first lookup. A Pod's name may appear just after
  /// a failed lookup, and its address changes with the Pod.
  public static void disable() {
    Security.setProperty("networkaddress.cache.negative.ttl", "0");
    Security.setProperty("networkaddress.cache.ttl", "0");
  }
}
