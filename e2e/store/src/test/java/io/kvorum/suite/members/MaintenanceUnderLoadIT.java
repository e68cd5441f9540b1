package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.suite.history.StoreClient;
import io.kvorum.suite.history.Workload;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Certificates;
import io.kvorum.testkit.Effort;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.SharedJvm;
import io.netty.handler.ssl.SslContext;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Maintenance on a serving cluster: backup, defragmentation, compaction and certificate rotation.
/// Clients are not affected.
@Timeout(value = 15, unit = java.util.concurrent.TimeUnit.MINUTES)
@Tag("store")
@SharedJvm
final class MaintenanceUnderLoadIT {

  private static final int CLIENTS = 6;
  private static final int WRITES_BETWEEN = Effort.choose(10, 50);
  private static final Duration PAUSE = Duration.ofMillis(Effort.choose(100, 4));
  private static final Duration BOUND = Duration.ofMinutes(2);
  private static final Duration HANDSHAKE_BOUND = Duration.ofMinutes(2);

  @TempDir private Path directory;

  static Stream<Product> products() {
    return Product.chosen();
  }

  @ParameterizedTest
  @MethodSource("products")
  void upkeepUnderLoad_failsNoRequest(Product product) throws Exception {
    var certificates = new Certificates(directory);
    try (var cluster = MemberCluster.withTls(product, directory, 3, certificates).start()) {
      List<String> endpoints = cluster.members().stream().map(MemberProcess::endpoint).toList();
      SslContext tls = tls(certificates);
      Workload load =
          Workload.start(
              CLIENTS, "upkeep/", PAUSE, () -> endpoints, endpoint -> client(endpoint, tls));
      awaitWrites(load);
      String backup = directory.resolve("backup.db").toString();
      cluster.succeedAt(endpoints.getFirst(), "snapshot", "save", backup);
      awaitWrites(load);
      for (String endpoint : endpoints) {
        cluster.succeedAt(endpoint, "defrag");
        awaitWrites(load);
      }
      cluster.succeed("compact", "--physical", Long.toString(load.acknowledged() / 2));
      awaitWrites(load);
      for (MemberProcess member : cluster.members()) {
        String before = shown(member, certificates);
        member.renewCertificate(certificates);
        Await.until(
            member.name() + " shows its new certificate",
            BOUND,
            () -> !shown(member, certificates).equals(before));
        awaitWrites(load);
      }
      load.stop();
      assertThat(load.failures()).as(load.summary()).isEmpty();
      assertThat(cluster.succeed("endpoint", "health")).doesNotContain("unhealthy");
      assertThat(
              Program.command("etcdutl", "snapshot", "status", backup)
                  .run(Duration.ofMinutes(2))
                  .output())
          .isNotBlank();
    }
  }

  private static void awaitWrites(Workload load) {
    long wanted = load.acknowledged() + WRITES_BETWEEN;
    Await.until("%d writes".formatted(wanted), BOUND, () -> load.acknowledged() >= wanted);
  }

  private static SslContext tls(Certificates certificates) throws SSLException {
    return GrpcSslContexts.forClient()
        .trustManager(new File(certificates.file("ca.crt")))
        .keyManager(
            new File(certificates.file("client.crt")),
            new File(certificates.file("client-pkcs8.key")))
        .build();
  }

  private static StoreClient client(String endpoint, SslContext tls) {
    return new StoreClient(NettyChannelBuilder.forTarget(endpoint).sslContext(tls).build());
  }

  /// The certificate that the member shows to whoever connects now.
  private static String shown(MemberProcess member, Certificates certificates) {
    Program.Result result =
        Program.command("openssl", "s_client", "-connect", member.endpoint())
            .with("-cert", certificates.file("client.crt"), "-key", certificates.file("client.key"))
            .run(new byte[0], HANDSHAKE_BOUND);
    String end = "-----END CERTIFICATE-----";
    assertThat(result.output()).as(result.errors()).contains(end);
    return result.output().substring(0, result.output().indexOf(end));
  }
}
