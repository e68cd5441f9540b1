package io.kvorum.node.runtime.tls;

import io.kvorum.node.net.tls.CertificateRules;
import io.kvorum.node.runtime.logging.RefusalLog;
import io.netty.handler.ssl.SslContext;
import java.net.SocketAddress;
import java.nio.channels.ClosedChannelException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.function.Supplier;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/// TLS of listeners: what they show, and who may stay when the handshake is over.
///
/// The handshake alone does not decide: of a client that resumes an earlier session the JDK asks
/// nothing, so a certificate that was revoked meanwhile, or has expired, would go on for as long as
/// the session may be resumed.
public final class ServerTls {

  private final Supplier<SslContext> contexts;
  private final CertificateRules rules;
  private final boolean requireCertificate;

  ServerTls(Supplier<SslContext> contexts, CertificateRules rules, boolean requireCertificate) {
    this.contexts = contexts;
    this.rules = rules;
    this.requireCertificate = requireCertificate;
  }

  /// For the next connection.
  public SslContext context() {
    return contexts.get();
  }

  /// Whether nobody is served without a certificate.
  public boolean requiresCertificate() {
    return requireCertificate;
  }

  /// Why a connection whose handshake is over must not be served; null when it may. The log has it,
  /// too.
  ///
  /// @param remote the address it came from
  public @Nullable String refusal(SSLSession session, @Nullable SocketAddress remote) {
    String refusal = refusal(session);
    if (refusal != null) {
      RefusalLog.CONNECTIONS.note(remote, refusal);
    }
    return refusal;
  }

  /// Notes a handshake that failed. A client that just went away, as port scans and probes do, is
  /// none.
  public static void failed(@Nullable SocketAddress remote, Throwable cause) {
    if (!(cause instanceof ClosedChannelException)) {
      RefusalLog.CONNECTIONS.note(remote, String.valueOf(cause.getMessage()));
    }
  }

  private @Nullable String refusal(SSLSession session) {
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
