package io.kvorum.node.datadir.offline;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;

/// A command that works on a data directory: its help, flags and action.
///
/// @param takesFile whether it has one argument, a backup file
record OfflineCommand(
    String name, boolean takesFile, String purpose, List<Option> options, Action action) {

  /// A flag. It is a switch if its default is `false`.
  record Option(String name, String fallback, String help) {
    boolean isSwitch() {
      return fallback.equals("false");
    }
  }

  /// What a command has done, for programs and for people.
  ///
  /// @param output text for standard output
  /// @param notice text for standard error
  record Report(ObjectNode result, String output, String notice) {}

  /// The work of a command. It throws if it fails.
  @FunctionalInterface
  interface Action {
    Report run(OfflineArguments arguments, OfflineProgress progress);
  }

  static final Option DATA_DIR = new Option("data-dir", "", "The member's data directory.");
  static final Option WAL_DIR =
      new Option("wal-dir", "", "The log's directory, if it is not inside the data directory.");
  static final Option RESULT_FILE =
      new Option(
          "result-file",
          "",
          "Write the result or the error to this file as JSON; - is the last line of the output.");

  String help() {
    var text =
        new StringBuilder(
            "Usage:\n\n  kvorum node %s%s [flags]\n\n%s\nFlags:\n"
                .formatted(name, takesFile ? " FILE" : "", purpose));
    for (Option option : options) {
      text.append("  --%s '%s'\n    %s\n".formatted(option.name, option.fallback, option.help));
    }
    return text.toString();
  }
}
