package io.kvorum.node.net.tls;

import java.net.InetAddress;
import java.net.URI;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1EncodableVector;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.ASN1TaggedObject;
import org.bouncycastle.asn1.DERSequence;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralSubtree;
import org.bouncycastle.asn1.x509.NameConstraints;
import org.jspecify.annotations.Nullable;

/// A CA's constraints on one type of alternative name, as Go reads them.
///
/// Hosts, email addresses and URIs have one rule. A domain includes its subdomains. With a leading
/// dot it includes only those. An empty constraint includes every name.
record Subtrees(int type, List<String> permitted, List<String> excluded) {

  static Subtrees of(byte[] extension, int type) {
    var lists = new ASN1EncodableVector();
    byte[] value = ASN1OctetString.getInstance(extension).getOctets();
    for (ASN1Encodable list : ASN1Sequence.getInstance(value)) {
      // Go takes an empty list as absent. Bouncy Castle rejects it.
      if (ASN1Sequence.getInstance(ASN1TaggedObject.getInstance(list), false).size() > 0) {
        lists.add(list);
      }
    }
    var all = NameConstraints.getInstance(new DERSequence(lists));
    return new Subtrees(
        type, bases(all.getPermittedSubtrees(), type), bases(all.getExcludedSubtrees(), type));
  }

  private static List<String> bases(GeneralSubtree @Nullable [] subtrees, int type) {
    return subtrees == null
        ? List.of()
        : Stream.of(subtrees)
            .map(GeneralSubtree::getBase)
            .filter(base -> base.getTagNo() == type)
            .map(base -> base.getName().toString())
            .toList();
  }

  /// A malformed exclusion allows nothing, and a malformed name is not allowed.
  boolean allowsAll(List<String> names) {
    return excluded.stream().noneMatch(Subtrees::hasEmptyLabel)
        && names.stream().allMatch(this::allows);
  }

  private boolean allows(String name) {
    if (type != GeneralName.dNSName && permitted.isEmpty() && excluded.isEmpty()) {
      return true;
    }
    boolean isEmptyHost = type == GeneralName.dNSName && name.isEmpty();
    return (isEmptyHost || !hasEmptyLabel("." + domain(name)))
        && (permitted.isEmpty() || permitted.stream().anyMatch(each -> includes(each, name)))
        && excluded.stream().noneMatch(each -> includes(each, name) || isWildcardFor(each, name));
  }

  private boolean includes(String constraint, String name) {
    if (type == GeneralName.iPAddress) {
      // A range is `#`, then an address and a mask in hexadecimal.
      byte[] range = HexFormat.of().parseHex(constraint.substring(1));
      byte[] address = InetAddress.ofLiteral(name).getAddress();
      return range.length == 2 * address.length
          && IntStream.range(0, address.length)
              .allMatch(i -> ((address[i] ^ range[i]) & range[address.length + i]) == 0);
    }
    if (type == GeneralName.rfc822Name && constraint.contains("@")) {
      return user(constraint).equals(user(name)) && domain(constraint).equals(domain(name));
    }
    String suffix = constraint.toLowerCase(Locale.ROOT);
    return suffix.isEmpty()
        || domain(name).equals(suffix)
        || domain(name).endsWith(suffix.startsWith(".") ? suffix : "." + suffix);
  }

  private boolean isWildcardFor(String host, String name) {
    int dot = host.indexOf('.');
    return dot >= 0
        && !host.contains("@")
        && domain(name).equalsIgnoreCase("*" + host.substring(dot));
  }

  /// Returns the name's domain in lower case, or an empty string if it has none.
  private String domain(String name) {
    String domain =
        switch (type) {
          case GeneralName.rfc822Name ->
              name.contains("@") ? name.substring(name.lastIndexOf('@') + 1) : "";
          case GeneralName.uniformResourceIdentifier -> hostName(URI.create(name));
          default -> name;
        };
    return domain.toLowerCase(Locale.ROOT);
  }

  /// `URI.getHost` knows no host with an underscore.
  private static String hostName(URI uri) {
    String host =
        Objects.requireNonNullElse(uri.getRawAuthority(), "").replaceAll("^.*@|:\\d*$", "");
    return host.contains(":") || host.contains("%") || host.matches("\\d+(\\.\\d+){3}") ? "" : host;
  }

  /// Returns the part of an email address before its domain, without quoting.
  private static String user(String address) {
    return address
        .substring(0, address.lastIndexOf('@'))
        .replaceAll("^\"(.*)\"$", "$1")
        .replaceAll("\\\\(.)", "$1");
  }

  private static boolean hasEmptyLabel(String name) {
    return name.endsWith(".") || name.contains("..");
  }
}
