package io.kvorum.node.transport.tls;

import io.kvorum.node.net.tls.CertificateRules;
import io.kvorum.node.transport.logging.RejectionLog;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslContext;
import java.net.SocketAddress;
import java.nio.channels.ClosedChannelException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLProtocolException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/// The TLS of listeners: their context, and a check of the client after the handshake.
///
/// The handshake is not enough, because the JDK does not verify a client that resumes a session. A
/// revoked or expired certificate would keep working as long as its session can be resumed.
public final class ServerTls {

  private final CurrentTls current;
  private final CertificateRules rules;
  private final boolean requireCertificate;

  ServerTls(CurrentTls current, CertificateRules rules, boolean requireCertificate) {
    this.current = current;
    this.rules = rules;
    this.requireCertificate = requireCertificate;
  }

  /// Returns the context for the next connection.
  public SslContext context() {
    return current.context();
  }

  /// As [CurrentTls#watch].
  public void watch(Channel connection) {
    current.watch(connection);
  }

  /// Whether clients must present a certificate.
  public boolean requiresCertificate() {
    return requireCertificate;
  }

  /// Checks a connection after its handshake. Logs and returns the reason to reject it, or returns
  /// null.
  ///
  /// @param remote the client's address
  public @Nullable String rejection(SSLSession session, @Nullable SocketAddress remote) {
    String rejection = rejection(session);
    if (rejection != null) {
      RejectionLog.CONNECTIONS.record(remote, rejection);
    }
    return rejection;
  }

  /// Records a failed handshake. A plain disconnect, as from port scans and probes, is ignored.
  public static void failed(@Nullable SocketAddress remote, Throwable cause) {
    if (!(cause instanceof ClosedChannelException)) {
      RejectionLog.CONNECTIONS.record(remote, describe(cause));
    }
  }

  /// Returns a failed handshake's message, with its cause. The JDK calls a client's alert an
  /// "Unexpected exception", and only the cause names it.
  static String describe(Throwable failure) {
    Throwable cause = failure.getCause();
    return failure instanceof SSLProtocolException && cause != null
        ? failure.getMessage() + ": " + cause.getMessage()
        : String.valueOf(failure.getMessage());
  }

  private @Nullable String rejection(SSLSession session) {
    try {
      Certificate[] shown = session.getPeerCertificates();
      var chain = Arrays.copyOf(shown, shown.length, X509Certificate[].class);
      for (X509Certificate certificate : chain) {
        certificate.checkValidity();
      }
      rules.check(chain);
      return null;
    } catch (SSLPeerUnverifiedException noCertificate) {
      return requireCertificate ? "no certificate was presented" : null;
    } catch (CertificateException | ArrayStoreException e) {
      return String.valueOf(e.getMessage());
    }
  }
}
