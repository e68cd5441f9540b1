package io.kvorum.suite.breaks;

import io.kvorum.testkit.Facts;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The commands, flags, defaults and variables of a version. The programs' own `--help` names
/// nearly all of them.
final class CommandLines {

  static final String COMMANDS = "commands";
  static final String VARIABLES = "variables";

  private static final Pattern SERVER_FLAG = Pattern.compile("(?m)^  (--[\\w-]+) '(.*)'\n +(.*)");
  private static final Pattern OLD_NAMES = Pattern.compile("(?s)\nOld names.*?\n\n");
  private static final Pattern LONG_NAME = Pattern.compile("--[\\w-]+");
  private static final Pattern COMMAND =
      Pattern.compile("(?m)^  ([a-z][a-z-]*(?: [a-z][a-z-]*(?= ))?) .*");

  /// The description is on the flag's line, or on the next if the flag is long.
  private static final Pattern FLAG =
      Pattern.compile("(?m)^  (?:(-\\w),|   ) (--[\\w-]+)(.*(?:\n {8,}.*)*)");

  /// Only a single word, because a default that is described in words may be reworded.
  private static final Pattern DEFAULT =
      Pattern.compile("\\(default ([^ ;)]+)[;)]|Default: (\\S+)\\.(?!\\S)");

  private static final Pattern FLAG_VARIABLE = Pattern.compile("Env: (\\w+)");
  private static final Pattern OTHER_VARIABLE =
      Pattern.compile("(?<=\"|\\$\\{)(?:KVORUM|ETCD|ETCDCTL|AWS|AZURE|GCS)_[A-Z0-9_]+(?=[\":}])");
  private static final Pattern UNIT_DEFAULT = Pattern.compile("(?m)^Environment=(\\w+)=(.*)");

  /// A program that has commands.
  ///
  /// @param name as the changelog writes it
  /// @param before what each of its command lines begins with
  private record Client(String name, String program, String before) {}

  private final Facts facts = new Facts();

  private CommandLines() {}

  static Facts of(BuiltPrograms programs) throws IOException, URISyntaxException {
    var lines = new CommandLines();
    for (String server : List.of("node", "grpc-proxy start", "gateway start")) {
      lines.readServer(server, programs.help(server));
    }
    for (String command : List.of("operator", "node suspend")) {
      lines.readCommand(command, programs.help(command));
    }
    for (Client client :
        List.of(
            new Client("ctl", "ctl", ""),
            new Client("etcdutl", "ctl", "etcdutl "),
            new Client("ETCDCTL_API=2 ctl", "ctl", "ETCDCTL_API=2 "),
            new Client("kubectl kvorum", "kubectl", ""))) {
      lines.readClient(client, programs);
    }
    lines.readVariables(programs.release().directory());
    return lines.facts;
  }

  /// A flag also stands for its variable and its key in the configuration file.
  private void readServer(String server, String help) {
    if (!help.isEmpty()) {
      facts.add("there", COMMANDS, server);
    }
    for (MatchResult flag : SERVER_FLAG.matcher(help).results().toList()) {
      String[] path = {COMMANDS, server, flag.group(1)};
      facts.add("a flag", path);
      if (!flag.group(3).startsWith("Not supported:")) {
        facts.add("accepted", path);
        if (!flag.group(3).startsWith("No effect:")) {
          facts.add("working, with the default '" + flag.group(2) + "'", path);
        }
      }
    }
    OLD_NAMES
        .matcher(help)
        .results()
        .flatMap(section -> LONG_NAME.matcher(section.group()).results())
        .forEach(name -> facts.add("a flag", COMMANDS, server, name.group()));
  }

  private void readClient(Client client, BuiltPrograms programs)
      throws IOException, URISyntaxException {
    String overview =
        programs.run(client.program(), List.of(client.before() + "--help")).getFirst().text();
    readCommand(client.name(), overview);
    List<String> commands =
        COMMAND
            .matcher(overview.replaceFirst("(?s)\nExamples:.*", ""))
            .results()
            .map(line -> line.group(1))
            .toList();
    List<BuiltPrograms.Outcome> helps =
        programs.run(
            client.program(),
            commands.stream().map(command -> client.before() + command + " --help").toList());
    for (int at = 0; at < commands.size(); at++) {
      String own = helps.get(at).text().replaceFirst("(?s)\nGlobal flags.*", "");
      readCommand(client.name() + " " + commands.get(at), helps.get(at).succeeded() ? own : "");
    }
  }

  private void readCommand(String command, String help) {
    if (!help.isEmpty()) {
      facts.add("there", COMMANDS, command);
    }
    for (MatchResult flag : FLAG.matcher(help).results().toList()) {
      String[] path = {COMMANDS, command, flag.group(2)};
      Matcher value = DEFAULT.matcher(flag.group(3));
      facts.add(
          value.find()
              ? "a flag with the default " + value.group(value.group(1) == null ? 2 : 1)
              : "a flag",
          path);
      if (flag.group(1) != null) {
        facts.add("also " + flag.group(1), path);
      }
      FLAG_VARIABLE
          .matcher(flag.group(3))
          .results()
          .forEach(name -> facts.add("for " + flag.group(2), VARIABLES, name.group(1)));
    }
  }

  /// The variables that belong to no flag, and the defaults of the systemd unit.
  private void readVariables(Path checkout) throws IOException {
    var sources = new ArrayList<>(List.of(checkout.resolve("packaging/programs.sh")));
    try (Stream<Path> modules = Files.list(checkout.resolve("node"))) {
      for (Path main :
          modules.map(module -> module.resolve("src/main/java")).filter(Files::exists).toList()) {
        try (Stream<Path> files = Files.walk(main)) {
          files.filter(Files::isRegularFile).forEach(sources::add);
        }
      }
    }
    for (Path source : sources) {
      OTHER_VARIABLE
          .matcher(Files.readString(source))
          .results()
          .forEach(name -> facts.add("read", VARIABLES, name.group()));
    }
    UNIT_DEFAULT
        .matcher(Files.readString(checkout.resolve("manifests/systemd/kvorum.service")))
        .results()
        .forEach(line -> facts.add(line.group(2) + " in the unit", VARIABLES, line.group(1)));
  }
}
