package io.kvorum.suite.walkthroughs;

import io.kvorum.testkit.Http;
import io.kvorum.testkit.Loopback;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// A simulated machine of a walkthrough. It has loopback addresses, a directory as its disk, and
/// `etcd`, `etcdctl` and `kvorum` on its PATH.
final class WalkthroughHost implements AutoCloseable {

  private static final int[] PORTS = {
    2379, 2380, 12380, 13000, 22379, 22380, 23000, 23790, 32379, 32380, 42379, 42380, 53001
  };
  private static final Duration START_BOUND = Duration.ofMinutes(2);
  private static final List<String> DIRECTORIES =
      List.of("/opt/etcd", "/etc/etcd", "/var/lib/etcd");

  private final String name;
  private final String address;
  private final String localhost;
  private final List<String> aliases;
  private final Path dir;
  private final Path root = ProjectRoot.find();
  private final Map<String, String> environment = new HashMap<>();
  private final List<Program> begun = new ArrayList<>();
  private @Nullable Program member;
  private int clientPort = PORTS[0];

  /// @param aliases the addresses that the walkthrough gives it
  /// @param same the machine whose addresses it has, if it is another window of that one
  WalkthroughHost(String name, List<String> aliases, @Nullable WalkthroughHost same, Path dir)
      throws IOException {
    this.name = name;
    this.address = same == null ? Loopback.next(PORTS) : same.address;
    this.localhost = same == null ? Loopback.next(PORTS) : same.localhost;
    this.aliases = List.copyOf(aliases);
    this.dir = dir;
    for (String directory : DIRECTORIES) {
      Files.createDirectories(dir.resolve(directory.substring(1)));
    }
    environment.put("KVORUM", root.resolve("kvorum").toString());
    environment.put("KVORUM_BUILD", "skip");
    // How long its clients wait. A step that shows one giving up sets less.
    environment.put("CLIENT_TIMEOUT", "100s");
    environment.put("PATH", dir + ":" + Program.path());
    program("etcd", "exec \"$KVORUM\" node \"$@\"");
    program("kvorum", "exec \"$KVORUM\" \"$@\"");
    program(
        "etcdctl",
        """
        PATH=${PATH#*:}
        client=etcdctl scheme=
        [ "$ETCDCTL_API" != 2 ] || client=old-etcdctl
        [ "$CLIENT" = ETCDCTL ] || client="$KVORUM ctl"
        if [ "$ETCDCTL_API" = 2 ]; then
          client+=" --timeout=$CLIENT_TIMEOUT --total-timeout=$CLIENT_TIMEOUT" scheme=http://
        else
          client+=" --dial-timeout=$CLIENT_TIMEOUT --command-timeout=$CLIENT_TIMEOUT"
        fi
        case " $* " in
          *' --endpoints'*) exec $client "$@" ;;
          *) exec $client --endpoints="$scheme$DEFAULT_ENDPOINT" "$@" ;;
        esac
        """);
  }

  private void program(String program, String script) throws IOException {
    Path file = Files.writeString(dir.resolve(program), "#!/bin/bash\n" + script + "\n");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  String name() {
    return name;
  }

  List<String> aliases() {
    return aliases;
  }

  String address() {
    return address;
  }

  Path directory() {
    return dir;
  }

  /// A variable that every program there has.
  void set(String variable, String value) {
    environment.put(variable, value);
  }

  /// Where its member serves clients, if that is not the usual port.
  void serveAt(int port) {
    clientPort = port;
  }

  /// A text of the walkthrough with this machine's directories and its loopback addresses.
  String here(String text) {
    String mapped = text;
    for (String directory : DIRECTORIES) {
      mapped = mapped.replace(directory, dir + directory);
    }
    return mapped.replace("0.0.0.0", address).replace("127.0.0.1", localhost);
  }

  /// What it printed, as the walkthrough would show it.
  String there(String text) {
    return text.replaceAll(Pattern.quote(localhost) + "\\b", "127.0.0.1")
        .replaceAll(Pattern.quote(address) + "\\b", aliases.getFirst())
        .replace(dir.toString(), "");
  }

  void write(String path, String text) throws IOException {
    Path file = path.startsWith("/") ? Path.of(here(path)) : dir.resolve(path);
    Files.writeString(file, text + "\n");
  }

  private Program.Launch shell(String command, CtlProgram client) {
    Program.Launch launch =
        Program.command("bash", "-c", command)
            .in(dir)
            .environment("ETCDCTL_API", environment.getOrDefault("ETCDCTL_API", "3"))
            .environment("CLIENT", client.name())
            .environment("DEFAULT_ENDPOINT", address + ":" + clientPort);
    environment.forEach(launch::environment);
    return launch;
  }

  /// Runs commands in a shell.
  Program.Result run(String command, CtlProgram client, Duration bound) {
    return shell(command, client).run(bound);
  }

  /// Starts the member, or a new one in place of the one before. It is this test's to end, so it
  /// neither outlives a shell nor goes into its background.
  void start(String command) {
    stop();
    member =
        shell(
                command
                    .replaceFirst("(?m)^(nohup )?((\\./)?etcd|env) ", "exec $2 ")
                    .replaceFirst("&\\s*$", ""),
                CtlProgram.KVORUM)
            .start();
  }

  Program member() {
    if (member == null) {
      throw new IllegalStateException("no member was started on " + name);
    }
    return member;
  }

  void awaitHealthy() {
    Http.awaitOk(member(), "http://" + address + ":" + clientPort + "/health", START_BOUND);
  }

  /// A command that goes on beside the others.
  Program begin(String command, CtlProgram client) {
    Program program = shell("exec " + command, client).start();
    begun.add(program);
    return program;
  }

  /// Ends the member as its administrator would.
  void stop() {
    if (member != null) {
      member.terminate();
      member.awaitExit(START_BOUND);
      member.close();
      member = null;
    }
  }

  @Override
  public void close() {
    if (Files.exists(dir.resolve("Procfile"))) {
      run("kvorum local -f Procfile stop", CtlProgram.KVORUM, START_BOUND);
    }
    begun.forEach(Program::close);
    if (member != null) {
      member.close();
    }
  }
}
