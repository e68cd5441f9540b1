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
          "--settle=0",
          "--duration=0.1",
          "--trials=1",
          "--memory-minutes=0.005",
          "--key-space-size=100",
          "--loaded-keys=50",
          "--watchers=10",
          "--clients=5",
          "--returning-clients=5",
          "--write-out=json");

  private static final String ETCD = "--systems=etcd=" + Program.tools().resolve("etcd");

  /// Kvorum takes part in every kind in a soak. The gate runs this before Kvorum is assembled.
  private static final String SYSTEMS = Effort.wanted() == Effort.GATE ? ETCD : ETCD + ",kvorum";

  @TempDir Path directory;

  private JsonNode compare(String... arguments) throws Exception {
    return compare(0, arguments);
  }

  private JsonNode compare(int exitCode, String... arguments) throws Exception {
    Program.needs("etcd", "etcdctl");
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

  private static List<String> names(JsonNode results) {
    var names = new ArrayList<String>();
    results.get("cases").forEach(each -> names.add(each.get("case").asText()));
    return names;
  }

  @Test
  void requestsStartsAndMemory() throws Exception {
    JsonNode results =
        compare(SYSTEMS, "--members=1", "--cases=put,range,txn,mixed,lease,watch,start,memory");

    assertThat(names(results))
        .containsExactly(
            "fresh start to first put",
            "puts in second 1 after a start",
            "puts in second 2 after a start",
            "puts in second 3 after a start",
            "put c5",
            "range-l after puts c5",
            "range-l c5",
            "range-s after puts c5",
            "range-s c5",
            "txn compare+put c100",
            "mixed 80% reads c100",
            "lease keep-alive c100",
            "watch, one key",
            "watch, one key, 100 puts/s",
            "memory after 0 s of puts",
            "memory 0 s later");
  }

  @Test
  void restartsOverTls() throws Exception {
    JsonNode results = compare(SYSTEMS, "--cases=loaded,return", "--tls");

    assertThat(names(results))
        .containsExactly(
            "50 keys: load",
            "50 keys: all of them in pages of 10,000",
            "50 keys: etcdctl snapshot save",
            "50 keys: restart to first linearizable read",
            "50 keys: the same after kill -9",
            "50 keys: restore to first linearizable read",
            "all clients served after kill -9");
    assertThat(results.at("/cases/6/figures/seconds/etcd/median").asDouble()).isPositive();
    assertThat(results.at("/systems/0/version").asText()).startsWith("etcd 3.");
  }

  @Test
  void lifeOfALargeStore() throws Exception {
    JsonNode results = compare(SYSTEMS, "--cases=large", "--large-objects=1000", "--compactions=1");

    assertThat(names(results)).hasSize(8).endsWith("large: new member caught up");
    assertThat(results.at("/cases/0/figures/disk MB/etcd/median").asDouble()).isGreaterThan(4);
  }

  @Test
  void aSystemThatFailsLeavesTheResultsOfTheOthers(@TempDir Path programs) throws Exception {
    // It prints its version as Kvorum does, and serves nothing.
    Path broken = programs.resolve("broken");
    Files.writeString(
        broken, "#!/bin/sh\nprintf 'etcd Version: 3\\nKvorum Version: 1\\n'; exit 1\n");
    assertThat(broken.toFile().setExecutable(true)).isTrue();
    JsonNode results =
        compare(1, "--systems=broken=" + broken + ",etcd", "--members=1", "--cases=put");
    assertThat(results.at("/systems/0/version").asText()).isEqualTo("Kvorum 1");
    assertThat(results.at("/failures/0").asText())
        .startsWith("broken, members: 1: requests: a member exited with code 1");
    assertThat(results.at("/cases/0/figures").get("req/s").get("etcd").get("rounds")).hasSize(1);
  }

  @Test
  void threeMembersLoseOneAndGainOne() throws Exception {
    JsonNode results = compare(SYSTEMS, "--cases=join,failover,roll,idle");

    assertThat(names(results))
        .containsExactly(
            "50 keys: load",
            "fourth member caught up",
            "failover after kill -9 of the leader",
            "rolling restart",
            "idle");
  }
}
