package io.kvorum.node.cli.command;

import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.cli.flags.FlagValues;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.compat.GoText;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Parses a command line as etcdctl does. Flags may appear before or after the command's name, as
/// `--name value`, `--name=value`, `-w value` or `-wvalue`. `--` ends the flags.
///
/// Words are raw text, one character per byte.
public final class CommandParser {

  public static final String PROGRAM = "kvorum ctl";

  /// What a command line asks for.
  public sealed interface Request {
    record Run(ParsedCommand line) implements Request {}

    /// Help on a command or group; an empty path asks for the overview.
    record Help(String path) implements Request {}
  }

  private record Setting(FlagSpec flag, String value, String shownAs) {}

  private record Definition(Subcommand command, FlagSpec flag) {}

  private static final FlagSpec HELP = FlagSpec.toggle("help", "show this help").withLetter('h');

  private final List<Subcommand> commands;
  private final List<FlagSpec> globals;
  private final Map<String, FlagSpec> byName = new HashMap<>();
  private final Map<String, List<Definition>> definitions = new HashMap<>();
  private final Map<Character, FlagSpec> byLetter = new HashMap<>();

  /// Creates a parser. Every command accepts the global flags.
  public CommandParser(List<Subcommand> commands, List<FlagSpec> globals) {
    this.commands = List.copyOf(commands);
    this.globals = globals;
    learn(HELP);
    globals.forEach(this::learn);
    for (Subcommand command : commands) {
      for (FlagSpec flag : command.flags()) {
        learn(flag);
        definitions
            .computeIfAbsent(flag.name(), _ -> new ArrayList<>())
            .add(new Definition(command, flag));
      }
    }
  }

  private void learn(FlagSpec flag) {
    byName.putIfAbsent(flag.name(), flag);
    if (flag.letter() != FlagSpec.NO_LETTER) {
      byLetter.put(flag.letter(), flag);
    }
  }

  /// Looks up a flag. If the words so far name a command, its definition of the flag wins.
  private @Nullable FlagSpec flag(String name, List<String> plain) {
    for (Definition definition : definitions.getOrDefault(name, List.of())) {
      if (beginsWith(plain, definition.command())) {
        return definition.flag();
      }
    }
    return byName.get(name);
  }

  private static boolean beginsWith(List<String> plain, Subcommand command) {
    List<String> path = List.of(command.path().split(" ", -1));
    return plain.size() >= path.size() && plain.subList(0, path.size()).equals(path);
  }

  public List<Subcommand> commands() {
    return commands;
  }

  public Request parse(List<String> words) throws ClientFailure {
    var settings = new ArrayList<Setting>();
    var plain = new ArrayList<String>();
    var rest = new ArrayDeque<>(words);
    boolean dashed = false;
    while (!rest.isEmpty() && !dashed) {
      String word = rest.removeFirst();
      if (word.equals("--")) {
        dashed = true;
      } else if (word.startsWith("--")) {
        settings.add(longFlag(word, rest, plain));
      } else if (word.startsWith("-") && word.length() > 1) {
        shortFlags(word, rest, settings);
      } else {
        plain.add(word);
      }
    }
    return request(settings, plain, List.copyOf(rest));
  }

  private Request request(List<Setting> settings, List<String> plain, List<String> behindDash)
      throws ClientFailure {
    boolean help = settings.stream().anyMatch(setting -> setting.flag().equals(HELP));
    if (!plain.isEmpty() && plain.getFirst().equals("help")) {
      help = true;
      plain.removeFirst();
    }
    int words = 0;
    String path = "";
    for (String next = word(path, plain, 0); !next.isEmpty(); next = word(path, plain, words)) {
      path = join(path, next);
      words++;
    }
    for (Subcommand command : commands) {
      if (command.path().equals(path)) {
        return help
            ? new Request.Help(path)
            : run(command, settings, plain.subList(words, plain.size()), behindDash);
      }
    }
    if (words < plain.size()) {
      throw ClientFailure.error(
          "unknown command %s for \"%s\"; see '%s --help'"
              .formatted(
                  GoText.quote(FlagValues.bytes(plain.get(words))),
                  join(PROGRAM, path),
                  join(PROGRAM, path)));
    }
    return new Request.Help(path);
  }

