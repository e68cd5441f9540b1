package io.kvorum.node.transport.tls;

import io.kvorum.node.config.StartFailure;
import io.kvorum.node.net.tls.Pem;
import io.kvorum.node.net.tls.PemFile;
import io.kvorum.node.net.tls.Trust;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import org.slf4j.LoggerFactory;

/// The CAs that a process trusts.
///
/// @param isComplete whether they come from a file that was written to its end. Only then is a CA
///   that they lack known to be removed.
record Authorities(List<X509Certificate> certificates, boolean isComplete) {

  private static final String BEGIN = "-----BEGIN CERTIFICATE-----";
  private static final String END = "-----END CERTIFICATE-----";

  static final Authorities NONE = new Authorities(List.of(), false);

  /// @param path empty for the JVM's trust store, which does not change
  static Authorities read(String flag, String path) {
    if (path.isEmpty()) {
      return new Authorities(Trust.machineAuthorities(), false);
    }
    var authorities =
        new Authorities(
            PemFile.read(flag, path, StartFailure::configuration).certificates(),
            !isCutShort(path));
    if (!authorities.isComplete) {
      LoggerFactory.getLogger("tls")
          .warn("{}={} ends within a certificate, so it closes no open connection", flag, path);
    }
    return authorities;
  }

  /// Whether a file ends within a block, which its reader then skips.
  private static boolean isCutShort(String path) {
    String text;
    try {
      text = Pem.read(Path.of(path));
    } catch (IOException _) {
      return true;
    }
    String rest = text.substring(Math.max(0, text.lastIndexOf(END)));
    String lastLine = rest.substring(rest.lastIndexOf('\n') + 1).replace(END, "");
    return rest.contains(BEGIN) || (!lastLine.isEmpty() && BEGIN.startsWith(lastLine));
  }

  /// @param ofClients whether the other side of the connections is the client
  Optional<Trust.Rule> forOpenConnections(boolean ofClients) {
    return isComplete
        ? Optional.of(Trust.ofOpenConnections(certificates, ofClients))
        : Optional.empty();
  }
}
