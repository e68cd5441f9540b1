package io.kvorum.node.net.tls;

/// Makes this JVM's TLS servers ignore the host name that a client sends (SNI).
///
/// The JDK aborts the handshake if the name has an underscore or a trailing dot. Go's clients and
/// curl send such names. A port has only one certificate, so the name is not needed.
public final class ServerNames {

  private static final String DISABLED_EXTENSIONS = "jdk.tls.server.disableExtensions";
  private static final String EXTENSION = "server_name";

  private ServerNames() {}

  /// Must be called before the first handshake as a server, when the JDK reads the setting.
  public static synchronized void ignore() {
    String before = System.getProperty(DISABLED_EXTENSIONS, "");
    if (!before.contains(EXTENSION)) {
      System.setProperty(
          DISABLED_EXTENSIONS, before.isEmpty() ? EXTENSION : before + "," + EXTENSION);
    }
  }
}
