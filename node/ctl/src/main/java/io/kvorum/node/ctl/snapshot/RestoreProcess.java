package io.kvorum.node.ctl.snapshot;

import io.kvorum.node.ctl.command.Invocation;
import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.ctl.flags.FlagSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Runs the server's `restore-snapshot`, because only the server knows the data directory's layout.
public final class RestoreProcess {

  /// The flags that describe the new member.
  public static final List<FlagSpec> MEMBER_FLAGS =
      List.of(
          FlagSpec.text("name", "default", "the member's name"),
          FlagSpec.text("data-dir", "", "the data directory to create (default NAME.etcd)"),
          FlagSpec.text("wal-dir", "", "the log directory (default: inside --data-dir)"),
          FlagSpec.text(
              "initial-cluster", "default=http://localhost:2380", "NAME=PEER_URL of every member"),
          FlagSpec.text(
              "initial-cluster-token", "etcd-cluster", "token that makes the new IDs unique"),
          FlagSpec.text(
              "initial-advertise-peer-urls", "http://localhost:2380", "this member's peer URLs"));

  private RestoreProcess() {}

  /// Runs the restore, passing on those of `flags` that are set.
  ///
  /// @param more additional arguments
  public static void run(Invocation invocation, List<FlagSpec> flags, String file, String... more)
      throws CtlFailure, IOException {
    String root = System.getProperty("kvorum.root", "");
    if (root.isEmpty()) {
      throw CtlFailure.error(
          "cannot find the server program: run `kvorum node restore-snapshot` with the same flags");
    }
    var words = new ArrayList<String>(member(root));
    words.add("restore-snapshot");
    for (FlagSpec flag : flags) {
      if (invocation.flags().isSet(flag.name())) {
        words.add("--" + flag.name() + "=" + invocation.flags().text(flag.name()));
      }
    }
    words.addAll(List.of(more));
    words.add(file);
    if (new ProcessBuilder(words).inheritIO().start().onExit().join().exitValue() != 0) {
      throw CtlFailure.error("");
    }
  }

  /// The command that starts the server. An image has a JVM argument file instead of the launcher.
  private static List<String> member(String root) {
    Path arguments = Path.of(root, "node.args");
    return Files.exists(arguments)
        ? List.of(System.getProperty("java.home") + "/bin/java", "@" + arguments)
        : List.of(root + "/kvorum", "node");
  }
}
