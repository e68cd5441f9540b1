package io.kvorum.bench;

import io.kvorum.bench.cli.CompareCommand;
import io.kvorum.bench.cli.FaultsCommand;
import io.kvorum.bench.cli.KubernetesCommand;
import io.kvorum.bench.cli.LoadCommands;
import io.kvorum.bench.cli.OperatorCommand;
import io.kvorum.bench.cli.WorkloadsCommand;
import io.kvorum.bench.load.LibraryLogging;
import java.util.Objects;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ParameterException;

/// The entry point of `kvorum bench`.
@Command(
    name = "kvorum bench",
    description = "Generates load through the etcd v3 API, and compares Kvorum with etcd.",
    scope = CommandLine.ScopeType.INHERIT,
    mixinStandardHelpOptions = true,
    showDefaultValues = true,
    abbreviateSynopsis = true,
    sortOptions = false,
    subcommands = {
      LoadCommands.Put.class,
      LoadCommands.TxnPut.class,
      LoadCommands.Lock.class,
      LoadCommands.Range.class,
      LoadCommands.Listing.class,
      LoadCommands.Mixed.class,
      LoadCommands.Watch.class,
      CompareCommand.class,
      WorkloadsCommand.class,
      FaultsCommand.class,
      KubernetesCommand.class,
      OperatorCommand.class
    })
public final class Main {

  private Main() {}

  /// Runs the command line; the exit code is 0, 1 for a failure, 2 for a wrong argument.
  public static void main(String[] args) {
    LibraryLogging.quiet();
    var commandLine =
        new CommandLine(new Main())
            .setCaseInsensitiveEnumValuesAllowed(true)
            .setParameterExceptionHandler((failure, _) -> wrongUsage(failure))
            .setExecutionExceptionHandler(Main::report);
    String version = Main.class.getPackage().getImplementationVersion();
    showVersion(commandLine, "kvorum " + Objects.requireNonNullElse(version, "(unpackaged)"));
    if (args.length == 0) {
      commandLine.usage(System.out);
      System.exit(2);
    }
    System.exit(commandLine.execute(args));
  }

  private static void showVersion(CommandLine command, String version) {
    command.getCommandSpec().version(version);
    command.getSubcommands().values().forEach(each -> showVersion(each, version));
  }

  /// Prints one line. The full usage text would bury the error.
  private static int wrongUsage(ParameterException failure) {
    CommandLine command = failure.getCommandLine();
    String name = command.getCommandSpec().qualifiedName();
    command.getErr().println(name + ": " + failure.getMessage() + "; see ./" + name + " --help");
    return 2;
  }

  private static int report(Exception e, CommandLine commandLine, CommandLine.ParseResult unused) {
    String name = commandLine.getCommandSpec().qualifiedName();
    commandLine.getErr().println(name + ": " + e.getMessage());
    return e instanceof IllegalArgumentException ? 2 : 1;
  }
}
