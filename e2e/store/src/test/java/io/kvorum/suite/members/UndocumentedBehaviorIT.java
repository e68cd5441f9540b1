package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Certificates;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Undocumented etcd behavior that tools and scripts rely on.
@Timeout(600)
@Tag("store")
final class UndocumentedBehaviorIT {

  private static final Duration BOUND = Duration.ofMinutes(2);

  @TempDir private Path directory;

  static Stream<Product> products() {
    return Product.chosen().map(each -> each == Product.ETCD ? Product.OLD_ETCD : each);
  }

  /// A whole answer would be taken for a change without content; Patroni fails then.
  @ParameterizedTest
  @MethodSource("products")
  void waitAtAMemberThatStops_isBrokenOff(Product product) throws IOException {
    for (String kind : new String[] {"", "&stream=true"}) {
      Path data = Files.createDirectory(directory.resolve("data" + kind.length()));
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

  /// The JDK rejects these names in URLs, and in the TLS handshakes of clients that send them.
  @Test
  void unusualHostNames_workWithTls() throws Exception {
    List<String> names =
        List.of("etcd_1", "etcd_1.app_net.internal", "etcd.1", "etcd-.a", "etcd.a.");
    var certificates = new Certificates(directory);
    certificates.issue(
        "server", "DNS:etcd_1,DNS:etcd_1.app_net.internal,DNS:etcd.1,DNS:etcd-.a,DNS:etcd.a");
    String authority = certificates.file("ca.crt");
    try (var cluster = new MemberCluster(Product.KVORUM, directory, 1)) {
      MemberProcess member = cluster.member(0);
      cluster.start(
          "--enable-v2",
          "--listen-client-urls=http://%s,https://%1$s".formatted(member.endpoint()),
          "--cert-file=" + certificates.file("server.crt"),
          "--key-file=" + certificates.file("server.key"));
      List<String> urls = names.stream().map(name -> "https://" + name + ":2379").toList();
      for (String url : urls) {
        String route = "::" + member.address() + ":";
        assertThat(
                output("curl", "-s", "--cacert", authority, "--connect-to", route, url + "/livez"))
            .as(url)
            .isEqualTo("ok\n");
      }
      Path hosts = directory.resolve("hosts");
      Files.writeString(hosts, member.address() + " other_1 " + String.join(" ", names) + "\n");
      Program.Result health =
          ctl(hosts)
              .with("--cacert=" + authority, "--dial-timeout=1m", "--command-timeout=1m")
              .with("--endpoints=" + String.join(",", urls), "endpoint", "health")
              .run(BOUND);
      assertThat(health.exitCode()).as(health.errors()).isZero();
      Program.Result set = setByV2(ctl(hosts), authority, urls.getFirst());
      assertThat(set.output()).as(set.errors()).isEqualTo("b\n");
      assertThat(setByV2(ctl(hosts), authority, "https://other_1:2379").errors())
          .contains(" is not valid for ");
    }
  }

  private static Program.Launch ctl(Path hosts) {
    return Program.kvorum("ctl").environment("JDK_JAVA_OPTIONS", "-Djdk.net.hosts.file=" + hosts);
  }

  private static Program.Result setByV2(Program.Launch ctl, String authority, String url) {
    return ctl.environment("ETCDCTL_API", "2")
        .with("--ca-file=" + authority, "--no-sync", "--timeout=1m", "--total-timeout=1m")
        .with("--endpoints=" + url, "set", "a", "b")
        .run(BOUND);
  }

  /// Services have the locale C. A locale that is not installed, as in many containers, acts like
  /// it.
  @ParameterizedTest
  @ValueSource(strings = {"C", "xx_XX.UTF-8"})
  void textThatIsNotAscii_arrivesWhole(String locale) {
    try (var member = new MemberProcess(Product.KVORUM, "member", directory)) {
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
              .in(directory));
      member.awaitHealthy();
      assertThat(output("etcdctl", "--endpoints=" + member.endpoint(), "member", "list"))
          .contains(", mé, ");
      assertThat(output("ls", directory.toString())).contains("dé\n");
    }
  }

  private static String output(String... command) {
    return Program.command(command).withLongTimeouts().run(BOUND).output();
  }
}
