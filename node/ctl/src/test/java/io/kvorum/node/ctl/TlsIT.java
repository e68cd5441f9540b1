package io.kvorum.node.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Http;
import io.kvorum.testkit.Loopback;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// TLS against etcd, which asks for client certificates; keys in every form that openssl and the
/// tools around etcd write.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("tools")
final class TlsIT {

  private static final Duration BOUND = Duration.ofMinutes(2);

  private Path directory = Path.of("");
  private String endpoint = "";
  private Program server = Program.command("true").start();

  @BeforeAll
  void start(@TempDir Path directory) throws IOException {
    this.directory = directory;
    String address = Loopback.next(2379, 2380, 2381);
    endpoint = "https://" + address + ":2379";
    openssl("req -x509 -newkey rsa:2048 -nodes -keyout ca.key -out ca.crt -subj /CN=ca -days 2");
    openssl("ecparam -name prime256v1 -genkey -noout -out ec.key");
    openssl("genrsa -traditional -out rsa.key 2048");
    openssl("genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-384 -out pkcs8.key");
    Files.writeString(directory.resolve("names"), "subjectAltName=IP:" + address);
    for (String name : List.of("ec", "rsa", "pkcs8")) {
      openssl("req -new -key " + name + ".key -subj /CN=client -out " + name + ".csr");
      openssl(
          "x509 -req -in "
              + name
              + ".csr -CA ca.crt -CAkey ca.key -CAcreateserial -days 2"
              + " -extfile names -out "
              + name
              + ".crt");
    }
    String peer = "http://" + address + ":2380";
    server.close();
    server =
        Program.command("etcd", "--name=tls", "--data-dir=" + directory.resolve("data"))
            .with("--listen-client-urls=" + endpoint, "--advertise-client-urls=" + endpoint)
            .with("--listen-peer-urls=" + peer, "--initial-advertise-peer-urls=" + peer)
            .with("--initial-cluster=tls=" + peer, "--client-cert-auth")
            .with("--cert-file=rsa.crt", "--key-file=rsa.key", "--trusted-ca-file=ca.crt")
            .with("--listen-metrics-urls=http://" + address + ":2381")
            .in(directory)
            .start();
    Http.awaitOk(server, "http://" + address + ":2381/health", BOUND);
  }

  @AfterAll
  void stop() {
    server.close();
  }

  private void openssl(String arguments) {
    Program.Result result =
        Program.command("openssl").with(arguments.split(" ", -1)).in(directory).run(BOUND);
    assertThat(result.exitCode()).as(arguments + ": " + result.errors()).isZero();
  }

  private CommandRun ctl(String... words) {
    return within("2m", words);
  }

  /// A client that is rejected goes on trying, and says why when its time is over. Its time must be
  /// enough for one attempt, however slow the machine is.
  private CommandRun rejected(String... words) {
    for (int seconds = 1; ; seconds *= 2) {
      CommandRun run = within(seconds + "s", words);
      if (!run.errors().equals("Error: context deadline exceeded\n")
          || seconds > BOUND.toSeconds()) {
        return run;
      }
    }
  }

  private CommandRun within(String timeout, String... words) {
    return CommandRun.of(
        List.of(words),
        "",
        Map.of("ETCDCTL_ENDPOINTS", endpoint, "ETCDCTL_COMMAND_TIMEOUT", timeout));
  }

  private String file(String name) {
    return directory.resolve(name).toString();
  }

  @ParameterizedTest
  @ValueSource(strings = {"ec", "rsa", "pkcs8"})
  void keysOfEveryForm_areRead(String name) {
    CommandRun run =
        ctl(
            "put",
            "k",
            name,
            "--cacert",
            file("ca.crt"),
            "--cert",
            file(name + ".crt"),
            "--key",
            file(name + ".key"));
    assertThat(run).isEqualTo(new CommandRun(0, "OK\n", ""));
  }

  @Test
  void unknownServers_areRejectedUnlessToldOtherwise() {
    CommandRun rejected = rejected("get", "k", "--cert", file("ec.crt"), "--key", file("ec.key"));
    assertThat(rejected.exitCode()).isEqualTo(1);
    assertThat(rejected.errors())
        .contains("endpoint " + endpoint + ": ", "Error: context deadline exceeded\n");
    CommandRun skipped =
        ctl(
            "put",
            "k",
            "v",
            "--cert",
            file("ec.crt"),
            "--key",
            file("ec.key"),
            "--insecure-skip-tls-verify");
    assertThat(skipped).isEqualTo(new CommandRun(0, "OK\n", ""));
  }

  @Test
  void expiredAuthority_isNotTrusted() {
    openssl("req -new -key ca.key -subj /CN=ca -out ca.csr");
    openssl("x509 -req -in ca.csr -signkey ca.key -days -1 -out expired.crt");
    CommandRun rejected =
        rejected(
            "get",
            "k",
            "--cacert",
            file("expired.crt"),
            "--cert",
            file("ec.crt"),
            "--key",
            file("ec.key"));
    assertThat(rejected.errors()).contains("CN=ca expired at ");
  }

  @Test
  void commentsInTheFiles_mayBeLatin1() throws IOException {
    for (String name : List.of("ca.crt", "ec.crt", "ec.key")) {
      String text = "# Zürich\n" + Files.readString(Path.of(file(name)));
      Files.writeString(directory.resolve("latin-" + name), text, StandardCharsets.ISO_8859_1);
    }

    CommandRun run =
        ctl(
            "get",
            "k",
            "--cacert=" + file("latin-ca.crt"),
            "--cert=" + file("latin-ec.crt"),
            "--key=" + file("latin-ec.key"));

    assertThat(run.exitCode()).as(run.errors()).isZero();
  }

  @Test
  void unusableFiles_getOneLine() throws IOException {
    assertThat(ctl("get", "k", "--cert", file("ec.crt")).errors())
        .isEqualTo(
            "Error: KeyFile and CertFile must both be present[key: , cert: "
                + file("ec.crt")
                + "]\n");
    assertThat(ctl("get", "k", "--cacert", file("none")).errors())
        .isEqualTo("Error: open " + file("none") + ": no such file or directory\n");
    Files.writeString(directory.resolve("text"), "nothing of use\n");
    CommandRun wrong = ctl("get", "k", "--cacert", file("text"));
    assertThat(wrong.errors()).contains("cannot load the TLS files", "holds no certificate");
    assertThat(wrong.exitCode()).isEqualTo(128);
  }
}
