package io.kvorum.launcher;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// `./kvorum local`: starts, stops and lists the members of a Procfile.
final class LocalCommand {

  private static final String USAGE =
      """
      Run the members of a Procfile as background processes, without Kubernetes.

      Usage: ./kvorum local [-f PROCFILE] <command> [member]

        start       start the stopped members and wait until they serve
        stop        stop the members and keep their data
        restart     restart one member at a time, so that the cluster stays available
        status      show the state, PID and client URL of each member
        check       validate the Procfile and list its entries

      Select one member by its entry (etcd1) or its --name (infra1). The default is all members.
      Logs and data are in .kvorum/local/ next to the Procfile. Delete that directory to start over.
      """;

  private LocalCommand() {}

  static void run(Path root, List<String> arguments) throws IOException, InterruptedException {
    Path file = root.resolve("Procfile");
    List<String> words = arguments;
    if (word(words, 0).equals("-f")) {
      if (words.size() < 2) {
        throw new LauncherException("-f needs the path of a Procfile");
      }
      file = Path.of(words.get(1));
      words = words.subList(2, words.size());
    }
    String command = word(words, 0);
    switch (command) {
      case "", "help", "-h", "--help" -> System.out.print(USAGE);
      case "start", "stop", "restart", "status", "check" -> {
        if (words.size() > 2) {
          throw new LauncherException("local " + command + " takes at most one member");
        }
        execute(command, Procfile.read(file), word(words, 1));
      }
      default ->
          throw new LauncherException(
              "unknown command 'local " + command + "'; see ./kvorum local --help");
    }
  }

  private static void execute(String command, Procfile procfile, String name)
      throws IOException, InterruptedException {
    Path base = procfile.file().toAbsolutePath().resolveSibling(".").toRealPath();
    List<LocalMember> members =
        procfile.select(name).stream().map(entry -> new LocalMember(entry, base)).toList();
    switch (command) {
      case "start" -> start(members);
      case "stop" -> {
        for (LocalMember member : members) {
          member.stop();
        }
      }
      case "restart" -> {
        for (LocalMember member : members) {
          member.stop();
          start(List.of(member));
        }
      }
      case "status" -> status(members);
      default ->
          System.out.println(
              "valid procfile detected (" + String.join(", ", procfile.names()) + ")");
    }
  }

  /// Launches all members before it waits for any: a new cluster serves only once it has a quorum.
  private static void start(List<LocalMember> members) throws IOException, InterruptedException {
    for (LocalMember member : members) {
      member.launch();
    }
    for (LocalMember member : members) {
      member.awaitServing();
    }
  }

  private static void status(List<LocalMember> members) throws IOException, InterruptedException {
    row("ENTRY", "MEMBER", "STATE", "PID", "CLIENTS");
    for (LocalMember member : members) {
      boolean running = member.isRunning();
      String state = running ? (member.isServing() ? "serving" : "starting") : "stopped";
      String pid = running ? member.pid().map(String::valueOf).orElse("-") : "-";
      Procfile.Entry entry = member.entry();
      row(entry.name(), entry.member(), state, pid, "http://" + entry.address());
    }
  }

  private static void row(String entry, String member, String state, String pid, String url) {
    System.out.printf("%-10s %-10s %-9s %-8s %s%n", entry, member, state, pid, url);
  }

  private static String word(List<String> words, int index) {
    return index < words.size() ? words.get(index) : "";
  }
}
