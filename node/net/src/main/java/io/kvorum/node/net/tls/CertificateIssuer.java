package io.kvorum.node.net.tls;

import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.spec.ECGenParameterSpec;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.List;
import javax.security.auth.x500.X500Principal;

/// Writes and signs X.509 certificates (RFC 5280) with keys on the curve P-256. The JDK has no
/// public way to do that.
///
/// @param name the subject of the issuer's own certificate
public record CertificateIssuer(X500Principal name, PrivateKey key) {

  /// From this year on, certificates use four-digit years.
  private static final int YEAR_OF_LONG_DATES = 2050;

  private static final byte[] ECDSA_WITH_SHA256 =
      Der.sequence(oid(0x2A, 0x86, 0x48, 0xCE, 0x3D, 4, 3, 2));
  private static final byte[] BASIC_CONSTRAINTS = oid(0x55, 0x1D, 0x13);
  private static final byte[] KEY_USAGE = oid(0x55, 0x1D, 0x0F);
  private static final byte[] EXTENDED_KEY_USAGE = oid(0x55, 0x1D, 0x25);
  private static final byte[] ALTERNATIVE_NAMES = oid(0x55, 0x1D, 0x11);
  private static final byte[] SERVER_AUTH = oid(0x2B, 6, 1, 5, 5, 7, 3, 1);
  private static final byte[] CLIENT_AUTH = oid(0x2B, 6, 1, 5, 5, 7, 3, 2);
  private static final byte[] CRITICAL = Der.encode(Der.BOOLEAN, new byte[] {(byte) 0xFF});

  private static final byte[] SUBJECT_KEY = oid(0x55, 0x1D, 0x0E);
  private static final byte[] AUTHORITY_KEY = oid(0x55, 0x1D, 0x23);
  private static final int KEY_ID = 0x80;

  /// The subject, key and validity period of a certificate.
  public record Subject(X500Principal name, PublicKey key, Instant from, Instant until) {}

  public static KeyPair newKeys() throws GeneralSecurityException {
    var generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(new ECGenParameterSpec("secp256r1"));
    return generator.generateKeyPair();
  }

  /// Issues a CA certificate, as PEM.
  public String authority(Subject subject) throws GeneralSecurityException {
    byte[] signsCertificates = bits(1, new byte[] {0x06});
    return sign(
        subject,
        Der.sequence(
            Der.sequence(KEY_USAGE, CRITICAL, Der.encode(Der.OCTETS, signsCertificates)),
            Der.sequence(
                BASIC_CONSTRAINTS, CRITICAL, Der.encode(Der.OCTETS, Der.sequence(CRITICAL))),
            Der.sequence(
                SUBJECT_KEY, Der.encode(Der.OCTETS, Der.encode(Der.OCTETS, id(subject.name()))))));
  }

  /// Issues a certificate for servers and clients, as PEM.
  ///
  /// @param hosts names and addresses; if empty, it is only a client certificate
  public String leaf(Subject subject, List<String> hosts) throws GeneralSecurityException {
    byte[] signsAndEnciphers = bits(5, new byte[] {(byte) 0xA0});
    byte[] uses =
        hosts.isEmpty() ? Der.sequence(CLIENT_AUTH) : Der.sequence(SERVER_AUTH, CLIENT_AUTH);
    return sign(
        subject,
        Der.sequence(
            Der.sequence(KEY_USAGE, CRITICAL, Der.encode(Der.OCTETS, signsAndEnciphers)),
            Der.sequence(EXTENDED_KEY_USAGE, Der.encode(Der.OCTETS, uses)),
            Der.sequence(BASIC_CONSTRAINTS, CRITICAL, Der.encode(Der.OCTETS, Der.sequence())),
            Der.sequence(
                AUTHORITY_KEY, Der.encode(Der.OCTETS, Der.sequence(Der.encode(KEY_ID, id(name))))),
            hosts.isEmpty()
                ? new byte[0]
                : Der.sequence(ALTERNATIVE_NAMES, Der.encode(Der.OCTETS, names(hosts)))));
  }

  /// Returns a CA's key identifier, which strict clients such as Python's require. It is derived
  /// from the name, so a CA with a new key needs a new name.
  private static byte[] id(X500Principal authority) throws GeneralSecurityException {
    return MessageDigest.getInstance("SHA-256").digest(authority.getEncoded());
  }

  private String sign(Subject subject, byte[] extensions) throws GeneralSecurityException {
    byte[] content =
        Der.sequence(
            Der.encode(Der.TAGGED, Der.encode(Der.INTEGER, new byte[] {2})),
            Der.encode(Der.INTEGER, new BigInteger(127, new SecureRandom()).toByteArray()),
            ECDSA_WITH_SHA256,
            name.getEncoded(),
            Der.sequence(date(subject.from()), date(subject.until())),
            subject.name().getEncoded(),
            subject.key().getEncoded(),
            Der.encode(Der.TAGGED | 3, extensions));
    var signature = Signature.getInstance("SHA256withECDSA");
    signature.initSign(key);
    signature.update(content);
    return Pem.text(
        "CERTIFICATE", Der.sequence(content, ECDSA_WITH_SHA256, bits(0, signature.sign())));
  }

  private static byte[] date(Instant instant) {
    ZonedDateTime time = instant.atZone(ZoneOffset.UTC);
    boolean isLong = time.getYear() >= YEAR_OF_LONG_DATES;
    String text =
        DateTimeFormatter.ofPattern(isLong ? "yyyyMMddHHmmss'Z'" : "yyMMddHHmmss'Z'").format(time);
    return Der.encode(
        isLong ? Der.LONG_DATE : Der.SHORT_DATE, text.getBytes(StandardCharsets.US_ASCII));
  }

  private static byte[] names(List<String> hosts) {
    var names = new ByteArrayOutputStream();
    for (String host : hosts) {
      names.writeBytes(name(host));
    }
    return Der.encode(Der.SEQUENCE, names.toByteArray());
  }

  private static byte[] name(String host) {
    try {
      return Der.encode(Der.ADDRESS_NAME, InetAddress.ofLiteral(host).getAddress());
    } catch (IllegalArgumentException noAddress) {
      return Der.encode(Der.HOST_NAME, host.getBytes(StandardCharsets.US_ASCII));
    }
  }

  private static byte[] bits(int unused, byte[] bytes) {
    var content = new ByteArrayOutputStream();
    content.write(unused);
    content.writeBytes(bytes);
    return Der.encode(Der.BITS, content.toByteArray());
  }

  private static byte[] oid(int... bytes) {
    var content = new ByteArrayOutputStream();
    for (int value : bytes) {
      content.write(value);
    }
    return Der.encode(Der.OBJECT_ID, content.toByteArray());
  }
}
