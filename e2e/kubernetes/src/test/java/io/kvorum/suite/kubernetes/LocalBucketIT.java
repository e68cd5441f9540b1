package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Loopback;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.s3.OnDemandS3Server;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The S3 server of `up` takes any keys, so it must know its callers in another way.
@Tag("tools")
final class LocalBucketIT {

  private static final Duration BOUND = Duration.ofMinutes(3);
  private static final int PORT = 16_900;
  private static final String SECRET = "the data of a backup";

  @Test
  void objects_reachNeitherOtherUsersNorWebPages(@TempDir Path directory) throws IOException {
    Program.needs("curl", "setpriv");
    if (!"root".equals(System.getProperty("user.name"))) {
      Program.skipTest("only root can act as another user");
    }
    String address = Loopback.next(PORT, PORT + 1);
    String url = "http://%s:%d/backups/full".formatted(address, PORT);
    String behind = "http://%s:%d".formatted(address, PORT + 1);
    Path buckets = directory.resolve("buckets");
    Files.createDirectories(buckets.resolve("backups"));
    List<Process> started = new CopyOnWriteArrayList<>();
    try (var _ =
        new OnDemandS3Server(
            new InetSocketAddress(address, PORT),
            buckets,
            directory.resolve("settings"),
            command -> {
              var builder = new ProcessBuilder(command).redirectErrorStream(true);
              started.add(builder.redirectOutput(directory.resolve("log").toFile()).start());
              return started.getLast();
            })) {
      curl(0, "-XPUT", "-HContent-Type: text/plain", "--data-binary", SECRET, url);
      assertThat(curl(0, url)).isEqualTo(SECRET);

      var softly = new SoftAssertions();
      softly.assertThat(curl(65_534, url)).as("another user").contains("AccessDenied");
      for (String header :
          List.of("Origin: https://page.test", "Sec-Fetch-Site: cross-site", "Host: page.test")) {
        softly.assertThat(curl(0, "-H" + header, url)).as(header).contains("AccessDenied");
      }
      softly.assertThat(curl(65_534, behind + "/backups/full")).doesNotContain(SECRET);
      softly.assertThat(curl(65_534, behind + "/")).doesNotContain("backups", "private-");
      softly.assertAll();
    } finally {
      started.forEach(process -> process.destroyForcibly().onExit().join());
    }
  }

  private static String curl(int user, String... arguments) {
    Program.Result result =
        Program.command("setpriv", "--reuid=" + user, "curl", "-qsS", "--noproxy", "*")
            .with(arguments)
            .run(BOUND);
    assertThat(result.exitCode()).as(result.errors()).isZero();
    return result.output();
  }
}
