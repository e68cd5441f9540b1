package io.kvorum.node.config;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The flags of a program other than the member. It reads them only from the command line.
///
/// @param program the first word of its command line; the second is `start`
/// @param purpose what it does, in one sentence
record FlagList(String program, String purpose, List<Flag<?>> flags) {

  FlagList {
    flags = List.copyOf(flags);
  }

  @Nullable Flag<?> find(String name) {
    for (Flag<?> flag : flags) {
      if (flag.name().equals(name)) {
        return flag;
      }
    }
    return null;
  }

  private Flag<?> named(String name) {
    Flag<?> flag = find(name);
    if (flag == null) {
      throw new IllegalArgumentException("no flag is named " + name);
    }
    return flag;
  }

  /// What the arguments after the program's name request.
  sealed interface Asked {
    record Help(String text) implements Asked {}

    record Start(ResolvedFlags settings) implements Asked {}
  }

  Asked read(List<String> arguments) {
    if (arguments.isEmpty() || isHelp(arguments.getFirst())) {
      return new Asked.Help(help());
    }
    int command = commandIn(arguments);
    String word = command < arguments.size() ? arguments.get(command) : "";
    if (!word.equals("start")) {
      throw StartFailure.configuration(
          "unknown command \"%s\" for \"%s\"; use \"%s start\"".formatted(word, program, program));
    }
    var flagsAlone = new ArrayList<>(arguments);
    flagsAlone.remove(command);
    CommandLine line = CommandLine.parse(flagsAlone, this::find, true);
    return line.help()
        ? new Asked.Help(help())
        : new Asked.Start(ResolvedFlags.gather(line.given(), this::named));
  }

  /// Returns the index of the first argument that is neither a flag nor a flag's value.
  private int commandIn(List<String> arguments) {
    int at = 0;
    while (at < arguments.size() && arguments.get(at).startsWith("-")) {
      Flag<?> flag = find(arguments.get(at).replaceFirst("--?", ""));
      at += flag == null || flag.isSwitch() ? 1 : 2;
    }
    return Math.min(at, arguments.size());
  }

  private static boolean isHelp(String word) {
    return word.equals("help") || word.matches("--?h(elp)?");
  }

  private String help() {
    var text = new StringBuilder(purpose).append("\n\nUsage:\n\n  kvorum ");
    text.append(program).append(" start [flags]\n");
    for (FlagGroup group : FlagGroup.values()) {
      List<Flag<?>> own = of(group);
      if (!own.isEmpty()) {
        text.append('\n').append(group.title()).append(":\n");
        own.forEach(flag -> HelpText.describe(flag, text));
      }
    }
    return text.toString();
  }

  List<Flag<?>> of(FlagGroup group) {
    return flags.stream().filter(flag -> flag.group() == group).toList();
  }
}
