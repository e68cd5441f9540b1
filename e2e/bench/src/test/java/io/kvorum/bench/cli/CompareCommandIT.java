package io.kvorum.bench.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kvorum.bench.load.LibraryLogging;
import io.kvorum.testkit.Effort;
import io.kvorum.testkit.Program;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/// Every kind of case once, as short as can be, on real etcd. A soak adds Kvorum.
@Tag("tools")
class CompareCommandIT {

  private static final List<String> SHORT =
      List.of(
          "--rounds=1",
          "--warm-up=0",
          "--work=0.001",
          "--data=0.0004",
          "--members=1",
          "--write-out=json");

  private static final String ETCD = "--systems=etcd";

  /// Kvorum takes part in every kind in a soak. The gate runs this before Kvorum is assembled.
  private static final String SYSTEMS = Effort.wanted() == Effort.GATE ? ETCD : ETCD + ",kvorum";

  @TempDir Path directory;

  private JsonNode compare(String... arguments) throws Exception {
    return compare(0, arguments);
  }

  private JsonNode compare(int exitCode, String... arguments) throws Exception {
    Program.needs("etcd", "etcdctl", "goclient", "openssl");
    LibraryLogging.quiet();
    var all = new ArrayList<>(SHORT);
    all.addAll(List.of(arguments));
    all.add("--dir=" + directory);
    var text = new ByteArrayOutputStream();
    PrintStream out = System.out;
    System.setOut(new PrintStream(text, true, StandardCharsets.UTF_8));
    try {
      int code =
          new CommandLine(new CompareCommand())
              .setCaseInsensitiveEnumValuesAllowed(true)
              .execute(all.toArray(String[]::new));
      assertThat(code).isEqualTo(exitCode);
    } finally {
      System.setOut(out);
    }
    try (Stream<Path> left = Files.list(directory)) {
      assertThat(left).isEmpty();
    }
    return new ObjectMapper().readTree(text.toString(StandardCharsets.UTF_8));
  }

  private static double median(JsonNode results, String name, String metric) {
    return results.required("cases").required(name).required(metric).at("/0/median").asDouble();
  }

  @Test
  void requestsOfEveryKind() throws Exception {
    JsonNode results = compare(SYSTEMS, "--cases=cost,calls,heavy,watch,secure/put-c100,list,far");

    assertThat(results.get("cases")).hasSize(20);
    assertThat(median(results, "TLS and users: put c100, 1 member", "server cpu µs")).isPositive();
    assertThat(median(results, "puts of 1 MB at a round trip of 100 ms, 1 member", "p50 ms"))
        .isGreaterThanOrEqualTo(100);
    assertThat(results.at("/versions/0").asText()).startsWith("etcd 3.");
  }

  @Test
  void apiServers_updateTheirObjectsInEveryRound() throws Exception {
    JsonNode results = compare(SYSTEMS, "--cases=apiserver");

    assertThat(median(results, "kube-apiserver's updates of 1 to 20 kB, 1 member", "server cpu µs"))
        .isPositive();
  }

  @Test
  void restartsAndLargeStores() throws Exception {
    JsonNode results = compare(SYSTEMS, "--cases=start,return,large");

    assertThat(results.get("cases")).hasSize(13);
    assertThat(median(results, "large: hash, 1 member", "disk MB")).isGreaterThan(4);
  }

  @Test
  void threeMembersLoseOneAndAll() throws Exception {
    assertThat(compare(SYSTEMS, "--cases=failover,power-cut,small").get("cases")).hasSize(7);
  }

  @Test
  void theSlowerCases() throws Exception {
    Program.needs("strace");
    JsonNode results = compare(SYSTEMS, "--cases=second-user,neighbours,loaded,join,roll,healthy");

    assertThat(median(results, "put of 100 kB beside a second user, 1 member", "p50 ms"))
        .isGreaterThanOrEqualTo(20);
  }

  @Test
  void cpus_reachTheRuntimesOfGoAndJava(@TempDir Path programs) throws Exception {
    Path echo = programs.resolve("echo");
    Files.writeString(echo, "#!/bin/sh\necho \"$GOMAXPROCS $JAVA_TOOL_OPTIONS\"; exit 1\n");
    assertThat(echo.toFile().setExecutable(true)).isTrue();
    JsonNode results = compare(1, "--systems=echo=" + echo, "--cpus=32", "--cases=cost/put-c1");
    assertThat(results.at("/versions/0").asText()).endsWith(", as if on 32 CPUs");
    assertThat(results.at("/failures/0").asText()).endsWith("32 -XX:ActiveProcessorCount=32");
  }

  @Test
  void aSystemThatFailsLeavesTheResultsOfTheOthers(@TempDir Path programs) throws Exception {
    // It prints its version as Kvorum does, and serves nothing.
    Path broken = programs.resolve("broken");
    Files.writeString(
        broken, "#!/bin/sh\nprintf 'etcd Version: 3\\nKvorum Version: 1\\n'; exit 1\n");
    assertThat(broken.toFile().setExecutable(true)).isTrue();
    JsonNode results = compare(1, "--systems=broken=" + broken + ",etcd", "--cases=cost/put-c1");
    assertThat(results.at("/versions/0").asText()).isEqualTo("Kvorum 1");
    assertThat(results.at("/failures/0").asText())
        .startsWith("broken: set-up: a member exited with code 1");
    assertThat(results.at("/cases/put c1, 1 member/p99 ms/1/rounds")).hasSize(1);
  }
}
