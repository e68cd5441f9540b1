package io.kvorum.operator.tls;

import io.fabric8.kubernetes.api.model.Pod;
import io.kvorum.node.net.tls.Trust;
import io.kvorum.operator.pods.MemberArguments;
import io.kvorum.operator.pods.Plane;
import io.kvorum.operator.pods.PodTemplate;
import io.kvorum.operator.store.MemberEndpoint.Certificates;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.GeneralSecurityException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.util.List;
import java.util.function.Predicate;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;

/// Uses TLS handshakes to find out which CAs each member trusts and which certificate it presents.
record Handshakes(Plane plane, List<Pod> pods) implements Rotation.Evidence {

  private static final int TIMEOUT_MILLIS = 2_000;

  @Override
  public List<String> notAccepting(Certificates next) throws GeneralSecurityException {
    return failing(next, _ -> true);
  }

  @Override
  public List<String> notShowing(Certificates next) throws GeneralSecurityException {
    return failing(next, next.chain("tls.crt").getFirst()::equals);
  }

  private List<String> failing(Certificates own, Predicate<Certificate> expected)
      throws GeneralSecurityException {
    try {
      // No data is sent, so the server need not be verified.
      var tls =
          (JdkSslContext)
              SslContextBuilder.forClient()
                  .sslProvider(SslProvider.JDK)
                  .trustManager(Trust.anyCertificate(_ -> {}))
                  .keyManager(own.privateKey(), own.chain("tls.crt"))
                  .build();
      return pods.stream()
          .filter(this::listens)
          .filter(pod -> !passes(tls.context(), pod, expected))
          .map(pod -> pod.getMetadata().getName())
          .sorted()
          .toList();
    } catch (SSLException e) {
      throw new CertificateException(
          "Secret %s cannot be used: %s".formatted(own.secret(), e.getMessage()), e);
    }
  }

  private boolean listens(Pod pod) {
    return pod.getStatus() != null
        && pod.getStatus().getPodIP() != null
        && (plane == Plane.PEER
            ? MemberArguments.encryptsToPeers(pod)
            : !PodTemplate.secret(pod, plane).isEmpty());
  }

  /// A member that is not running fails the check, because it may be loading the old files right
  /// now.
  private boolean passes(SSLContext tls, Pod pod, Predicate<Certificate> expected) {
    try (var socket = (SSLSocket) tls.getSocketFactory().createSocket()) {
      // With TLS 1.3, the client's handshake completes before the server verifies its certificate.
      socket.setEnabledProtocols(new String[] {"TLSv1.2"});
      socket.setSoTimeout(TIMEOUT_MILLIS);
      socket.connect(
          new InetSocketAddress(pod.getStatus().getPodIP(), plane.port()), TIMEOUT_MILLIS);
      socket.startHandshake();
      return expected.test(socket.getSession().getPeerCertificates()[0]);
    } catch (IOException _) {
      return false;
    }
  }
}
