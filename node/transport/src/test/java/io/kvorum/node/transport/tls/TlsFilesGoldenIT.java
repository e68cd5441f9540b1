package io.kvorum.node.transport.tls;

import io.kvorum.node.config.NodeConfig;
import io.kvorum.node.config.NodeConfigReader;
import io.kvorum.node.config.StartFailure;
import io.kvorum.testkit.Certificates;
import io.kvorum.testkit.Golden;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/// `load <flags>` reads the files that the flags name, in a directory of certificates that openssl
/// made, and prints `ok` or the line that says what is wrong with them.
@Tag("store")
final class TlsFilesGoldenIT {

  private static final Pattern TIME = Pattern.compile("\\d{4}-\\d\\d-\\d\\dT[0-9:]+Z");

  @TempDir static Path directory;

  @BeforeAll
  static void issue() throws Exception {
    var certificates = new Certificates(directory);
    certificates.issue("server", "DNS:localhost");
    certificates.issue("other", "DNS:localhost");
    certificates.issueRsa("rsa", "DNS:localhost");
    certificates.issue("expired", "ca", "DNS:localhost", "-1");
    certificates.rewriteKey("server", "server-pkcs8");
    certificates.rewriteKey("rsa", "rsa-pkcs8");
    Files.writeString(directory.resolve("empty.crt"), "");
    Files.writeString(
        directory.resolve("damaged.crt"),
        "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n");
    Files.writeString(
        directory.resolve("damaged.key"),
        "-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n");
    Files.writeString(
        directory.resolve("locked.key"),
        "-----BEGIN ENCRYPTED PRIVATE KEY-----\nAAAA\n-----END ENCRYPTED PRIVATE KEY-----\n");
  }

  @TestFactory
  List<DynamicTest> scripts() {
    return Golden.scripts(Path.of("src/test/resources/golden/tls"), () -> TlsFilesGoldenIT::run);
  }

  private static String run(Golden.Case command) {
    var flags = new ArrayList<String>();
    command.args().forEach(flag -> flags.add(flag.replace("=@", "=" + directory + "/")));
    if (flags.stream().anyMatch(flag -> flag.startsWith("--cert-file"))) {
      // The certificate is read only if a URL needs it.
      flags.add("--listen-metrics-urls=https://127.0.0.1:2381");
    }
    try {
      NodeConfig config =
          ((NodeConfigReader.Request.Run) NodeConfigReader.read(flags, Map.of(), () -> ""))
              .config();
      NodeTls planes = NodeTls.load(config);
      return (planes.clients() == null ? "no clients" : "clients")
          + (planes.peers().isEmpty() ? ", no peers" : ", peers");
    } catch (StartFailure e) {
      String text = String.valueOf(e.getMessage()).replace(directory + "/", "@");
      return "exit " + e.exitCode().code() + ": " + TIME.matcher(text).replaceAll("TIME");
    }
  }
}
