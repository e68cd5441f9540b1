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
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/// Reads PEM text: certificates, and unencrypted keys in the common formats.
///
/// Error messages omit their subject ("holds no certificate"), so that callers can add the file
/// name.
public final class Pem {

  /// Header lines such as `Comment: text` may stand before the body. No part of a block matches the
  /// start of another, so the time is linear.
  private static final Pattern BLOCK =
      Pattern.compile(
          "-----BEGIN ([A-Z0-9 ]+)-----\\s*+(?:[\\w-]++:(?:(?!-----).)*+\\s*+)*+([^-]*+)-----END \\1-----");

  private static final List<String> ALGORITHMS = List.of("RSA", "EC", "EdDSA");

  static {
    NamelessCertificates.install();
  }

  private Pem() {}

  /// All certificates in the order of the text, at least one.
  public static List<X509Certificate> certificates(String text) throws CertificateException {
    var certificates = new ArrayList<X509Certificate>();
    Matcher block = BLOCK.matcher(text);
    while (block.find()) {
      if (block.group(1).equals("CERTIFICATE")) {
        certificates.add(certificate(block.group(2)));
      }
    }
    if (certificates.isEmpty()) {
      throw new CertificateException("holds no certificate (expected -----BEGIN CERTIFICATE-----)");
    }
    return certificates;
  }

  /// Encodes one PEM block, such as a `CERTIFICATE` or a `PRIVATE KEY`.
  public static String text(String what, byte[] bytes) {
    String body =
        Base64.getMimeEncoder(64, "\n".getBytes(StandardCharsets.US_ASCII)).encodeToString(bytes);
    return "-----BEGIN %s-----\n%s\n-----END %s-----\n".formatted(what, body, what);
  }

  /// The first private key of the text.
  public static PrivateKey privateKey(String text) throws InvalidKeyException {
    Matcher block = BLOCK.matcher(text);
    while (block.find()) {
      String body = block.group(2);
      boolean encrypted = block.group().contains("Proc-Type: 4,ENCRYPTED");
      switch (encrypted ? "ENCRYPTED PRIVATE KEY" : block.group(1)) {
        case "PRIVATE KEY" -> {
          return fromPkcs8(bytes(body));
        }
        case "RSA PRIVATE KEY" -> {
          return fromPkcs8(TraditionalKeys.rsaPrivate(bytes(body)));
        }
        case "EC PRIVATE KEY" -> {
          return fromPkcs8(TraditionalKeys.ecPrivate(bytes(body)));
        }
        case "ENCRYPTED PRIVATE KEY" ->
            throw new InvalidKeyException(
                "is encrypted: decrypt it first, because there is no password prompt");
        case String _ -> {}
      }
    }
    throw new InvalidKeyException("holds no private key (expected -----BEGIN PRIVATE KEY-----)");
  }

  /// The first public key of the text, alone or in a certificate.
  public static PublicKey publicKey(String text) throws GeneralSecurityException {
    Matcher block = BLOCK.matcher(text);
    while (block.find()) {
      String body = block.group(2);
      switch (block.group(1)) {
        case "CERTIFICATE" -> {
          return certificate(body).getPublicKey();
        }
        case "PUBLIC KEY" -> {
          return fromX509(bytes(body));
        }
        case "RSA PUBLIC KEY" -> {
          return fromX509(TraditionalKeys.rsaPublic(bytes(body)));
        }
        case String _ -> {}
      }
    }
    throw new InvalidKeyException("holds no public key (expected -----BEGIN PUBLIC KEY-----)");
  }

  private static X509Certificate certificate(String body) throws CertificateException {
    try {
      return (X509Certificate)
          CertificateFactory.getInstance("X.509")
              .generateCertificate(new ByteArrayInputStream(bytes(body)));
    } catch (CertificateException e) {
      throw new CertificateException("holds a damaged certificate: " + e.getMessage(), e);
    } catch (InvalidKeyException e) {
      throw new CertificateException(e.getMessage(), e);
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

  private static byte[] bytes(String base64) throws InvalidKeyException {
    try {
      return Base64.getMimeDecoder().decode(base64);
    } catch (IllegalArgumentException e) {
      throw new InvalidKeyException("holds a block that is not base64", e);
    }
  }

  /// The TLS context of a server that presents the chain in one file, with the key in another.
  public static SSLContext serverContext(Path chain, Path key)
      throws IOException, GeneralSecurityException {
    return serverContext(
        certificates(Files.readString(chain)), privateKey(Files.readString(key)), null);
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
