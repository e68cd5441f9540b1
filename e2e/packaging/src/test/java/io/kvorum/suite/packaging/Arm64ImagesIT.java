package io.kvorum.suite.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.suite.history.StoreClient;
import io.kvorum.testkit.Http;
import io.kvorum.testkit.Loopback;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Starts the arm64 images under QEMU. That shows that their Java runtime and native libraries load
/// and work. It shows neither their speed nor the effects of arm64's memory model.
@Tag("packaging")
final class Arm64ImagesIT {

  private static final Duration BOUND = Duration.ofMinutes(20);

  @TempDir private static Path output;

  @TempDir private Path directory;

  @BeforeAll
  static void build() {
    Program.Result built =
        Program.kvorum("images", "--platform", "arm64", "--training", "short")
            .with("--output", output.toString())
            .run(BOUND);
    assertThat(built.exitCode()).as(built.output() + built.errors()).isZero();
  }

  @Test
  void member_servesAPut_withItsNativeLibraries() throws Exception {
    String address = Loopback.next(2379, 2380);
    String url = "http://" + address + ":2379";
    String peer = "https://" + address + ":2380";
    try (var container = container("store");
        Program member =
            container
                .launchEmulated(
                    "--data-dir=/data/member",
                    "--peer-auto-tls",
                    "--initial-cluster=default=" + peer,
                    "--initial-advertise-peer-urls=" + peer,
                    "--listen-peer-urls=" + peer,
                    "--advertise-client-urls=" + url,
                    "--listen-client-urls=" + url)
                .start();
        var client = new StoreClient(address + ":2379", BOUND)) {
      Http.awaitOk(member, url + "/health", BOUND);

      assertThat(client.put("key", "value")).isEqualTo(2);

      assertThat(Files.readString(Path.of("/proc/" + Container.pidOf(member) + "/maps")))
          .contains("librocksdbjni-linux-aarch64", "native_epoll_aarch_64", "libamazonCorretto");
      member.terminate();
      assertThat(member.awaitExit(BOUND)).as(member.errors()).isZero();
    }
  }

  @Test
  void operator_starts() throws IOException {
    try (var container = container("operator")) {
      Program.Result result = container.launchEmulated("--version").run(BOUND);

      assertThat(result.exitCode()).as(result.errors()).isZero();
      assertThat(result.output()).containsPattern("kvorum operator \\d");
    }
  }

  private Container container(String image) throws IOException {
    return new Container(UnpackedImage.of(output.resolve(image + "-arm64.tar")), directory);
  }
}
