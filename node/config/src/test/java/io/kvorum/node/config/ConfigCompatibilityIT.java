package io.kvorum.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.kvorum.testkit.Program;
import io.kvorum.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Configuration files as people have them: with whatever a real etcd starts, a member starts.
@Tag("store")
final class ConfigCompatibilityIT {

  private static final int SEEDS = 30;
  private static final Duration BOUND = Duration.ofMinutes(2);

  /// What etcd says when it has read the file and found nothing wrong in it: there is no such
  /// directory.
  private static final String READ = "failed to list data directory";

  private static final String URLS =
      """
      name: m
      logger: zap
      data-dir: /dev/null/none
      listen-client-urls: http://127.0.0.1:2379
      advertise-client-urls: http://127.0.0.1:2379
      """;

  private static final List<String> SWITCHES =
      List.of(
          "enable-v2", "pre-vote", "strict-reconfig-check", "enable-pprof", "force-new-cluster");

  private static final List<String> TRUTHS =
      List.of("true", "True", "false", "yes", "No", "on", "off", "~", "null", "", "!!bool yes");

  private static final List<String> NUMBERS =
      List.of(
          "heartbeat-interval", "snapshot-count", "max-wals", "max-txn-ops", "max-request-bytes");

  private static final List<String> AMOUNTS =
      List.of("100", "1e2", "100.0", "0x64", "0144", "+100", "1_00", "~", "", "100 # a remark");

  private static final List<String> OTHERS =
      List.of(
          "initial-cluster-token: 'a token'",
          "initial-cluster-token: >-\n  folded\n  text",
          "initial-cluster-state: \"new\"",
          "auto-compaction-retention: \"1\"",
          "grpc-keepalive-min-time: 5000000000",
          "cors: '*'",
          "cipher-suites: []",
          "cipher-suites: [TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256]",
          "log-outputs: [stderr]",
          "log-outputs: ['stderr', 'stdout']",
          "proxy: 'off'",
          "discovery:",
          "wal-dir: \"\"",
          "client-transport-security:",
          "client-transport-security: {}",
          "client-transport-security:\n  auto-tls: false\n  comment: none",
          "peer-transport-security:\n    client-cert-auth: no\n    remarks: [a, b]",
          "peer-transport-security: {trusted-ca-file: '', auto-tls: false}",
          "owner: the team",
          "labels: {rack: 1}",
          "hosts: [a, b]",
          "x-anchor: &a 1\nx-alias: *a",
          "name: m",
          "# nothing but a remark");

  @TempDir Path directory;

  @Test
  void filesThatEtcdTakes_areTaken() throws IOException {
    assertThat(isTakenByEtcd(Files.writeString(directory.resolve("plain.yaml"), URLS))).isTrue();
    Seeds.forEach(
        SEEDS,
        random -> {
          Path file = directory.resolve("etcd.yaml");
          String text = file(random);
          Files.writeString(file, text);
          if (isTakenByEtcd(file)) {
            assertThatCode(() -> read(file)).as(text).doesNotThrowAnyException();
          }
        });
  }

  private static String file(RandomGenerator random) {
    var text = new StringBuilder(random.nextInt(6) == 0 ? "---\n" : "").append(URLS);
    for (int i = 1 + random.nextInt(3); i > 0; i--) {
      String line =
          switch (random.nextInt(4)) {
            case 0 -> one(SWITCHES, random) + ": " + one(TRUTHS, random);
            case 1 -> one(NUMBERS, random) + ": " + one(AMOUNTS, random);
            default -> one(OTHERS, random);
          };
      if (!isGuardAgain(line, text.toString())) {
        text.append(random.nextInt(8) == 0 ? capital(line) : line).append('\n');
      }
    }
    return random.nextInt(6) == 0 ? text.toString().replace("\n", "\r\n") : text.toString();
  }

  /// What guards the member may not stand there twice.
  private static boolean isGuardAgain(String line, String text) {
    String key = line.substring(1, Math.max(1, line.indexOf(':')));
    return key.matches(".*(-security|suites)") && text.contains(key);
  }

  private static String capital(String line) {
    return Character.toUpperCase(line.charAt(0)) + line.substring(1);
  }

  private static String one(List<String> from, RandomGenerator random) {
    return from.get(random.nextInt(from.size()));
  }

  private static boolean isTakenByEtcd(Path file) {
    return Program.command("etcd", "--config-file=" + file).run(BOUND).errors().contains(READ);
  }

  private static void read(Path file) throws IOException {
    var _ = NodeConfigReader.read(List.of("--config-file=" + file), Map.of(), () -> "10.0.0.1");
  }
}
