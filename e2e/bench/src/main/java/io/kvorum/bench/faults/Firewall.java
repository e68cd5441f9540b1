package io.kvorum.bench.faults;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;

/// The nftables rules of this program's own network namespace. All members dial from one address,
/// so each runs with a group ID of its own, which marks the connections that it opens.
final class Firewall {

  private static final int FIRST_GROUP = 60_000;

  private Firewall() {}

  static void setUp() throws IOException {
    if (!run("ip", "link", "show", "up").isBlank()) {
      throw new IllegalStateException("this needs a new network namespace; run ./kvorum as root");
    }
    run("ip", "link", "set", "lo", "up");
    run("nft", "add table ip bench");
    replace(
        "marks",
        "filter hook output",
        IntStream.range(FIRST_GROUP, FIRST_GROUP + 3)
            .mapToObj(group -> "ct state new meta skgid %d ct mark set %d".formatted(group, group))
            .toList());
  }

  /// The words before a member's command. Linux may share the CPU out by session, so each member
  /// has its own, as a Pod has its cgroup.
  static List<String> commandPrefix(int member) {
    return List.of("setsid", "setpriv", "--keep-groups", "--regid=" + (FIRST_GROUP + member));
  }

  /// Matches both directions of the connections that a member has opened.
  static String openedBy(int member) {
    return "ct mark " + (FIRST_GROUP + member);
  }

  /// Replaces the rules of a chain in one transaction.
  static void replace(String chain, String type, List<String> rules) throws IOException {
    var script = new StringBuilder();
    script.append("add chain ip bench %s { type %s priority 0; };".formatted(chain, type));
    script.append("flush chain ip bench %s;".formatted(chain));
    rules.forEach(rule -> script.append("add rule ip bench %s %s;".formatted(chain, rule)));
    run("nft", script.toString());
  }

  /// Runs a command that must succeed, and returns its output.
  static String run(String... command) throws IOException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    var output = new String(process.getInputStream().readAllBytes(), UTF_8);
    if (process.onExit().join().exitValue() != 0) {
      throw new IOException(command[0] + " failed: " + output);
    }
    return output;
  }
}
