package io.kvorum.node.transport.tls;

/// Speeds up the loading of Netty's JDK TLS classes.
///
/// Their initializers create default contexts, only to query their capabilities. That reads the
/// JVM's whole trust store, which takes longer than all other TLS setup at start.
final class NettyTls {

  private static final String AUTHORITIES = "javax.net.ssl.trustStore";

  private NettyTls() {}

  /// Loads the classes with the trust store disabled. Later contexts use it as usual.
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
