package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Certificates;
import io.kvorum.testkit.Http;
import io.kvorum.testkit.Program;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Tests what a member logs about failed authentication, and about a port that requires none.
@Timeout(300)
@Tag("store")
final class AuthFailureLogIT {

  private static final Duration BOUND = Duration.ofMinutes(1);

  @TempDir private Path directory;

  @Test
  void connectionsWithoutACertificate() throws Exception {
    var certificates = new Certificates(directory);
    try (var cluster = MemberCluster.withTls(Product.KVORUM, directory, 1, certificates)) {
      cluster.start();
      MemberProcess member = cluster.member(0);
      for (int port : new int[] {MemberProcess.CLIENT_PORT, MemberProcess.PEER_PORT}) {
        int before = member.program().errors().length();
        Program.Result _ =
            Program.command("openssl", "s_client", "-connect", member.address() + ":" + port)
                .with("-alpn", "h2")
                .run(BOUND);
        member
            .program()
            .awaitWhileAlive(
                "a line about port " + port,
                BOUND,
                () ->
                    member
                        .program()
                        .errors()
                        .substring(before)
                        .lines()
                        .anyMatch(line ->
                            line.contains("rejected connection from 127.")
                                && line.contains("certificate")));
      }
    }
  }

  @Test
  void wrongPasswords_andAnOpenPeerPort() throws Exception {
    try (var cluster = new MemberCluster(Product.KVORUM, directory, 1).start("--bcrypt-cost=4")) {
      MemberProcess member = cluster.member(0);
      var etcdctl = new EtcdctlScript(member.endpoint());
      assertThat(etcdctl.run("user add root:r")).startsWith("exit 0");
      assertThat(etcdctl.run("user grant-role root root")).startsWith("exit 0");
      assertThat(member.program().errors()).doesNotContain("peer port");
      assertThat(etcdctl.run("auth enable")).startsWith("exit 0");
      member.program().awaitLine("anyone who reaches it has root's permissions", BOUND);
      assertThat(etcdctl.run("--user=root:wrong get k")).startsWith("exit 2");
      member.program().awaitLine("invalid password, user root", BOUND);
      String nobody = "{\"name\": \"nobody\", \"password\": \"\"}";
      Program.Result _ =
          Program.command("curl", "-d", nobody, member.clientUrl() + "/v3/auth/authenticate")
              .run(BOUND);
      member.program().awaitLine("no such user, user nobody", BOUND);
      assertThat(member.program().errors().lines().filter(line -> line.contains("rejected login")))
          .hasSize(2)
          .allMatch(line -> line.contains("rejected login from 127."));
      assertThat(Http.get(member.clientUrl() + "/metrics").body())
          .contains("kvorum_rejections_total{type=\"login\"} 2");
      cluster.start();
      member.program().awaitLine("anyone who reaches it has root's permissions", BOUND);
    }
  }
}
