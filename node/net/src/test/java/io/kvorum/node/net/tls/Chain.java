package io.kvorum.node.net.tls;

import java.math.BigInteger;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.bouncycastle.asn1.ASN1EncodableVector;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.DERNull;
import org.bouncycastle.asn1.DERPrintableString;
import org.bouncycastle.asn1.DERSequence;
import org.bouncycastle.asn1.DERTaggedObject;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.GeneralSubtree;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.cert.X509v1CertificateBuilder;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.jspecify.annotations.Nullable;

/// Certificates as a text describes them, separated by ` ; `, each signed by the one before it:
///
/// ```
/// NAME [trusted|hidden] [by=NAME] [key=KIND|key=NAME] [from=DAYS] [until=DAYS] [sign=ALGORITHM]
///      [v1] [basic=none|no|yes|LENGTH] [keyusage=sign|cert] [usages=server,client,code,any]
///      [names=KIND:NAME,…] [permits=KIND:NAME,…] [excludes=KIND:NAME,…] [lax] [critical=OID]
///      [called=NAME] [printable] [nameless]
/// ```
///
/// The last one is shown first, then all others but those that are trusted or hidden. All but the
/// last are authorities unless `basic` says otherwise.
final class Chain {

  private static final Provider PROVIDER = new BouncyCastleProvider();
  private static final Map<String, KeyPair> RSA_KEYS = new HashMap<>();

  private final String organization;
  private final Map<String, Made> made = new LinkedHashMap<>();
  private long serial = 1;

  private record Made(Spec spec, X500Name name, KeyPair key, X509Certificate certificate) {}

  /// The words of a line.
  private record Spec(String name, Map<String, String> words) {

    static Spec of(String line) {
      var words = new LinkedHashMap<String, String>();
      String[] parts = line.trim().split("\\s+");
      for (String part : List.of(parts).subList(1, parts.length)) {
        int equals = part.indexOf('=');
        words.put(equals < 0 ? part : part.substring(0, equals), part.substring(equals + 1));
      }
      return new Spec(parts[0], words);
    }

    boolean has(String word) {
      return words.containsKey(word);
    }

    String get(String word, String otherwise) {
      return words.getOrDefault(word, otherwise);
    }

    List<String> list(String word) {
      return has(word) ? List.of(get(word, "").split(",")) : List.of();
    }
  }

  /// @param organization part of every subject, so that chains can be told apart; may be empty
  Chain(String text, String organization) throws Exception {
    this.organization = organization;
    Made above = null;
    List<String> lines = List.of(text.split(" ; ", -1));
    for (String line : lines) {
      Spec spec = Spec.of(line);
      spec.words().putIfAbsent("basic", line.equals(lines.getLast()) ? "no" : "yes");
      Made issuer = spec.has("by") ? made.get(spec.get("by", "")) : above;
      above = make(spec, issuer);
      made.put(spec.name(), above);
    }
  }

  List<X509Certificate> trusted() {
    return certificates("trusted");
  }

  private List<X509Certificate> certificates(String word) {
    return made.values().stream()
        .filter(one -> one.spec().has(word))
        .map(Made::certificate)
        .toList();
  }

  List<X509Certificate> shown() {
    var shown = new ArrayList<X509Certificate>();
    for (Made one : made.values()) {
      if (one.equals(last()) || !(one.spec().has("trusted") || one.spec().has("hidden"))) {
        shown.addFirst(one.certificate());
      }
    }
    return shown;
  }

  PrivateKey key() {
    return last().key().getPrivate();
  }

  private Made last() {
    return List.copyOf(made.values()).getLast();
  }

  private Made make(Spec spec, @Nullable Made issuer) throws Exception {
    KeyPair key = key(spec.get("key", "EC"));
    X500Name subject = subject(spec);
    X500Name issuerName = issuer == null ? subject : issuer.name();
    var from = day(spec.get("from", "-10"));
    var until = day(spec.get("until", "10"));
    var publicKey = SubjectPublicKeyInfo.getInstance(key.getPublic().getEncoded());
    ContentSigner signer = signer(spec, issuer == null ? key : issuer.key());
    BigInteger number = BigInteger.valueOf(serial++);
    var certificate =
        spec.has("v1")
            ? new X509v1CertificateBuilder(issuerName, number, from, until, subject, publicKey)
                .build(signer)
            : extended(
                    new X509v3CertificateBuilder(
                        issuerName, number, from, until, subject, publicKey),
                    spec)
                .build(signer);
    return new Made(
        spec, subject, key, new JcaX509CertificateConverter().getCertificate(certificate));
  }

  private KeyPair key(String kind) throws Exception {
    if (made.containsKey(kind)) {
      return made.get(kind).key();
    }
    if (kind.startsWith("RSA")) {
      KeyPair known = RSA_KEYS.get(kind);
      if (known == null) {
        known = generated("RSA", Integer.parseInt(kind.substring(3)));
        RSA_KEYS.put(kind, known);
      }
      return known;
    }
    return kind.equals("Ed25519") ? generated(kind, 255) : generated("EC", 256);
  }

