package io.kvorum.node.backup.destination;

import static io.kvorum.node.backup.destination.DestinationContract.bytes;
import static io.kvorum.node.backup.destination.DestinationContract.failure;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.testkit.Golden;
import io.kvorum.testkit.HttpRelay;
import io.kvorum.testkit.azure.AzureServer;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/// The Azure destination against Azurite. Answers that Azurite never gives come from a filter.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("tools")
final class AzureDestinationIT {

  private static final String CONTAINER = "azure://kvorumtest/backups";
  private static final Duration SHORT_PAUSE = Duration.ofMillis(32);

  private final AzureServer server;
  private final AtomicInteger tests = new AtomicInteger();
  private Destination destination;

  AzureDestinationIT(@TempDir Path directory) throws IOException {
    server = new AzureServer(directory);
    destination = open(CONTAINER, Map.of());
  }

  @BeforeEach
  void openAnEmptyDirectory() {
    server.filter(HttpRelay.Filter.NONE);
    destination = open(CONTAINER + "/test" + tests.incrementAndGet(), Map.of());
  }

  @AfterAll
  void stop() throws IOException {
    server.close();
  }

  @Nested
  final class WithAnAccountKey implements DestinationContract {
    @Override
    public Destination destination() {
      return destination;
    }
  }

  @Nested
  final class WithASasTokenAndFaults implements DestinationContract {
    @BeforeEach
    void misbehave() {
      destination = open(destination.uri(""), sas("?" + AzureServer.sasToken("rwdl") + "\n"));
      var calls = new AtomicInteger();
      server.filter((_, azurite) ->
          switch (calls.incrementAndGet() % 7) {
            case 1 -> AzureServer.rejection(503, "ServerBusy");
            case 3 -> HttpRelay.cut(azurite.call());
            case 6 -> Arrays.copyOf(azurite.call(), 0);
            default -> azurite.call();
          });
    }

    @Override
    public Destination destination() {
      return destination;
    }
  }

  @Test
  void commitWhoseAnswerIsLost_counts() {
    var commits = new AtomicInteger();
    server.filter((head, azurite) -> {
      byte[] answer = azurite.call();
      return head.contains("comp=blocklist") && commits.incrementAndGet() == 1
          ? new byte[0]
          : answer;
    });

    assertThat(create("a", bytes(100, 1))).isTrue();

    assertThat(commits).hasValue(2);
  }

  @Test
  void brokenDownload_resumesAtItsRange() throws IOException {
    byte[] content = bytes(5 << 20, 1);
    assertThat(create("a", content)).isTrue();
    var calls = new AtomicInteger();
    server.filter((_, azurite) ->
        calls.incrementAndGet() == 2 ? HttpRelay.cut(azurite.call()) : azurite.call());

    try (InputStream in = destination.read("a")) {
      assertThat(Arrays.mismatch(in.readAllBytes(), content)).isEqualTo(-1);
    }
    assertThat(calls).as("two ranges, and the second again").hasValue(3);
  }

  @Test
  void blobThatIsReplacedWhileItIsRead_isNotSpliced() throws IOException {
    assertThat(create("a", new byte[5 << 20])).isTrue();
    try (InputStream in = destination.read("a")) {
      assertThat(destination.delete("a")).isTrue();
      assertThat(create("a", bytes(5 << 20, 1))).isTrue();

      assertThatThrownBy(in::readAllBytes)
          .isInstanceOf(DestinationException.class)
          .hasMessageContaining("was replaced");
    }
  }

  @Test
  void immutableBlob_isComparedAndKept() {
    assertThat(create("a", bytes(100, 1))).isTrue();
    reject("PUT|DELETE", 409, "BlobImmutableDueToPolicy");

    assertThat(create("a", bytes(100, 1))).isTrue();
    assertThat(create("a", bytes(100, 2))).isFalse();
    assertThat(destination.delete("a")).isFalse();
  }

  @Test
  void immutableVersion_isNotHiddenByADelete() {
    assertThat(create("a", new byte[1])).isTrue();
    for (String lock :
        List.of(
            "x-ms-legal-hold: true",
            "x-ms-immutability-policy-until-date: Thu, 01 Jan 2099 00:00:00 GMT")) {
      server.filter((_, azurite) ->
          new String(azurite.call(), ISO_8859_1)
              .replaceFirst("\r\n", "\r\n" + lock + "\r\n")
              .getBytes(ISO_8859_1));

      assertThat(destination.delete("a")).as(lock).isFalse();
    }
    assertThat(destination.list("")).hasSize(1);
  }

  /// A case gives settings, or else methods, a status and the code with which they are rejected.
  @Test
  void failures_areExplainedWithoutSecrets() throws Exception {
    Golden.script(
        Path.of("src/test/resources/golden/azure-failures.txt"),
        test -> {
          server.filter(HttpRelay.Filter.NONE);
          String input = test.input().strip();
          String first = test.args().getFirst();
          String uri = test.name().equals("address") ? first : CONTAINER + "/p";
          Map<String, String> variables =
              switch (test.name()) {
                case "variable" -> Map.of(first, input);
                case "sas" -> sas(input.replace("TOKEN", AzureServer.sasToken(first)));
                default -> Map.of();
              };
          if (test.name().equals("reject")) {
            reject(first, Integer.parseInt(test.args().get(1)), input);
          }
          DestinationException failure =
              failure(() -> {
                Destination failing = open(uri, variables);
                var _ = failing.list("");
                var _ = failing.create("a", new ByteArrayInputStream(new byte[1]));
                var _ = failing.delete("a");
              });
          assertThat(failure).hasNoCause();
          return failure.kind() + " " + failure.getMessage();
        });
  }

  private void reject(String methods, int status, String code) {
    server.filter((head, azurite) ->
        head.split(" ", 2)[0].matches(methods)
            ? AzureServer.rejection(status, code)
            : azurite.call());
  }

  private boolean create(String name, byte[] content) {
    return destination.create(name, new ByteArrayInputStream(content));
  }

  private static Map<String, String> sas(String token) {
    return Map.of(AzureClients.KEY, "", AzureClients.SAS_TOKEN, token);
  }

  private Destination open(String uri, Map<String, String> changes) {
    var variables = new HashMap<>(server.variables());
    variables.putAll(changes);
    return new AzureDestination(AzureAddress.parse(uri), variables, SHORT_PAUSE);
  }
}
