package io.kvorum.node.ctl.snapshot;

import io.kvorum.node.ctl.command.Invocation;
import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.ctl.flags.FlagSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// The member's program in its role of restoring backups: only it writes data directories.
public final class RestoreProcess {

  /// What the new member is to be.
  public static final List<FlagSpec> MEMBER_FLAGS =
      List.of(
          FlagSpec.text("name", "default", "the member's name"),
          FlagSpec.text("data-dir", "", "the directory to write; NAME.etcd when it is not set"),
          FlagSpec.text("wal-dir", "", "the log directory; inside the data directory when not set"),
          FlagSpec.text(
              "initial-cluster", "default=http://localhost:2380", "NAME=URL of all members"),
          FlagSpec.text(
              "initial-cluster-token", "etcd-cluster", "sets the new cluster's ids apart"),
          FlagSpec.text(
              "initial-advertise-peer-urls", "http://localhost:2380", "this member's URLs"));

  static final FlagSpec LEASE_GRACE =
      FlagSpec.number("lease-grace", "let no lease end before so many seconds have passed");

  private RestoreProcess() {}

  /// Runs it with those of the flags that were given.
  ///
  /// @param more words beside them
  public static void run(Invocation invocation, List<FlagSpec> flags, String file, String... more)
      throws CtlFailure, IOException {
    String root = System.getProperty("kvorum.root", "");
    if (root.isEmpty()) {
      throw CtlFailure.error(
          "the member's program is not known here: run it with restore-snapshot and these flags");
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

  /// The words that start a member. An image has no launcher, but a file of the JVM's arguments.
  private static List<String> member(String root) {
    Path arguments = Path.of(root, "node.args");
    return Files.exists(arguments)
        ? List.of(System.getProperty("java.home") + "/bin/java", "@" + arguments)
        : List.of(root + "/kvorum", "node");
  }
}
