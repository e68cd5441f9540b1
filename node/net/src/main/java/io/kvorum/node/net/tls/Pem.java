package io.kvorum.node.net.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.KeySpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/// Reads PEM text: certificates, and unencrypted keys in the common formats.
///
/// Error messages omit their subject ("holds no certificate"), so that callers can add the file
/// name.
public final class Pem {

  /// Old versions of OpenSSL wrote the second.
  private static final List<String> CERTIFICATE_TYPES = List.of("CERTIFICATE", "X509 CERTIFICATE");

  private static final List<String> ALGORITHMS = List.of("RSA", "EC", "EdDSA");

  static {
    NamelessCertificates.install();
  }

  private Pem() {}

  /// The text of a PEM file. Its comments may be in any encoding.
  public static String read(Path file) throws IOException {
    return Files.readString(file, StandardCharsets.ISO_8859_1);
  }

  /// All certificates in the order of the text, at least one.
  public static List<X509Certificate> certificates(String text) throws CertificateException {
    var certificates = new ArrayList<X509Certificate>();
    PemBlocks found = PemBlocks.of(text);
    for (PemBlocks.Block block : found.blocks()) {
      if (CERTIFICATE_TYPES.contains(block.type())) {
        certificates.add(certificate(block.bytes()));
      }
    }
    if (certificates.isEmpty()) {
      throw new CertificateException(found.lacks("certificate", "CERTIFICATE"));
    }
    return certificates;
  }

  /// Encodes one PEM block, such as a `CERTIFICATE` or a `PRIVATE KEY`.
  public static String text(String what, byte[] bytes) {
    String body =
        Base64.getMimeEncoder(64, "\n".getBytes(StandardCharsets.US_ASCII)).encodeToString(bytes);
    return "-----BEGIN %s-----\n%s\n-----END %s-----\n".formatted(what, body, what);
  }

  /// The first private key of the text. As in Go, its content decides its format, not its label.
  public static PrivateKey privateKey(String text) throws InvalidKeyException {
    PemBlocks found = PemBlocks.of(text);
    for (PemBlocks.Block block : found.blocks()) {
      if (block.encrypted() || block.type().equals("ENCRYPTED PRIVATE KEY")) {
        throw new InvalidKeyException(
            "is encrypted: decrypt it first, because there is no password prompt");
      }
      if (block.type().endsWith("PRIVATE KEY")) {
        try {
          return fromPkcs8(block.bytes());
        } catch (InvalidKeyException notPkcs8) {
          return fromPkcs8(TraditionalKeys.anyPrivate(block.bytes()).orElseThrow(() -> notPkcs8));
        }
      }
    }
    throw new InvalidKeyException(found.lacks("private key", "PRIVATE KEY"));
  }

  /// The first public key of the text, alone or in a certificate.
  public static PublicKey publicKey(String text) throws GeneralSecurityException {
    PemBlocks found = PemBlocks.of(text);
    for (PemBlocks.Block block : found.blocks()) {
      if (CERTIFICATE_TYPES.contains(block.type())) {
        return certificate(block.bytes()).getPublicKey();
      }
      if (block.type().endsWith("PUBLIC KEY")) {
        try {
          return fromX509(block.bytes());
        } catch (InvalidKeyException _) {
          return fromX509(TraditionalKeys.rsaPublic(block.bytes()));
        }
      }
    }
    throw new InvalidKeyException(found.lacks("public key", "PUBLIC KEY"));
  }

  private static X509Certificate certificate(byte[] encoded) throws CertificateException {
    try {
      return (X509Certificate)
          CertificateFactory.getInstance("X.509")
              .generateCertificate(new ByteArrayInputStream(encoded));
    } catch (CertificateException e) {
      throw new CertificateException("holds a damaged certificate: " + e.getMessage(), e);
    }
  }

  private static PrivateKey fromPkcs8(byte[] encoded) throws InvalidKeyException {
    return ofAnyKind(
        new PKCS8EncodedKeySpec(encoded),
        KeyFactory::generatePrivate,
        "holds a private key that is damaged or of an unknown kind");
  }

  private static PublicKey fromX509(byte[] encoded) throws InvalidKeyException {
    return ofAnyKind(
        new X509EncodedKeySpec(encoded),
        KeyFactory::generatePublic,
        "holds a public key that is damaged or of an unknown kind");
  }

  private interface Reading<K> {
    K read(KeyFactory factory, KeySpec encoded) throws InvalidKeySpecException;
  }

  private static <K> K ofAnyKind(KeySpec encoded, Reading<K> reading, String otherwise)
      throws InvalidKeyException {
    for (String algorithm : ALGORITHMS) {
      try {
        return reading.read(KeyFactory.getInstance(algorithm), encoded);
      } catch (InvalidKeySpecException _) {
        // The key has another algorithm. Try the next one, and fail below if none fits.
      } catch (GeneralSecurityException e) {
        throw new IllegalStateException("every JDK has " + algorithm, e);
      }
    }
    throw new InvalidKeyException(otherwise);
  }

  /// The TLS context of a server that presents the chain in one file, with the key in another.
  public static SSLContext serverContext(Path chain, Path key)
      throws IOException, GeneralSecurityException {
    return serverContext(certificates(read(chain)), privateKey(read(key)), null);
  }

  /// The TLS context of a server that presents a chain.
  ///
  /// @param clients checks the certificates of clients; null for the JVM's default
  public static SSLContext serverContext(
      List<X509Certificate> chain, PrivateKey key, @Nullable Trust clients)
      throws IOException, GeneralSecurityException {
    KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    store.setKeyEntry("server", key, new char[0], chain.toArray(new X509Certificate[0]));
    var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keys.init(store, new char[0]);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), clients == null ? null : new Trust[] {clients}, null);
    return context;
  }
}
