package io.kvorum.node.runtime.tls;

/// Netty's side of the JDK's TLS.
///
/// When its classes are loaded, Netty makes contexts with the JVM's defaults, only to ask them what
/// they can do. That reads every authority that the JVM trusts, which takes longer than all else
/// that a member does about TLS when it starts.
final class NettyTls {

  private static final String AUTHORITIES = "javax.net.ssl.trustStore";

  private NettyTls() {}

  /// Loads them without the authorities. Contexts that are made later find them as ever.
  static synchronized void load() {
    String before = System.getProperty(AUTHORITIES);
    System.setProperty(AUTHORITIES, "NONE");
    try {
      Class.forName("io.netty.handler.ssl.JdkSslServerContext");
      Class.forName("io.netty.handler.ssl.JdkAlpnSslUtils");
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException("Netty is a part of this program", e);
    } finally {
      if (before == null) {
        System.clearProperty(AUTHORITIES);
      } else {
        System.setProperty(AUTHORITIES, before);
      }
    }
  }
}
