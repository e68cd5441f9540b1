package io.kvorum.node.datadir.offline;

import io.kvorum.node.datadir.offline.OfflineCommand.Option;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/// The command line of an [OfflineCommand]. Parsing goes on after a mistake, so that the mistake
/// can be reported in `--result-file`.
final class OfflineArguments {
  private final OfflineCommand command;
  private final Map<String, String> given = new HashMap<>();
  private final List<String> files = new ArrayList<>();
  private final List<String> mistakes = new ArrayList<>();

  OfflineArguments(OfflineCommand command, List<String> words) {
    this.command = command;
    for (Iterator<String> rest = words.iterator(); rest.hasNext(); ) {
      String word = rest.next();
      if (word.startsWith("-")) {
        readFlag(word.substring(word.startsWith("--") ? 2 : 1), rest);
      } else {
        files.add(word);
      }
    }
    if (command.takesFile() && files.size() != 1) {
      mistakes.add(command.name() + " requires exactly one argument, the backup file");
    } else if (!command.takesFile() && !files.isEmpty()) {
      mistakes.add("unexpected argument \"%s\": use --data-dir".formatted(files.getFirst()));
    }
  }

  private void readFlag(String text, Iterator<String> rest) {
    int equals = text.indexOf('=');
    String name = equals < 0 ? text : text.substring(0, equals);
    Optional<Option> option =
        command.options().stream().filter(known -> known.name().equals(name)).findFirst();
    if (option.isEmpty()) {
      String known =
          command.options().stream().map(Option::name).collect(Collectors.joining(", --"));
      mistakes.add(
          "unknown flag --%s for %s; the flags are --%s".formatted(name, command.name(), known));
    } else if (equals >= 0) {
      given.put(name, text.substring(equals + 1));
    } else if (option.get().isSwitch()) {
      given.put(name, "true");
    } else if (rest.hasNext()) {
      given.put(name, rest.next());
    } else {
      mistakes.add("--%s needs a value".formatted(name));
    }
  }

  /// Fails with the first mistake, if there is one.
  void requireValid() {
    if (!mistakes.isEmpty()) {
      throw OfflineFailure.invalid(mistakes.getFirst());
    }
  }

  Path file() {
    return Path.of(files.getFirst());
  }

  String text(Option option) {
    return given.getOrDefault(option.name(), option.fallback());
  }

  Optional<Path> path(Option option) {
    return text(option).isEmpty() ? Optional.empty() : Optional.of(Path.of(text(option)));
  }

  /// The log's directory for a data directory.
  Path logDirectory(Path dataDirectory) {
    return path(OfflineCommand.WAL_DIR).orElse(dataDirectory.resolve("member/log"));
  }

  long number(Option option) {
    if (!text(option).matches("\\d{1,18}")) {
      throw invalid(option, "expected a whole number");
    }
    return Long.parseLong(text(option));
  }

  boolean isOn(Option option) {
    return switch (text(option)) {
      case "true" -> true;
      case "false" -> false;
      default -> throw invalid(option, "expected true or false");
    };
  }

  OfflineFailure invalid(Option option, String why) {
    return OfflineFailure.invalid(
        "invalid value \"%s\" for --%s: %s".formatted(text(option), option.name(), why));
  }
}
