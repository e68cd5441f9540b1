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

/// Checks whether a private key matches a certificate's public key.
public record KeyMatch(PrivateKey key, PublicKey certified) {

  /// Compares the key material where possible, because a signature takes 100 ms on a cold JVM.
  public boolean holds() {
    if (key instanceof RSAPrivateKey rsa && certified instanceof RSAPublicKey shown) {
      return rsa.getModulus().equals(shown.getModulus());
    }
    return ownPublicPart()
        .map(part -> Arrays.equals(part, publicBits(certified)))
        .orElseGet(this::signs);
  }

  /// Returns the public key that most tools embed in an EC private key.
  private Optional<byte[]> ownPublicPart() {
    if (!(key instanceof ECPrivateKey)) {
      return Optional.empty();
    }
    // PKCS #8 holds the version, the algorithm, and the key in SEC 1 format.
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
      // A key of another type already fails to sign or verify.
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
