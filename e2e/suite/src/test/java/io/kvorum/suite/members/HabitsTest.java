package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Undocumented etcd behavior that tools and scripts rely on.
@Timeout(600)
final class HabitsTest {

  private static final Duration BOUND = Duration.ofMinutes(2);

  @TempDir private Path folder;

  static Stream<Product> products() {
    return Product.chosen();
  }

  /// A whole answer would be taken for a change without content; Patroni fails then.
  @ParameterizedTest
  @MethodSource("products")
  void waitAtAMemberThatStops_isBrokenOff(Product product) throws IOException {
    for (String kind : new String[] {"", "&stream=true"}) {
      Path data = Files.createDirectory(folder.resolve("data" + kind.length()));
      try (var cluster = new MemberCluster(product, data, 1).start("--enable-v2");
          Program client =
              Program.command(
                      "curl",
                      "-sNv",
                      "http://" + cluster.endpoints() + "/v2/keys/a?wait=true" + kind)
                  .start()) {
        client.awaitLine("200 OK", BOUND);
        cluster.member(0).program().terminate();
        assertThat(client.awaitExit(BOUND)).as("curl's exit code").isNotZero();
      }
    }
  }

  /// Services have the locale C. A locale that is not installed, as in many containers, acts like
  /// it.
  @ParameterizedTest
  @ValueSource(strings = {"C", "xx_XX.UTF-8"})
  void textThatIsNotAscii_arrivesWhole(String locale) {
    try (var member = new MemberProcess(Product.KVORUM, "member", folder)) {
      String text =
          "LC_ALL="
              + locale
              + " exec \"$@\" --name=$'m\\xc3\\xa9' --data-dir=$'d\\xc3\\xa9'"
              + " --initial-cluster=$'m\\xc3\\xa9'=%s --warning-unary-request-duration=$'1\\xc2\\xb5s'"
                  .formatted(member.peerUrl());
      member.start(
          Program.command("bash", "-c", text, "bash")
              .with(member.launch().words().toArray(String[]::new))
              .with(member.flags("--", true, "", "new").toArray(String[]::new))
              .in(folder));
      member.awaitHealthy();
      assertThat(output("etcdctl", "--endpoints=" + member.endpoint(), "member", "list"))
          .contains(", mé, ");
      assertThat(output("ls", folder.toString())).contains("dé\n");
    }
  }

  private static String output(String... command) {
    return Program.command(command).patient().run(BOUND).output();
  }
}
