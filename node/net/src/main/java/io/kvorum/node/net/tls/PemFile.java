package io.kvorum.node.net.tls;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAPrivateCrtKey;
import java.security.spec.RSAPublicKeySpec;
import java.util.List;
import java.util.function.Function;

/// A PEM file that a flag names. Every error names the flag and the file.
public final class PemFile {

  private final String flag;
  private final String path;
  private final String text;
  private final Function<String, RuntimeException> failure;

  private PemFile(
      String flag, String path, String text, Function<String, RuntimeException> failure) {
    this.flag = flag;
    this.path = path;
    this.text = text;
    this.failure = failure;
  }

  /// Reads the file that a flag names.
  ///
  /// @param failure turns an error message into the exception that the program reports
  public static PemFile read(String flag, String path, Function<String, RuntimeException> failure) {
    try {
      return new PemFile(flag, path, Pem.read(Path.of(path)), failure);
    } catch (NoSuchFileException _) {
      throw failure.apply(flag + "=" + path + ": no such file");
    } catch (IOException e) {
      throw failure.apply(flag + "=" + path + ": cannot be read: " + e.getMessage());
    }
  }

  public List<X509Certificate> certificates() {
    return in(Pem::certificates);
  }

  public PrivateKey key() {
    return in(Pem::privateKey);
  }

  /// The public key, alone or in a certificate.
  public PublicKey publicKey() {
    return in(Pem::publicKey);
  }

  /// Derives the public key from an RSA private key. Other key types do not support that here.
  public PublicKey publicKeyOfPrivate() {
    if (key() instanceof RSAPrivateCrtKey rsa) {
      try {
        return KeyFactory.getInstance("RSA")
            .generatePublic(new RSAPublicKeySpec(rsa.getModulus(), rsa.getPublicExponent()));
      } catch (GeneralSecurityException e) {
        throw failure("holds a damaged RSA key: " + e.getMessage());
      }
    }
    throw failure("is not an RSA key, so its public key cannot be derived: set pub-key as well");
  }

  private interface Reading<T> {
    T of(String text) throws GeneralSecurityException;
  }

  private <T> T in(Reading<T> reading) {
    try {
      return reading.of(text);
    } catch (GeneralSecurityException e) {
      throw failure(String.valueOf(e.getMessage()));
    }
  }

  private RuntimeException failure(String what) {
    return failure.apply(flag + "=" + path + " " + what);
  }
}
