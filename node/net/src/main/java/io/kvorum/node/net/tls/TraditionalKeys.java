package io.kvorum.node.net.tls;

import java.io.IOException;
import java.security.InvalidKeyException;
import java.util.Arrays;
import java.util.Optional;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.ASN1Object;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.ASN1Primitive;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.DERNull;
import org.bouncycastle.asn1.DERSequence;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;

/// Converts keys in the formats PKCS #1 (RSA) and SEC 1 (EC) to those that the JDK reads.
///
/// This is not part of [Pem], so that a program without such keys does not load Bouncy Castle.
final class TraditionalKeys {

  private static final AlgorithmIdentifier RSA =
      new AlgorithmIdentifier(PKCSObjectIdentifiers.rsaEncryption, DERNull.INSTANCE);

  private TraditionalKeys() {}

  /// Converts a key in either format; empty if it is in neither. After the version, PKCS #1 has a
  /// number, and SEC 1 has a string of bytes.
  static Optional<byte[]> anyPrivate(byte[] encoded) throws InvalidKeyException {
    ASN1Encodable second;
    try {
      second = ASN1Sequence.getInstance(encoded).getObjectAt(1);
    } catch (RuntimeException _) {
      return Optional.empty();
    }
    return switch (second) {
      case ASN1Integer _ -> Optional.of(rsaPrivate(encoded));
      case ASN1OctetString _ -> Optional.of(ecPrivate(encoded));
      case ASN1Encodable _ -> Optional.empty();
    };
  }

  private static byte[] rsaPrivate(byte[] pkcs1) throws InvalidKeyException {
    return converted("RSA", () -> new PrivateKeyInfo(RSA, ASN1Primitive.fromByteArray(pkcs1)));
  }

  static byte[] rsaPublic(byte[] pkcs1) throws InvalidKeyException {
    return converted("RSA", () -> new SubjectPublicKeyInfo(RSA, pkcs1));
  }

  /// Go ignores unknown elements after the curve, and Bouncy Castle's class for SEC 1 rejects them.
  /// So this keeps only the version, the secret and the curve.
  private static byte[] ecPrivate(byte[] sec1) throws InvalidKeyException {
    return converted(
        "EC",
        () -> {
          ASN1Encodable[] elements = ASN1Sequence.getInstance(sec1).toArray();
          ECPrivateKey key =
              ECPrivateKey.getInstance(
                  new DERSequence(Arrays.copyOf(elements, Math.min(elements.length, 3))));
          ASN1Object curve = key.getParametersObject();
          if (curve == null) {
            throw new InvalidKeyException("holds an EC key that does not name its curve");
          }
          return new PrivateKeyInfo(
              new AlgorithmIdentifier(X9ObjectIdentifiers.id_ecPublicKey, curve), key);
        });
  }

  private interface Conversion {
    ASN1Object run() throws IOException, InvalidKeyException;
  }

  private static byte[] converted(String kind, Conversion conversion) throws InvalidKeyException {
    try {
      return conversion.run().getEncoded();
    } catch (IOException | RuntimeException e) {
      // Bouncy Castle reports malformed input by several unchecked exceptions.
      throw new InvalidKeyException("holds a damaged " + kind + " key", e);
    }
  }
}
