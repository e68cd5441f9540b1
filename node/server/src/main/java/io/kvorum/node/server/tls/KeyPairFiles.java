package io.kvorum.node.server.tls;

import io.kvorum.node.server.config.StartFailure;
import io.kvorum.node.trust.Der;
import io.kvorum.node.trust.ShownChain;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.RSAPrivateKey;
import java.security.interfaces.RSAPublicKey;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A certificate chain and its key, read and compared.
record KeyPairFiles(List<X509Certificate> chain, PrivateKey key) {

  private static final Logger LOG = LoggerFactory.getLogger(KeyPairFiles.class);

  /// Reads both files and checks that they belong together.
  static KeyPairFiles read(String certificateFlag, String certificate, String keyFlag, String key) {
    NativeCrypto.prefer();
    var pair =
        new KeyPairFiles(
            ShownChain.of(PemFile.read(certificateFlag, certificate).certificates()),
            PemFile.read(keyFlag, key).key());
    pair.requireMatch(certificateFlag + "=" + certificate, keyFlag + "=" + key);
    pair.warnUnlessValid(certificateFlag + "=" + certificate);
    return pair;
  }

  private X509Certificate leaf() {
    return chain.getFirst();
  }

  private void requireMatch(String certificate, String keyFile) {
    if (!isKeyOfLeaf()) {
      throw StartFailure.configuration(
          keyFile
              + " is not the key of "
              + certificate
              + " ("
              + leaf().getSubjectX500Principal()
              + ")");
    }
  }

  /// What both files say is compared where that is enough: a signature takes a tenth of a second in
  /// a JVM that has just begun.
  private boolean isKeyOfLeaf() {
    if (key instanceof RSAPrivateKey rsa && leaf().getPublicKey() instanceof RSAPublicKey shown) {
      return rsa.getModulus().equals(shown.getModulus());
    }
    return ownPublicPart()
        .map(part -> Arrays.equals(part, publicBits(leaf().getPublicKey())))
        .orElseGet(this::signsForLeaf);
  }

  /// The public key that most tools write into the file of an elliptic curve's private one.
  private Optional<byte[]> ownPublicPart() {
    if (!(key instanceof ECPrivateKey)) {
      return Optional.empty();
    }
    // PKCS #8 holds the version, the algorithm, and the key as SEC 1 has it.
    byte[] sec1 = Der.decode(Der.decode(key.getEncoded()).getFirst().content()).get(2).content();
    return Der.decode(Der.decode(sec1).getFirst().content()).stream()
        .filter(part -> part.tag() == Der.PUBLIC_KEY)
        .map(part -> Der.decode(part.content()).getFirst().content())
        .findFirst();
  }

  private static byte[] publicBits(PublicKey key) {
    return Der.decode(Der.decode(key.getEncoded()).getFirst().content()).getLast().content();
  }

  private boolean signsForLeaf() {
    byte[] probe = {1, 2, 3};
    try {
      Signature signature = Signature.getInstance(algorithm());
      signature.initSign(key);
      signature.update(probe);
      byte[] signed = signature.sign();
      signature.initVerify(leaf().getPublicKey());
      signature.update(probe);
      return signature.verify(signed);
    } catch (GeneralSecurityException _) {
      // A key of another kind fails already when it signs or verifies.
      return false;
    }
  }

  private String algorithm() {
    return switch (leaf().getPublicKey().getAlgorithm()) {
      case "EC" -> "SHA256withECDSA";
      case "RSA" -> "SHA256withRSA";
      case String other -> other;
    };
  }

  /// Who is shown it decides. After a loss of power the clock may be wrong for a while, and a
  /// member that did not start would not be there when it is right again.
  private void warnUnlessValid(String certificate) {
    Instant now = Instant.now();
    if (now.isAfter(leaf().getNotAfter().toInstant())) {
      LOG.warn(
          "{} expired at {}: others refuse it; issue a new one, or check this machine's clock",
          certificate,
          leaf().getNotAfter().toInstant());
    } else if (now.isBefore(leaf().getNotBefore().toInstant())) {
      LOG.warn(
          "{} is valid only from {}: others refuse it; check this machine's clock",
          certificate,
          leaf().getNotBefore().toInstant());
    }
  }
}
