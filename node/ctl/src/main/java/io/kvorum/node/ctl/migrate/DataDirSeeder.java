package io.kvorum.node.ctl.migrate;

import io.kvorum.node.ctl.client.Client;
import io.kvorum.node.ctl.command.Invocation;
import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.ctl.flags.FlagSpec;
import io.kvorum.node.ctl.flags.FlagValues;
import io.kvorum.node.ctl.snapshot.RestoreProcess;
import io.kvorum.node.ctl.snapshot.SnapshotDownload;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// The data directory of a new member from a running store: a live backup, restored at once.
final class DataDirSeeder {

  static final List<FlagSpec> FLAGS = RestoreProcess.MEMBER_FLAGS;

  /// Time to start the member and to take up following, before leases are renewed by that.
  private static final String LEASE_GRACE = "--lease-grace=600";

  private DataDirSeeder() {}

  static void run(Invocation invocation, Client source) throws CtlFailure, IOException {
    FlagValues flags = invocation.flags();
    Path directory = Path.of(flags.text("data-dir")).toAbsolutePath();
    Path parent = directory.getParent();
    if (parent == null) {
      throw CtlFailure.badArguments("--data-dir cannot be " + directory);
    }
    Files.createDirectories(parent);
    Path backup = Files.createTempFile(parent, directory.getFileName() + ".", ".backup");
    try {
      // One member's state is asked for; any of them has it.
      SnapshotDownload.save(source.each().getFirst(), backup, 0);
      invocation
          .console()
          .errors()
          .line("received %d bytes; restoring".formatted(Files.size(backup)));
      invocation.console().errors().flush();
      RestoreProcess.run(invocation, FLAGS, backup.toString(), LEASE_GRACE);
    } finally {
      Files.deleteIfExists(backup);
    }
    invocation
        .console()
        .output()
        .line("%s is seeded: start the member, then migrate --keep-revisions".formatted(directory));
  }
}
