package io.kvorum.node.net.tls;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import org.jspecify.annotations.Nullable;

/// Certificates that somebody shows, as a line describes it: `client CHAIN`, or `server HOST CHAIN`
/// where the host is the one that was dialled.
///
/// @param host null: a client shows them
record PresentedCertificates(String line, @Nullable String host, Chain chain) {

  static final String TAKEN = "taken";

  /// @param organization part of every subject, so that chains can be told apart; may be empty
  static PresentedCertificates of(String line, String organization) throws Exception {
    String[] words = line.split(" ", 3);
    return words[0].equals("client")
        ? new PresentedCertificates(
            line, null, new Chain(line.substring(words[0].length() + 1), organization))
        : new PresentedCertificates(line, words[1], new Chain(words[2], organization));
  }

  /// What [Trust] thinks of them: [#TAKEN], or what is wrong.
  String verification() {
    try {
      Trust.in(chain.trusted(), _ -> {})
          .require(
              chain.shown().toArray(new X509Certificate[0]),
              host == null ? KeyPurpose.CLIENT : KeyPurpose.SERVER,
              host);
      return TAKEN;
    } catch (CertificateException rejected) {
      return String.valueOf(rejected.getMessage());
    }
  }
}
