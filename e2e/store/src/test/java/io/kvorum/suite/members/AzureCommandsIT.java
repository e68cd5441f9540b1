package io.kvorum.suite.members;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.kvorum.testkit.Certificates;
import io.kvorum.testkit.ControlGroup;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.SharedJvm;
import io.kvorum.testkit.azure.AzureServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// `ctl` as a Job runs it for Azure: with a workload identity, and within a memory limit.
@Timeout(1_200)
@Tag("tools")
@SharedJvm
final class AzureCommandsIT {

  private static final Duration BOUND = Duration.ofMinutes(10);
  private static final String URI = "azure://kvorumtest/backups/prod";
  private static final long JOB_MEMORY_BYTES = 1L << 30;

  @TempDir private Path directory;

  /// One server stands in for Entra ID and for Blob Storage, since both need TLS.
  @Test
  void workloadIdentity_isExchangedForAToken() throws Exception {
    var certificates = new Certificates(directory);
    var authorizations = new CopyOnWriteArrayList<String>();
    var server =
        HttpsServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    server.setHttpsConfigurator(
        new HttpsConfigurator(certificates.serverContext("azure", "127.0.0.1")));
    server.createContext(
        "/tenant/",
        call -> {
          if (new String(call.getRequestBody().readAllBytes(), UTF_8).contains("=trusted")) {
            answer(call, 200, "{\"access_token\": \"granted\", \"expires_in\": 3600}");
          } else {
            answer(
                call,
                400,
                "{\"error\": \"invalid_client\", \"error_description\": \"AADSTS700213\"}");
          }
        });
    server.createContext(
        "/kvorumtest/",
        call -> {
          authorizations.add(call.getRequestHeaders().getFirst("Authorization"));
          call.getResponseHeaders().add("Content-Type", "application/xml");
          answer(call, 200, "<EnumerationResults><Blobs/></EnumerationResults>");
        });
    server.start();
    try {
      String url = "https://127.0.0.1:" + server.getAddress().getPort();
      assertThat(listAs("unknown-pod", url).errors())
          .contains("AADSTS700213", "federated credential")
          .doesNotContain("unknown-pod");
      assertThat(authorizations).isEmpty();

      Program.Result listed = listAs("trusted", url);
      assertThat(authorizations).as(listed.errors()).isNotEmpty().containsOnly("Bearer granted");
    } finally {
      server.stop(0);
    }
  }

  private Program.Result listAs(String podToken, String url) throws IOException {
    return Product.ctl()
        .with("backup", "list", URI)
        .environment(
            "JAVA_TOOL_OPTIONS",
            "-Djavax.net.ssl.trustStorePassword=azure -Djavax.net.ssl.trustStore="
                + directory.resolve("azure.p12"))
        .environment("AZURE_STORAGE_SERVICE_ENDPOINT", url + "/kvorumtest")
        .environment("AZURE_AUTHORITY_HOST", url)
        .environment("AZURE_TENANT_ID", "tenant")
        .environment("AZURE_CLIENT_ID", "client")
        .environment(
            "AZURE_FEDERATED_TOKEN_FILE",
            Files.writeString(directory.resolve("token"), podToken).toString())
        .run(BOUND);
  }

  private static void answer(HttpExchange call, int status, String body) throws IOException {
    try (call) {
      call.sendResponseHeaders(status, body.length());
      call.getResponseBody().write(body.getBytes(UTF_8));
    }
  }

  @Test
  void gigabyte_isSavedAndRestored_withinAJobsMemory() throws Exception {
    try (var azure = new AzureServer(directory.resolve("azure"));
        var from =
            new MemberCluster(Product.KVORUM, Files.createDirectory(directory.resolve("from")), 1)
                .start();
        var contents = new StoreContents(from.member(0).endpoint())) {
      String megabyte = "v".repeat(1 << 20);
      for (int key = 0; key < 1_024; key++) {
        contents.put("key/" + key, megabyte, 0);
      }
      runAsJob(azure, "backup", URI, "--endpoints=" + from.endpoints());
      assertThat(azure.listing()).containsPattern("<Content-Length>\\d{10}<");

      assertThat(runAsJob(azure, "restore", URI, "--data-dir=" + directory.resolve("to")))
          .contains("\"revision\":" + contents.revision());
    }
  }

  /// Returns the result, without blanks.
  private String runAsJob(AzureServer azure, String... words) throws IOException {
    Path result = directory.resolve("result.json");
    ControlGroup.needsLimits();
    try (var group = new ControlGroup()) {
      List<String> limited = group.limitMemory(JOB_MEMORY_BYTES);
      Program.Launch launch =
          Product.ctl()
              .asShipped()
              .under(limited.toArray(String[]::new))
              .with(words)
              .with("--work-dir=" + directory.resolve("work"), "--result-file=" + result);
      azure.variables().forEach(launch::environment);
      Program.Result ended = launch.run(BOUND);
      assertThat(ended.exitCode()).as(ended.errors()).isZero();
      assertThat(group.hasOomKill()).isFalse();
    }
    return Files.readString(result).replace(" ", "");
  }
}
