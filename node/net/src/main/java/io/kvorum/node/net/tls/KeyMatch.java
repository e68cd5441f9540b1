package io.kvorum.node.net.tls;

import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.RSAPrivateKey;
import java.security.interfaces.RSAPublicKey;
import java.util.Arrays;
import java.util.Optional;

/// Whether a private key belongs to the public one of a certificate.
public record KeyMatch(PrivateKey key, PublicKey certified) {

  /// What both keys say is compared where that is enough: a signature takes a tenth of a second in
  /// a JVM that has just begun.
  public boolean holds() {
    if (key instanceof RSAPrivateKey rsa && certified instanceof RSAPublicKey shown) {
      return rsa.getModulus().equals(shown.getModulus());
    }
    return ownPublicPart()
        .map(part -> Arrays.equals(part, publicBits(certified)))
        .orElseGet(this::signs);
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

  private boolean signs() {
    byte[] probe = {1, 2, 3};
    try {
      Signature signature = Signature.getInstance(algorithm());
      signature.initSign(key);
      signature.update(probe);
      byte[] signed = signature.sign();
      signature.initVerify(certified);
      signature.update(probe);
      return signature.verify(signed);
    } catch (GeneralSecurityException _) {
      // A key of another kind fails already when it signs or verifies.
      return false;
    }
  }

  private String algorithm() {
    return switch (certified.getAlgorithm()) {
      case "EC" -> "SHA256withECDSA";
      case "RSA" -> "SHA256withRSA";
      case String other -> other;
    };
  }
}