  private static String join(String path, String word) {
    return path.isEmpty() ? word : word.isEmpty() ? path : path + " " + word;
  }

  /// The command word at a position: an exact match or a unique prefix. Empty if there is none.
  private String word(String path, List<String> plain, int at) {
    if (at >= plain.size() || plain.get(at).isEmpty()) {
      return "";
    }
    String given = plain.get(at);
    List<String> beginSo =
        commands.stream()
            .flatMap(command -> wordAfter(path, command.path()).stream())
            .filter(word -> word.startsWith(given))
            .distinct()
            .toList();
    return beginSo.contains(given) ? given : beginSo.size() == 1 ? beginSo.getFirst() : "";
  }

  private static Optional<String> wordAfter(String path, String command) {
    String start = path.isEmpty() ? "" : path + " ";
    return command.startsWith(start)
        ? Optional.of(command.substring(start.length()).split(" ", 2)[0])
        : Optional.empty();
  }

  private Request run(
      Subcommand command, List<Setting> settings, List<String> plain, List<String> behindDash)
      throws ClientFailure {
    var allowed = new ArrayList<>(command.flags());
    allowed.addAll(globals);
    var flags = new FlagValues(allowed);
    for (Setting setting : settings) {
      FlagSpec flag =
          allowed.stream()
              .filter(candidate -> candidate.name().equals(setting.flag().name()))
              .findFirst()
              .orElseThrow(() ->
                  ClientFailure.error(
                      "unknown flag: --%s is not a flag of \"%s\""
                          .formatted(setting.flag().name(), command.path())));
      flags.set(flag, setting.value(), setting.shownAs());
    }
    var arguments = new ArrayList<>(plain.stream().map(FlagValues::bytes).toList());
    int beforeDash = arguments.size();
    behindDash.forEach(word -> arguments.add(FlagValues.bytes(word)));
    return new Request.Run(new ParsedCommand(command, flags, arguments, beforeDash));
  }

  private Setting longFlag(String word, Deque<String> rest, List<String> plain)
      throws ClientFailure {
    int equals = word.indexOf('=');
    String name = equals < 0 ? word.substring(2) : word.substring(2, equals);
    FlagSpec flag = flag(name, plain);
    if (flag == null) {
      throw ClientFailure.error(
          "unknown flag: --%s; see '%s --help'"
              .formatted(FlagValues.bytes(name).toStringUtf8(), PROGRAM));
    }
    String shownAs = "\"--" + name + "\" flag";
    if (equals >= 0) {
      return new Setting(flag, word.substring(equals + 1), shownAs);
    }
    if (flag.kind() == FlagSpec.Kind.SWITCH) {
      return new Setting(flag, "true", shownAs);
    }
    if (rest.isEmpty()) {
      throw ClientFailure.error("flag needs an argument: --" + name);
    }
    return new Setting(flag, rest.removeFirst(), shownAs);
  }

  /// Parses shorthands such as `-i` or `-wjson`. A flag with a value consumes the rest of the word.
  private void shortFlags(String word, Deque<String> rest, List<Setting> settings)
      throws ClientFailure {
    for (int at = 1; at < word.length(); at++) {
      char letter = word.charAt(at);
      FlagSpec flag = byLetter.get(letter);
      if (flag == null) {
        throw ClientFailure.error(
            "unknown shorthand flag: '%c' in %s (write -- before arguments that begin with -)"
                .formatted(letter, FlagValues.bytes(word).toStringUtf8()));
      }
      String shownAs = "\"-" + letter + ", --" + flag.name() + "\" flag";
      String tail = word.substring(at + 1);
      if (tail.startsWith("=")) {
        settings.add(new Setting(flag, tail.substring(1), shownAs));
        return;
      }
      if (flag.kind() != FlagSpec.Kind.SWITCH) {
        if (tail.isEmpty() && rest.isEmpty()) {
          throw ClientFailure.error("flag needs an argument: '%c' in %s".formatted(letter, word));
        }
        settings.add(new Setting(flag, tail.isEmpty() ? rest.removeFirst() : tail, shownAs));
        return;
      }
      settings.add(new Setting(flag, "true", shownAs));
    }
  }
}