  private static KeyPair generated(String algorithm, int bits) throws Exception {
    var generator = KeyPairGenerator.getInstance(algorithm);
    generator.initialize(bits);
    return generator.generateKeyPair();
  }

  private X500Name subject(Spec spec) {
    var name = new X500NameBuilder(BCStyle.INSTANCE);
    if (spec.has("nameless")) {
      NamelessCertificates.install();
      return name.build();
    }
    if (!organization.isEmpty()) {
      name.addRDN(BCStyle.O, organization);
    }
    String called = spec.get("called", spec.name());
    return spec.has("printable")
        ? name.addRDN(BCStyle.CN, new DERPrintableString(called)).build()
        : name.addRDN(BCStyle.CN, called).build();
  }

  private static Date day(String days) {
    return Date.from(Instant.now().plus(Duration.ofDays(Long.parseLong(days))));
  }

  private static ContentSigner signer(Spec spec, KeyPair key) throws Exception {
    String hash = spec.get("sign", "SHA256");
    String algorithm =
        switch (key.getPrivate().getAlgorithm()) {
          case "RSA" ->
              hash.endsWith("PSS") ? hash.replace("PSS", "withRSAandMGF1") : hash + "withRSA";
          case "EC" -> hash + "withECDSA";
          default -> "Ed25519";
        };
    return new JcaContentSignerBuilder(algorithm).setProvider(PROVIDER).build(key.getPrivate());
  }

  private static X509v3CertificateBuilder extended(X509v3CertificateBuilder builder, Spec spec)
      throws Exception {
    switch (spec.get("basic", "")) {
      case "none" -> {}
      case "no" ->
          builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(false));
      case "yes" ->
          builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(true));
      case String length ->
          builder.addExtension(
              Extension.basicConstraints, true, new BasicConstraints(Integer.parseInt(length)));
    }
    if (spec.has("keyusage")) {
      boolean signsCertificates = spec.get("keyusage", "").equals("cert");
      builder.addExtension(
          Extension.keyUsage,
          true,
          new KeyUsage(signsCertificates ? KeyUsage.keyCertSign : KeyUsage.digitalSignature));
    }
    if (spec.has("usages")) {
      builder.addExtension(
          Extension.extendedKeyUsage,
          false,
          new ExtendedKeyUsage(
              spec.list("usages").stream().map(Chain::usage).toArray(KeyPurposeId[]::new)));
    }
    if (spec.has("names")) {
      builder.addExtension(
          Extension.subjectAlternativeName,
          false,
          new GeneralNames(
              spec.list("names").stream().map(Chain::name).toArray(GeneralName[]::new)));
    }
    if (spec.has("permits") || spec.has("excludes")) {
      builder.addExtension(Extension.nameConstraints, !spec.has("lax"), constraints(spec));
    }
    if (spec.has("critical")) {
      builder.addExtension(
          new ASN1ObjectIdentifier(spec.get("critical", "")), true, DERNull.INSTANCE);
    }
    return builder;
  }

  private static KeyPurposeId usage(String name) {
    return switch (name) {
      case "server" -> KeyPurposeId.id_kp_serverAuth;
      case "client" -> KeyPurposeId.id_kp_clientAuth;
      case "code" -> KeyPurposeId.id_kp_codeSigning;
      case "any" -> KeyPurposeId.anyExtendedKeyUsage;
      default -> throw new IllegalArgumentException("no usage: " + name);
    };
  }

  private static GeneralName name(String text) {
    int colon = text.indexOf(':');
    int kind =
        switch (text.substring(0, colon)) {
          case "DNS" -> GeneralName.dNSName;
          case "IP" -> GeneralName.iPAddress;
          case "EMAIL" -> GeneralName.rfc822Name;
          case "URI" -> GeneralName.uniformResourceIdentifier;
          case "DIR" -> GeneralName.directoryName;
          case String other -> throw new IllegalArgumentException("no kind of name: " + other);
        };
    return new GeneralName(kind, text.substring(colon + 1));
  }

  /// Bouncy Castle's own class cannot write an empty list, as in `permits=`.
  private static DERSequence constraints(Spec spec) {
    var lists = new ASN1EncodableVector();
    for (String word : List.of("permits", "excludes")) {
      if (spec.has(word)) {
        GeneralSubtree[] subtrees =
            spec.list(word).stream()
                .filter(text -> !text.isEmpty())
                .map(Chain::name)
                .map(GeneralSubtree::new)
                .toArray(GeneralSubtree[]::new);
        int tag = word.equals("permits") ? 0 : 1;
        lists.add(new DERTaggedObject(false, tag, new DERSequence(subtrees)));
      }
    }
    return new DERSequence(lists);
  }
}
