package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.testkit.Certificates;
import io.kvorum.testkit.Golden;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Compares a member's whole audit log with a golden file, after calls by each way into it.
@Timeout(600)
@Tag("store")
final class AuditIT {
  private static final Duration BOUND = Duration.ofMinutes(2);
  private static final String ALICE = "--user=alice:secret";

  @TempDir private Path directory;

  @Test
  void writes_byJsonAndV2_andExpiries() throws Exception {
    try (var cluster = new MemberCluster(Product.KVORUM, directory, 1)) {
      cluster.start("--audit-level=writes", "--log-level=error", "--enable-v2", "--bcrypt-cost=4");
      MemberProcess member = cluster.member(0);
      cluster.succeed("put", "/app/a", "secret");
      cluster.succeed("get", "/app/a");
      cluster.succeed("alarm", "list");
      cluster.feed("value(\"/app/a\") = \"secret\"\n\nget /app/a\n\n\n", "txn");
      cluster.feed("value(\"/app/a\") != \"secret\"\n\ndel /app/a\n\nput /app/b secret\n\n", "txn");
      cluster.succeed("del", "/none");
      curl(member, "/v3/lease/grant", "-d", "{\"ID\":10,\"TTL\":600}");
      curl(member, "/v3/lock/lock", "-d", "{\"name\":\"bA==\",\"lease\":10}");
      curl(
          member,
          "/v3/election/campaign",
          "-d",
          "{\"name\":\"ZQ==\",\"lease\":10,\"value\":\"c2VjcmV0\"}");
      cluster.succeed("lease", "revoke", "a");
      curl(member, "/v3/lease/grant", "-d", "{\"ID\":11,\"TTL\":1}");
      member.program().awaitLine("\"expiry\"", BOUND);
      curl(member, "/v2/keys/a?value=secret", "-XPUT");
      curl(member, "/v2/keys/a?prevValue=other-secret", "-XDELETE");
      curl(member, "/v2/members/1", "-XDELETE");
      cluster.succeed("user", "add", "root:secret");
      cluster.succeed("user", "add", "alice:secret");
      cluster.succeed("role", "add", "app");
      cluster.succeed("role", "grant-permission", "--prefix", "app", "readwrite", "/app/");
      cluster.succeed("user", "grant-role", "alice", "app");
      cluster.succeed("auth", "enable");
      cluster.succeed(ALICE, "del", "--prefix", "/app/");
      cluster.etcdctl(ALICE, "put", "/other", "secret");
      cluster.etcdctl(ALICE, "get", "/other");
      cluster.etcdctl(ALICE, "watch", "/other");
      cluster.etcdctl(ALICE, "defrag");
      cluster.etcdctl("--user=alice:wrong-secret", "get", "/app/a");
      cluster.etcdctl("--user=secret:alice", "get", "/app/a");
      curl(member, "/v3/kv/range", "-d", "{\"key\":\"/wA=\"}", "-HAuthorization: secret");
      curl(member, "/v3/lease/keepalive", "-d", "{\"ID\":10}", "-HAuthorization: secret");
      curl(member, "/v2/keys/a");
      compare("writes.txt", member);
    }
  }

  @Test
  void administration_byCertificates_andTheAdminPort() throws Exception {
    var certificates = new Certificates(directory);
    Path password = Files.writeString(directory.resolve("password"), "secret");
    try (var cluster = MemberCluster.withTls(Product.KVORUM, directory, 1, certificates)) {
      MemberProcess member = cluster.member(0);
      String admin = "https://" + member.address() + ":2382";
      cluster.start(
          "--audit-level=administration",
          "--listen-admin-urls=" + admin,
          "--backup-password-file=" + password);
      cluster.identify("root");
      cluster.succeed("put", "a", "secret");
      cluster.succeed("compact", "2");
      curl(
          member,
          "/v3/auth/role/add",
          "-d{\"name\":\"json\"}",
          "--cacert",
          certificates.file("ca.crt").toString(),
          "--cert",
          certificates.file("client.crt").toString(),
          "--key",
          certificates.file("client.key").toString());
      cluster.succeedAt(admin, "endpoint", "status");
      cluster.succeedAt(admin, "role", "add", "app");
      Program.Launch backup =
          Program.command("etcdctl", "--endpoints=" + admin, "--user=root:secret")
              .with("--dial-timeout=60s", "--command-timeout=60s")
              .with("--cacert=" + certificates.file("ca.crt"));
      assertThat(backup.with("del", "a").run(BOUND).errors()).contains("permission denied");
      cluster.succeed("snapshot", "save", directory.resolve("backup").toString());
      compare("administration.txt", member);
    }
  }

  private static void curl(MemberProcess member, String path, String... arguments) {
    assertThat(
            Program.command("curl", member.clientUrl() + path)
                .with(arguments)
                .run(BOUND)
                .exitCode())
        .isZero();
  }

  /// A stop writes the lines that wait. Clients repeat logins and calls, so equal lines count once.
  private static void compare(String file, MemberProcess member) throws IOException {
    member.program().signal("TERM");
    member.program().awaitExit(BOUND);
    var lines = new LinkedHashSet<String>();
    for (String text : member.program().errors().lines().toList()) {
      if (text.contains("\"logger\":\"audit\"")) {
        assertThat(text).doesNotContain("secret", "c2VjcmV0");
        var line = (ObjectNode) new ObjectMapper().readTree(text);
        assertThat(line.path("client").asText())
            .matches(line.get("method").asText().equals("expiry") ? "" : "127[.\\d]+:\\d+");
        lines.add(line.without(List.of("level", "ts", "logger", "msg", "client")) + "\n");
      }
    }
    Golden.file(Path.of("src/test/resources/audit", file), String.join("", lines));
  }
}
