package io.kvorum.node.datadir.offline;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.node.config.ExitCode;
import io.kvorum.node.net.json.JsonTrees;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// Runs one offline command, and reports its result or its failure.
public final class OfflineCommands {
  private static final List<OfflineCommand> ALL =
      List.of(
          RestoreRequest.RESTORE,
          Inspection.INSPECT,
          Inspection.SAVE,
          OfflineDefrag.DEFRAG);

  private static final String STANDARD_OUTPUT = "-";

  private OfflineCommands() {}

  /// Whether the first word names an offline command.
  public static boolean handles(List<String> words) {
    return !words.isEmpty() && find(words.getFirst()).isPresent();
  }

  /// Runs a command line that this class [#handles].
  public static ExitCode run(List<String> words, PrintStream out, PrintStream errors) {
    Optional<OfflineCommand> command = find(words.getFirst());
    if (words.stream().anyMatch(word -> word.matches("--?h(elp)?"))) {
      out.print(command.map(OfflineCommand::help).orElseThrow());
      return ExitCode.GRACEFUL;
    }
    return run(command.orElseThrow(), words.subList(1, words.size()), out, errors);
  }

  private static Optional<OfflineCommand> find(String name) {
    return ALL.stream().filter(command -> command.name().equals(name)).findFirst();
  }

  private static ExitCode run(
      OfflineCommand command, List<String> words, PrintStream out, PrintStream errors) {
    var arguments = new OfflineArguments(command, words);
    String resultFile = arguments.text(OfflineCommand.RESULT_FILE);
    ObjectNode result;
    try (var progress = new OfflineProgress(errors)) {
      arguments.requireValid();
      OfflineCommand.Report report = command.action().run(arguments, progress);
      out.print(report.output());
      errors.print(report.notice());
      result = report.result();
    } catch (RuntimeException | Error thrown) {
      OfflineFailure failure = OfflineFailure.of(thrown);
      // The program that reads the result from the output prints the error itself.
      if (!resultFile.equals(STANDARD_OUTPUT)) {
        errors.println("Error: " + failure.text());
      }
      result = failure.result();
    }
    boolean written = maybeWrite(result, resultFile, out, errors);
    return written && !result.has("error") ? ExitCode.GRACEFUL : ExitCode.FATAL;
  }

  /// Writes in place, because Kubernetes mounts the termination log as a single file.
  private static boolean maybeWrite(
      ObjectNode result, String file, PrintStream out, PrintStream errors) {
    try {
      if (file.equals(STANDARD_OUTPUT)) {
        out.println(JsonTrees.write(result));
      } else if (!file.isEmpty()) {
        Files.writeString(Path.of(file), JsonTrees.write(result) + "\n");
      }
      return true;
    } catch (IOException e) {
      errors.println("Error: cannot write --result-file: " + e);
      return false;
    }
  }
}
