package io.kvorum.node.ctl.v3;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.cli.command.CommandParser;
import io.kvorum.node.cli.command.GlobalFlags;
import io.kvorum.node.cli.command.Invocation;
import io.kvorum.node.cli.command.ParsedCommand;
import io.kvorum.node.cli.command.Subcommand;
import io.kvorum.node.cli.terminal.Console;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.ctl.CommandRun;
import io.kvorum.testkit.EtcdServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The checks under load, with less of it than a user would give them.
@Tag("tools")
final class CheckCommandsIT {

  /// A check run on an invocation.
  @FunctionalInterface
  private interface Check {
    void run(Invocation invocation) throws ClientFailure, IOException;
  }

  private static String run(EtcdServer server, Subcommand command, Check check, String... words)
      throws Exception {
    var output = new ByteArrayOutputStream();
    var console =
        new Console(
            InputStream.nullInputStream(),
            new ConsoleOutput(output),
            new ConsoleOutput(OutputStream.nullOutputStream()),
            Map.of("ETCDCTL_ENDPOINTS", server.endpoint(), "ETCDCTL_COMMAND_TIMEOUT", "2m"));
    var all = new ArrayList<>(List.of(command.path().split(" ", -1)));
    all.addAll(List.of(words));
    var parser = new CommandParser(List.of(command), GlobalFlags.ALL);
    if (!(parser.parse(all) instanceof CommandParser.Request.Run(ParsedCommand line))) {
      throw new IllegalStateException("no command: " + all);
    }
    try (var invocation = new Invocation(GlobalFlags.read(line.flags(), console), line, console)) {
      check.run(invocation);
    } catch (ClientFailure e) {
      console.output().line("failed " + e.exitCode().number() + e.text());
    }
    console.output().flush();
    return output
        .toString(StandardCharsets.UTF_8)
        .replaceAll("\\d+\\.\\d+", "N")
        .replaceAll("\\d+ writes", "N writes");
  }

  @Test
  void checks_sayWhatTheyFound(@TempDir Path directory) throws Exception {
    try (var server = new EtcdServer(directory)) {
      Check brief = invocation -> CheckCommands.checkPerformance(invocation, Duration.ofSeconds(1));
      String performance =
          run(server, CheckCommands.PERFORMANCE, brief, "--auto-compact", "--auto-defrag");
      assertThat(performance)
          .matches(
              """
              Compacting with revision \\d+
              Compacted with revision \\d+
              Defragmenting ".*"
              Defragmented ".*"
              (PASS: Throughput is|FAIL: Throughput too low:) N writes/s
              (PASS: Slowest request took|Slowest request took too long:) Ns
              (PASS: Stddev is|Stddev too high:) Ns
              (PASS|FAIL\nfailed 1)
              """);
      Check few = invocation -> CheckCommands.checkDataScale(invocation, 500, 20);
      assertThat(run(server, CheckCommands.DATA_SCALE, few))
          .matches(
              """
              Start data scale check for work load \\[500 key-value pairs, 1024 bytes per key-value, \
              20 concurrent clients\\]\\.
              PASS: Approximate system memory used : -?N MB\\.
              """);
      Map<String, String> environment = Map.of("ETCDCTL_ENDPOINTS", server.endpoint());
      CommandRun.of(List.of("put", "/etcdctl-check-perf/x", "y"), "", environment);
      CommandRun rejected = CommandRun.of(List.of("check", "perf"), "", environment);
      assertThat(rejected.errors())
          .isEqualTo(
              "Error: prefix \"/etcdctl-check-perf/\" has keys. Delete with 'etcdctl del --prefix"
                  + " /etcdctl-check-perf/' first\n");
      assertThat(rejected.exitCode()).isEqualTo(3);
      assertThat(CommandRun.of(List.of("check", "perf", "--load=no"), "", environment).exitCode())
          .isEqualTo(4);
    }
  }
}
