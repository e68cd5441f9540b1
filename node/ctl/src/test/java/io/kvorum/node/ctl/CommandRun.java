package io.kvorum.node.ctl;

import io.kvorum.node.cli.terminal.Console;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.cli.terminal.ShutdownSignals;
import io.kvorum.node.client.compat.ExitStatus;
import io.kvorum.testkit.EtcdServer;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

/// One command line run inside this JVM, with what it printed. All texts are raw, one character per
/// byte.
public record CommandRun(int exitCode, String output, String errors) {

  public static CommandRun of(List<String> words, String input, Map<String, String> environment) {
    var output = new ByteArrayOutputStream();
    var errors = new ByteArrayOutputStream();
    var console =
        new Console(
            new ByteArrayInputStream(input.getBytes(StandardCharsets.ISO_8859_1)),
            new ConsoleOutput(output),
            new ConsoleOutput(errors),
            environment);
    ExitStatus code = Ctl.run(words, console);
    // The listener of a finished command would give this JVM the exit code of a signal.
    ShutdownSignals.ignore();
    return new CommandRun(
        code.number(),
        output.toString(StandardCharsets.ISO_8859_1),
        errors.toString(StandardCharsets.ISO_8859_1));
  }

  public static CommandRun of(String... words) {
    return of(List.of(words), "", Map.of());
  }

  /// The environment for calls to a server, with timeouts that suit a loaded machine.
  public static Map<String, String> longTimeoutsFor(EtcdServer server) {
    return Map.of(
        "ETCDCTL_ENDPOINTS",
        server.endpoint(),
        "ETCDCTL_COMMAND_TIMEOUT",
        "100s",
        "ETCDCTL_DIAL_TIMEOUT",
        "100s");
  }
}
