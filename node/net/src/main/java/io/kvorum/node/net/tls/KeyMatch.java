package io.kvorum.node.net.tls;

import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.interfaces.RSAPrivateKey;
import java.security.interfaces.RSAPublicKey;

/// Checks whether a private key matches a certificate's public key.
public record KeyMatch(PrivateKey key, PublicKey certified) {

  /// RSA keys are compared by their modulus, which is faster than a signature.
  public boolean holds() {
    if (key instanceof RSAPrivateKey rsa && certified instanceof RSAPublicKey shown) {
      return rsa.getModulus().equals(shown.getModulus());
    }
    return signs();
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
