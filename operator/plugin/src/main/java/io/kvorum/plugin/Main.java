package io.kvorum.plugin;

import io.kvorum.node.net.background.BackgroundFailures;
import io.kvorum.node.net.dns.NameCache;
import io.kvorum.operator.kubernetes.OperatorVersion;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ScopeType;

/// Starts `kubectl kvorum`. The exit code is 0 on success, 1 on failure and 2 for a usage error.
/// Every error is one line.
@Command(
    name = "kubectl kvorum",
    description = "Inspect and operate Kvorum StoreClusters.",
    synopsisSubcommandLabel = "COMMAND",
    footer = {
      "",
      "Examples:",
      "  kubectl kvorum status              Show cluster health and what to do next.",
      "  kubectl kvorum plan -f demo.yaml   Preview what a spec change would do.",
      "  kubectl kvorum replace demo-2      Replace a member with a new one.",
      "",
      "Use kubectl kvorum COMMAND --help for more information about a command."
    })
public final class Main {

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      scope = ScopeType.INHERIT,
      description = "Show this help.")
  boolean help;

  @Option(names = "--version", versionHelp = true, description = "Show the version.")
  boolean version;

  private Main() {}

  public static void main(String[] arguments) {
    NameCache.disable();
    BackgroundFailures.exitAfter(failure -> failure.printStackTrace(System.err));
    // Turn off library logging: the libraries log the same errors that they throw.
    System.setProperty("slf4j.provider", "org.slf4j.helpers.NOP_FallbackServiceProvider");
    System.setProperty("slf4j.internal.verbosity", "ERROR");
    // In the image, the kernel passes the name of the command's file.
    if (arguments.length > 0 && arguments[0].endsWith("/console")) {
      arguments[0] = "console";
    }
    System.exit(
        run(
            List.of(arguments),
            new PrintWriter(System.out, true, StandardCharsets.UTF_8),
            new PrintWriter(System.err, true, StandardCharsets.UTF_8),
            Shell.ofProcess()));
  }

  static int run(List<String> arguments, PrintWriter out, PrintWriter err, Shell shell) {
    try (var api = new PluginClient()) {
      CommandLine line = commandLine(api, out, shell).setOut(out).setErr(err);
      if (!arguments.isEmpty() && arguments.getFirst().equals(Completion.COMMAND)) {
        new Completion(line, api).complete(arguments.subList(1, arguments.size()), out);
        return 0;
      }
      return line.execute(
          arguments.isEmpty() ? new String[] {"--help"} : arguments.toArray(String[]::new));
    } finally {
      out.flush();
    }
  }

  private static CommandLine commandLine(PluginClient api, PrintWriter out, Shell shell) {
    var line =
        new CommandLine(new Main())
            .addMixin("api", api)
            .addSubcommand(new StatusCommand(api, out))
            .addSubcommand(new MembersCommand(api, out))
            .addSubcommand(new PlanCommand(api, out))
            .addSubcommand(new OperationCommand.Rollout(api, out))
            .addSubcommand(new OperationCommand.MoveLeader(api, out))
            .addSubcommand(new OperationCommand.Replace(api, out))
            .addSubcommand(new RecoverCommand(api, out, shell))
            .addSubcommand(new SuspendCommand.Suspend(api, out))
            .addSubcommand(new SuspendCommand.Resume(api, out))
            .addSubcommand(new BackupCommand(api, out))
            .addSubcommand(new RestoreCommand(api, out, shell))
            .addSubcommand(new ConvertCommand(api, out))
            .addSubcommand(new PreflightCommand(api, out))
            .addSubcommand(new RollbackCommand(api, out))
            .addSubcommand(new CtlCommand(api))
            .addSubcommand(new ConsoleCommand(api, out))
            .addSubcommand(new LogsCommand(api, out))
            .addSubcommand(new AuditCommand(api, out))
            .addSubcommand(new ReportCommand(api, out))
            .setCaseInsensitiveEnumValuesAllowed(true)
            .setExpandAtFiles(false)
            .setUsageHelpWidth(100)
            .setUsageHelpLongOptionsMaxWidth(30)
            .setParameterExceptionHandler((mistake, _) -> tell(mistake))
            .setExecutionExceptionHandler((failure, command, _) -> {
              command.getErr().println("error: " + api.explain(failure).replaceAll("\\s+", " "));
              return 1;
            });
    line.getCommandSpec().version("kubectl kvorum " + OperatorVersion.get());
    line.getSubcommands()
        .values()
        .forEach(each ->
            each.getCommandSpec().usageMessage().abbreviateSynopsis(true).sortOptions(false));
    line.getCommandSpec().usageMessage().abbreviateSynopsis(true);
    return line;
  }

  private static int tell(ParameterException mistake) {
    CommandSpec command = mistake.getCommandLine().getCommandSpec();
    mistake
        .getCommandLine()
        .getErr()
        .println(
            "error: %s; see %s --help".formatted(mistake.getMessage(), command.qualifiedName()));
    return 2;
  }
}
