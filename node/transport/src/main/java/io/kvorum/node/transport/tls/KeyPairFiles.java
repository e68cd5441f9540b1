package io.kvorum.node.transport.tls;

import io.kvorum.node.config.StartFailure;
import io.kvorum.node.net.tls.KeyMatch;
import io.kvorum.node.net.tls.PemFile;
import io.kvorum.node.net.tls.PresentedChain;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A certificate chain and its matching key.
record KeyPairFiles(List<X509Certificate> chain, PrivateKey key) {

  private static final Logger LOG = LoggerFactory.getLogger(KeyPairFiles.class);

  /// Reads both files and checks that they belong together.
  static KeyPairFiles read(String certificateFlag, String certificate, String keyFlag, String key) {
    NativeCrypto.prefer();
    var pair =
        new KeyPairFiles(
            PresentedChain.of(
                PemFile.read(certificateFlag, certificate, StartFailure::configuration)
                    .certificates()),
            PemFile.read(keyFlag, key, StartFailure::configuration).key());
    pair.requireMatch(certificateFlag + "=" + certificate, keyFlag + "=" + key);
    pair.warnUnlessValid(certificateFlag + "=" + certificate);
    return pair;
  }

  private X509Certificate leaf() {
    return chain.getFirst();
  }

  private void requireMatch(String certificate, String keyFile) {
    if (!new KeyMatch(key, leaf().getPublicKey()).holds()) {
      throw StartFailure.configuration(
          keyFile
              + " does not match the certificate in "
              + certificate
              + " ("
              + leaf().getSubjectX500Principal()
              + ")");
    }
  }

  /// Warns if the certificate is expired or not valid yet. It does not fail: after a power loss the
  /// clock may be wrong for a while, and a member that refused to start would stay down.
  private void warnUnlessValid(String certificate) {
    Instant now = Instant.now();
    if (now.isAfter(leaf().getNotAfter().toInstant())) {
      LOG.warn(
          "{} expired at {}: clients and peers will reject it; issue a new one, or"
              + " check this machine's clock",
          certificate,
          leaf().getNotAfter().toInstant());
    } else if (now.isBefore(leaf().getNotBefore().toInstant())) {
      LOG.warn(
          "{} is valid only from {}: clients and peers will reject it; check this machine's clock",
          certificate,
          leaf().getNotBefore().toInstant());
    }
  }
}
