package io.kvorum.localkube;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import io.kvorum.localkube.demo.DemoCommand;
import io.kvorum.localkube.fault.FaultCommand;
import io.kvorum.localkube.programs.ProgramsCommand;
import io.kvorum.localkube.up.DownCommand;
import io.kvorum.localkube.up.UpCommand;
import java.util.List;
import java.util.Objects;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ParameterException;

/// The program behind `./kvorum up`, `down`, `demo` and `localkube`.
@Command(
    name = "kvorum localkube",
    description = "Run a local Kubernetes whose Pods are processes with loopback addresses.",
    mixinStandardHelpOptions = true,
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {
      UpCommand.class,
      DownCommand.class,
      DemoCommand.class,
      FaultCommand.class,
      ProgramsCommand.class
    })
public final class Main {

  /// The commands that the launcher also offers without the prefix `localkube`.
  private static final List<String> SHORT = List.of("up", "down", "demo");

  private Main() {}

  /// Exit codes: 0 done, 1 failed (stderr says why), 2 wrong usage.
  public static void main(String[] args) {
    quietLogs();
    CommandLine program = new CommandLine(new Main());
    program.setCommandName(
        args.length > 0 && SHORT.contains(args[0]) ? "kvorum" : "kvorum localkube");
    showVersion(program, "kvorum " + version());
    program.setParameterExceptionHandler((failure, _) -> wrongUsage(failure));
    program.setExecutionExceptionHandler((failure, command, _) -> {
      if (!isStopping()) {
        command.getErr().println("kvorum: " + message(failure));
      }
      return 1;
    });
    System.exit(program.execute(args));
  }

  private static String version() {
    String version = Main.class.getPackage().getImplementationVersion();
    return Objects.requireNonNullElse(version, "(unpackaged)");
  }

  private static void showVersion(CommandLine command, String version) {
    command.getCommandSpec().version(version);
    command.getSubcommands().values().forEach(each -> showVersion(each, version));
  }

  /// Prints one line and a pointer to the help. The full help text would hide the error.
  private static int wrongUsage(ParameterException failure) {
    String command = failure.getCommandLine().getCommandSpec().qualifiedName();
    failure
        .getCommandLine()
        .getErr()
        .println("kvorum: " + failure.getMessage() + "; see ./" + command + " --help");
    return 2;
  }

  /// Whether a signal is ending the program. The command then fails because Kubernetes stops under
  /// it, which is what the user has asked for.
  private static boolean isStopping() {
    try {
      Runtime.getRuntime().removeShutdownHook(Thread.currentThread());
      return false;
    } catch (IllegalStateException _) {
      return true;
    }
  }

  private static String message(Exception failure) {
    String message = failure.getMessage();
    return message == null ? failure.toString() : message;
  }

  /// Sends warnings to stderr, so that they do not mix with a command's output.
  private static void quietLogs() {
    Logger root = (Logger) LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
    LoggerContext context = root.getLoggerContext();
    context.reset();
    PatternLayoutEncoder encoder = new PatternLayoutEncoder();
    encoder.setContext(context);
    encoder.setPattern("%d{HH:mm:ss} %level %logger{0}: %msg%n");
    encoder.start();
    ConsoleAppender<ILoggingEvent> stderr = new ConsoleAppender<>();
    stderr.setContext(context);
    stderr.setTarget("System.err");
    stderr.setEncoder(encoder);
    stderr.start();
    root.addAppender(stderr);
    root.setLevel(Level.WARN);
  }
}
