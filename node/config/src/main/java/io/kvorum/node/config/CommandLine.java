package io.kvorum.node.config;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Parses a command line as Go's flag package does: one or two dashes, `-name value` or
/// `-name=value`. A boolean flag without a value is true, and the last occurrence wins.
///
/// @param help whether `-h` or `--help` was given; later arguments are then ignored
record CommandLine(Map<String, FlagValue> given, boolean help) {

  static CommandLine parse(List<String> arguments) {
    return parse(arguments, FlagTable::find, false);
  }

  /// @param table looks up a flag by name; returns null for an unknown name
  /// @param joinsLists whether a repeated list flag adds to its list, as in etcd's proxies
  static CommandLine parse(
      List<String> arguments, Function<String, @Nullable Flag<?>> table, boolean joinsLists) {
    var given = new LinkedHashMap<String, FlagValue>();
    int at = 0;
    while (at < arguments.size()) {
      String argument = arguments.get(at++);
      if (argument.length() < 2 || argument.charAt(0) != '-') {
        throw StartFailure.configuration("'" + argument + "' is not a valid flag");
      }
      if (argument.equals("--")) {
        rejectRest(arguments, at);
        break;
      }
      String body = argument.substring(argument.charAt(1) == '-' ? 2 : 1);
      int equals = body.indexOf('=');
      String name = equals < 0 ? body : body.substring(0, equals);
      if (name.isEmpty() || name.charAt(0) == '-') {
        throw new StartFailure(ExitCode.UNKNOWN_FLAG, "bad flag syntax: " + argument);
      }
      Flag<?> flag = table.apply(name);
      if (flag == null) {
        if (name.equals("help") || name.equals("h")) {
          return new CommandLine(given, true);
        }
        throw new StartFailure(ExitCode.UNKNOWN_FLAG, "flag provided but not defined: -" + name);
      }
      String text;
      if (equals >= 0) {
        text = body.substring(equals + 1);
      } else if (FlagTable.isSwitch(flag)) {
        text = "true";
      } else if (at < arguments.size()) {
        text = arguments.get(at++);
      } else {
        throw StartFailure.configuration("flag needs an argument: -" + name);
      }
      FlagValue earlier = given.get(name);
      boolean isList = flag.type().equals(ValueType.LIST) || flag.type().equals(ValueType.CSV);
      if (joinsLists && earlier != null && isList) {
        text = earlier.text() + "," + text;
      }
      given.put(name, new FlagValue(text, new FlagValue.Source.CommandLine()));
    }
    return new CommandLine(given, false);
  }

  private static void rejectRest(List<String> arguments, int at) {
    if (at < arguments.size()) {
      throw StartFailure.configuration("'" + arguments.get(at) + "' is not a valid flag");
    }
  }
}
