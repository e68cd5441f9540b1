package io.kvorum.node.agent.backupjob;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.backup.ArchiveException.Reason;
import io.kvorum.node.backup.WorkDirectory;
import io.kvorum.node.backup.destination.DestinationException;
import io.kvorum.node.cli.command.Invocation;
import io.kvorum.node.cli.command.Subcommand;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.cli.terminal.ShutdownSignals;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.compat.ExitStatus;
import io.kvorum.node.datadir.offline.OfflineProgress;
import io.kvorum.node.net.background.Timers;
import io.kvorum.node.net.json.JsonTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// One run of a command on an archive. It shows progress, owns the work directory, and reports the
/// result or the failure in the same way for all commands.
final class ArchiveRun implements AutoCloseable {

  private static final long PROGRESS_SECONDS = 3;

  /// How long an interrupted run waits for an offline command before it removes the work directory.
  private static final Duration CANCEL_TIMEOUT = Duration.ofSeconds(3);

  private final Invocation invocation;
  private final long beganNanos = System.nanoTime();
  private final ScheduledExecutorService ticker =
      Executors.newSingleThreadScheduledExecutor(Thread.ofPlatform().daemon().factory());
  private final RunProgress progress = new RunProgress();
  private volatile @Nullable WorkDirectory work;

  /// What a command does.
  @FunctionalInterface
  interface Work {
    ArchiveReport run(ArchiveRun run) throws ClientFailure, IOException;
  }

  private ArchiveRun(Invocation invocation) {
    this.invocation = invocation;
  }

  static Subcommand.Action action(Work work) {
    return invocation -> {
      ArchiveReport report;
      try {
        report = perform(invocation, work);
      } catch (ArchiveException e) {
        writeResult(invocation, error(e.reason().text(), e.text()));
        throw ClientFailure.error(e.text());
      }
      writeResult(invocation, report.json());
      for (String warning : report.warnings()) {
        invocation.printError("Warning: " + warning);
      }
      boolean asJson = invocation.writeOut().equals("json");
      invocation
          .console()
          .output()
          .text(asJson ? JsonTrees.write(report.json()) + "\n" : report.text());
    };
  }

  /// Does the work, and gives each failure its reason.
  private static ArchiveReport perform(Invocation invocation, Work work) {
    try (var run = new ArchiveRun(invocation)) {
      if (invocation.arguments().size() != 1) {
        Subcommand command = invocation.line().command();
        throw ArchiveFlags.invalid(
            "%s needs one argument, %s; see --help".formatted(command.path(), command.arguments()));
      }
      Timers.every(run.ticker, PROGRESS_SECONDS, TimeUnit.SECONDS, run::showProgress);
      return work.run(run);
    } catch (DestinationException e) {
      throw ArchiveException.of(e);
    } catch (ArchiveException e) {
      throw e;
    } catch (ClientFailure e) {
      throw ArchiveFlags.invalid(e.text());
    } catch (IOException | RuntimeException e) {
      throw new ArchiveException(Reason.INTERNAL, e + " at " + origin(e), e);
    } catch (OutOfMemoryError e) {
      throw new ArchiveException(
          Reason.INTERNAL,
          "ctl needs more than %d MiB of heap, a third of its memory; raise the memory limit"
              .formatted(Runtime.getRuntime().maxMemory() >> 20),
          e);
    }
  }

  private static String origin(Exception e) {
    return e.getStackTrace().length == 0 ? "an unknown place" : e.getStackTrace()[0].toString();
  }

  private static ObjectNode error(String reason, String message) {
    ObjectNode result = JsonTrees.newObject();
    result.putObject("error").put("reason", reason).put("message", message);
    return result;
  }

  private static void writeResult(Invocation invocation, ObjectNode result) throws ClientFailure {
    String file = invocation.flags().text("result-file");
    try {
      if (!file.isEmpty()) {
        Files.writeString(Path.of(file), ArchiveReport.bounded(result));
      }
    } catch (IOException e) {
      throw ClientFailure.error("cannot write --result-file: %s; it was %s".formatted(e, result));
    }
  }

  Invocation invocation() {
    return invocation;
  }

  ArchiveFlags flags() {
    return new ArchiveFlags(invocation.flags());
  }

  /// The command's only argument.
  String uri() {
    return invocation.argument(0);
  }

  /// Names the present step. It is shown if the run takes long.
  void progress(String newStep) {
    progress.set(newStep);
  }

  /// See [RunProgress#follow].
  <T> T follow(Function<OfflineProgress, T> command) {
    return progress.follow(command);
  }

  /// The operator copies the step from these lines to a status.
  private void showProgress() {
    Duration age = Duration.ofNanos(System.nanoTime() - beganNanos);
    print("%d s: %s".formatted(age.toSeconds(), progress.step()));
    if (progress.hasStalled(age)) {
      giveUp(
          "no progress for %d minutes while %s"
              .formatted(RunProgress.STALL_LIMIT.toMinutes(), progress.step()));
    }
  }

  /// Exits, because no interrupt reaches a thread that waits for a disk.
  private void giveUp(String why) {
    print("Error: " + why);
    try {
      writeResult(invocation, error("NoProgress", why));
    } catch (ClientFailure e) {
      print(e.text());
    }
    ShutdownSignals.exit(ExitStatus.ERROR);
  }

  /// Writes a line to standard error at once.
  synchronized void print(String line) {
    try {
      invocation.printError(line);
      invocation.console().errors().flush();
    } catch (ConsoleOutput.Closed _) {
      // The run goes on without its terminal.
    }
  }

  /// The work directory, which is created on first use.
  WorkDirectory work() {
    WorkDirectory directory = work;
    if (directory == null) {
      directory = WorkDirectory.in(flags().workDirectory());
      work = directory;
      ShutdownSignals.listen(this::abandon);
    }
    return directory;
  }

  private void abandon() {
    // First, or the cancelled command would set the exit code.
    ShutdownSignals.endWith(ExitStatus.INTERRUPTED);
    progress.cancel(CANCEL_TIMEOUT);
    close();
  }

  /// A signal and the command may both call it. Two removals at once would fail each other.
  @Override
  public synchronized void close() {
    ticker.shutdownNow();
    WorkDirectory directory = work;
    if (directory != null) {
      directory.close();
    }
  }
}
