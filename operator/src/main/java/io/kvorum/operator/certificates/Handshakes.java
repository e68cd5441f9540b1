package io.kvorum.operator.certificates;

import io.fabric8.kubernetes.api.model.Pod;
import io.kvorum.node.net.tls.Trust;
import io.kvorum.operator.model.Plane;
import io.kvorum.operator.objects.MemberArguments;
import io.kvorum.operator.objects.PodTemplate;
import io.kvorum.operator.store.MemberEndpoint.Certificates;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/// Uses TLS handshakes to find out which CAs each member trusts and which certificate it presents.
record Handshakes(Plane plane, List<Pod> pods) {

  private static final int TIMEOUT_MILLIS = 2_000;

  /// A member presents its certificate before it accepts or rejects the operator's.
  private record Handshake(@Nullable X509Certificate shown, boolean isAccepted) {}

  /// The members that do not trust the CA of this certificate yet.
  List<String> notAccepting(Certificates next) throws GeneralSecurityException {
    return failing(next, Handshake::isAccepted);
  }

  /// The members that do not present this certificate yet.
  List<String> notShowing(Certificates next) throws GeneralSecurityException {
    X509Certificate leaf = next.chain("tls.crt").getFirst();
    return failing(next, each -> leaf.equals(each.shown()));
  }

  /// The members that are seen to present another certificate.
  List<String> showingAnother(Certificates next) throws GeneralSecurityException {
    X509Certificate leaf = next.chain("tls.crt").getFirst();
    return failing(next, each -> each.shown() == null || leaf.equals(each.shown()));
  }

  /// The members that are seen to present other names than this certificate has.
  List<String> showingOtherNames(Certificates next) throws GeneralSecurityException {
    Set<String> names = OperatorCa.names(next.chain("tls.crt").getFirst());
    return failing(next, each -> each.shown() == null || hasNames(each.shown(), names));
  }

  private static boolean hasNames(X509Certificate certificate, Set<String> names) {
    try {
      return OperatorCa.names(certificate).equals(names);
    } catch (CertificateException _) {
      return false;
    }
  }

  private List<String> failing(Certificates own, Predicate<Handshake> expected)
      throws GeneralSecurityException {
    var shown = new AtomicReference<@Nullable X509Certificate>();
    try {
      // No data is sent, so the server need not be verified.
      var tls =
          (JdkSslContext)
              SslContextBuilder.forClient()
                  .sslProvider(SslProvider.JDK)
                  .trustManager(Trust.anyCertificate(chain -> shown.set(chain[0])))
                  .keyManager(own.privateKey(), own.chain("tls.crt"))
                  .build();
      return pods.stream()
          .filter(this::listens)
          .filter(pod -> {
            boolean isAccepted = connects(tls.context(), pod);
            return !expected.test(new Handshake(shown.getAndSet(null), isAccepted));
          })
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
            : PodTemplate.secret(pod, plane).isPresent());
  }

  /// Whether the handshake succeeds. A rotation also waits for a member that does not answer,
  /// because it may be loading the old files right now.
  private boolean connects(SSLContext tls, Pod pod) {
    try (var socket = (SSLSocket) tls.getSocketFactory().createSocket()) {
      // With TLS 1.3, the client's handshake completes before the server verifies its certificate.
      socket.setEnabledProtocols(new String[] {"TLSv1.2"});
      socket.setSoTimeout(TIMEOUT_MILLIS);
      socket.connect(
          new InetSocketAddress(pod.getStatus().getPodIP(), plane.port()), TIMEOUT_MILLIS);
      socket.startHandshake();
      return true;
    } catch (IOException _) {
      return false;
    }
  }
}
