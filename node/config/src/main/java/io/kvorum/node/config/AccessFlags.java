package io.kvorum.node.config;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/// The flags that keep callers out. A misspelt variable for one of them can leave a port open.
///
/// The environment also holds the variables of wrappers, clients and charts, such as
/// `ETCD_CFG_CLIENT_CERT_AUTH` or `ETCD_CA_CERT_FILE`. So only a near miss counts.
final class AccessFlags {

  private static final int LETTERS_PER_TYPO = 7;

  private static final List<Flag<?>> ALL =
      List.of(
          SecurityFlags.CLIENT_CERT_AUTH,
          SecurityFlags.TRUSTED_CA_FILE,
          SecurityFlags.CLIENT_CRL_FILE,
          SecurityFlags.CLIENT_CERT_ALLOWED_HOSTNAME,
          SecurityFlags.PEER_CLIENT_CERT_AUTH,
          SecurityFlags.PEER_TRUSTED_CA_FILE,
          SecurityFlags.PEER_CRL_FILE,
          SecurityFlags.PEER_CERT_ALLOWED_CN,
          SecurityFlags.PEER_CERT_ALLOWED_HOSTNAME,
          SecurityFlags.HOST_WHITELIST);

  private AccessFlags() {}

  /// Returns the flag that an unknown name was meant for, if a port is open for lack of it.
  static Optional<Flag<?>> missed(String name, ResolvedFlags settings) {
    return ALL.stream()
        .filter(flag -> isNearMiss(name, flag.name()) && isLacking(flag, settings))
        .findFirst();
  }

  /// Whether a value asks for anything.
  static boolean asks(String value) {
    return !value.strip().toLowerCase(Locale.ROOT).matches("|false|no|off|0");
  }

  /// Whether any port has TLS. Otherwise no setting of TLS has an effect.
  static boolean hasTls(ResolvedFlags settings) {
    return Stream.concat(peerUrls(settings), clientUrls(settings)).anyMatch(Url::secure);
  }

  private static boolean isNearMiss(String name, String flag) {
    String letters = name.replace("-", "").replace("crt", "cert").replaceFirst("path$", "file");
    String meant = flag.replace("-", "");
    int typos =
        Math.min(
            SpellingSuggestions.mistakes(letters, meant),
            SpellingSuggestions.mistakes(stem(letters), stem(meant)));
    return typos <= Math.min(2, stem(meant).length() / LETTERS_PER_TYPO);
  }

  private static String stem(String letters) {
    return letters.replaceFirst("file$", "");
  }

  private static boolean isLacking(Flag<?> flag, ResolvedFlags settings) {
    boolean ofPeers = flag.name().startsWith("peer-");
    // A CA makes certificates mandatory by itself.
    boolean implied =
        flag.isSwitch()
            && settings.isSet(
                ofPeers ? SecurityFlags.PEER_TRUSTED_CA_FILE : SecurityFlags.TRUSTED_CA_FILE);
    boolean needsTls = !flag.equals(SecurityFlags.HOST_WHITELIST);
    return !settings.isSet(flag)
        && !implied
        && (ofPeers ? peerUrls(settings) : clientUrls(settings))
            .anyMatch(url -> url.secure() == needsTls);
  }

  private static Stream<Url> peerUrls(ResolvedFlags settings) {
    return settings.value(MemberFlags.LISTEN_PEER_URLS).stream();
  }

  private static Stream<Url> clientUrls(ResolvedFlags settings) {
    return Stream.of(MemberFlags.LISTEN_CLIENT_URLS, MemberFlags.LISTEN_CLIENT_HTTP_URLS)
        .flatMap(flag -> settings.value(flag).stream());
  }
}
