package io.kvorum.node.server.listener;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Certificates;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Certificates as people have them, with usages that are too narrow and files in disorder. etcd
/// serves with all of them.
@Tag("store")
final class IrregularCertificatesIT {

  private static final Duration BOUND = Duration.ofMinutes(2);
  private static final int SEEDS = 4;

  private static final List<String> KEY_USAGES =
      List.of("", "keyEncipherment", "keyEncipherment,dataEncipherment", "digitalSignature");

  /// What stands in the file behind the member's own certificate; `middle` has signed that one.
  private static final List<String> BEHIND =
      List.of(
          "middle",
          "middle ca",
          "ca middle",
          "server middle",
          "middle middle",
          "stranger middle ca",
          "middle server ca stranger");

  @TempDir Path directory;

  @Test
  void allOfThem_areServedWith() throws Exception {
    var certificates = new Certificates(directory);
    certificates.authority("stranger");
    certificates.openssl("req", "-new", "-key", "stranger.key", "-subj", "/CN=middle", "-out", "m");
    sign(certificates, "m", "ca.crt", "ca.key", "middle.crt", "basicConstraints=critical,CA:TRUE");
    certificates.openssl("genrsa", "-out", "rsa.key", "2048");
    certificates.openssl("ecparam", "-name", "prime256v1", "-genkey", "-noout", "-out", "ec.key");
    Seeds.forEach(SEEDS, random -> serve(certificates, random));
  }

  private void serve(Certificates certificates, RandomGenerator random) throws Exception {
    String usage = KEY_USAGES.get(random.nextInt(KEY_USAGES.size()));
    String behind = BEHIND.get(random.nextInt(BEHIND.size()));
    String key = random.nextBoolean() ? "rsa.key" : "ec.key";
    try (var listeners =
        new ListenersFixture(
            "https",
            "--cert-file=" + certificates.file("shown.crt"),
            "--key-file=" + certificates.file(key)) {
          @Override
          void prepare(String address) throws IOException {
            certificates.openssl("req", "-new", "-key", key, "-subj", "/CN=server", "-out", "s");
            sign(
                certificates,
                "s",
                "middle.crt",
                "stranger.key",
                "server.crt",
                "subjectAltName=IP:" + address + (usage.isEmpty() ? "" : "\nkeyUsage=" + usage));
            var file = new StringBuilder();
            for (String name : ("server " + behind).split(" ", -1)) {
              file.append(Files.readString(directory.resolve(name + ".crt")));
            }
            Files.writeString(directory.resolve("shown.crt"), file);
          }
        }) {
      Program.Result result =
          Program.command("etcdctl", "put", "a", "b")
              .withLongTimeouts()
              .with(
                  "--endpoints=" + listeners.url("https"),
                  "--cacert=" + certificates.file("ca.crt"))
              .run(BOUND);
      assertThat(result.output())
          .as("%s with the usage '%s' and %s behind it: %s", key, usage, behind, result.errors())
          .isEqualTo("OK\n");
    }
  }

  private void sign(
      Certificates certificates,
      String request,
      String authority,
      String key,
      String to,
      String extensions)
      throws IOException {
    Files.writeString(directory.resolve("extensions"), extensions + "\n");
    certificates.openssl(
        "x509",
        "-req",
        "-in",
        request,
        "-CA",
        authority,
        "-CAkey",
        key,
        "-CAcreateserial",
        "-days",
        "2",
        "-extfile",
        "extensions",
        "-out",
        to);
  }
}
