package io.kvorum.node.transport.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.config.NodeConfigReader;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Certificates;
import io.kvorum.testkit.Program;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Certificates are renewed under a running process.
@Tag("store")
final class TlsReloaderIT {

  @TempDir Path directory;

  @Test
  void renewedFiles_areUsed() throws Exception {
    var certificates = new Certificates(directory);
    certificates.issue("server", "DNS:localhost");
    certificates.issue("next", "DNS:localhost");
    certificates.issue("lost", "DNS:localhost");
    ServerTls contexts = load(certificates);
    var first = contexts.context();
    assertThat(contexts.context()).isSameAs(first);

    var bound = Duration.ofMinutes(2);
    replace("next.key", "server.key");
    replace("next.crt", "server.crt");
    Await.until("the renewed context", bound, () -> !contexts.context().equals(first));

    // Sessions that began before a revocation are not resumed behind it.
    var second = contexts.context();
    certificates.revoke("lost");
    Await.until("a context behind it", bound, () -> !contexts.context().equals(second));
  }

  @Test
  void keyWithoutItsCertificate_isNotUsed() throws Exception {
    var certificates = new Certificates(directory);
    certificates.issue("server", "DNS:localhost");
    certificates.issue("next", "DNS:localhost");
    var loads = new AtomicInteger();
    var contexts =
        TlsReloader.ofContext(
            List.of(certificates.file("server.key")),
            () -> {
              loads.incrementAndGet();
              return load(certificates).context();
            });
    var first = contexts.get();

    replace("next.key", "server.key");

    Await.until("the reload fails and is retried", Duration.ofMinutes(2), () -> loads.get() > 2);
    assertThat(contexts.get()).isSameAs(first);
    assertThat(contexts.settled()).as("what may close connections").isEmpty();
  }

  /// Opening a pipe without a writer hangs, as a file on a lost network mount does.
  @Test
  @Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void filesThatHang_holdNoConnectionUp() throws Exception {
    var certificates = new Certificates(directory);
    certificates.issue("server", "DNS:localhost");
    ServerTls tls = load(certificates);
    var first = tls.context();

    assertThat(
            Program.command("mkfifo", certificates.file("pipe"))
                .run(Duration.ofMinutes(2))
                .exitCode())
        .isZero();
    replace("pipe", "server.crt");
    // This returns when the member has opened the pipe. Its read then hangs.
    try (var _ = Files.newOutputStream(directory.resolve("server.crt"))) {
      assertThat(tls.context()).isSameAs(first);
    }
  }

  private static ServerTls load(Certificates certificates) {
    var run =
        (NodeConfigReader.Request.Run)
            NodeConfigReader.read(
                List.of(
                    "--listen-metrics-urls=https://127.0.0.1:2381",
                    "--cert-file=" + certificates.file("server.crt"),
                    "--key-file=" + certificates.file("server.key"),
                    "--client-crl-file=" + certificates.file("revoked.crl")),
                Map.of(),
                () -> "");
    return Objects.requireNonNull(NodeTls.load(run.config()).clients());
  }

  private void replace(String from, String to) throws Exception {
    Files.move(directory.resolve(from), directory.resolve(to), StandardCopyOption.REPLACE_EXISTING);
  }
}
