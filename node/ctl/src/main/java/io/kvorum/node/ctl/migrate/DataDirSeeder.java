package io.kvorum.node.ctl.migrate;

import io.kvorum.node.ctl.client.Client;
import io.kvorum.node.ctl.command.Invocation;
import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.ctl.flags.FlagValues;
import io.kvorum.node.ctl.snapshot.OfflineProcess;
import io.kvorum.node.ctl.snapshot.SnapshotDownload;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// `migrate --data-dir`: takes a live snapshot of the source and restores it as a new member.
final class DataDirSeeder {

  /// Time to start the member and `migrate --keep-revisions`, which then renews the leases.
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
      // Any member can provide the snapshot.
      SnapshotDownload.save(source.each().getFirst(), backup, 0);
      invocation.printError("received %d bytes; restoring".formatted(Files.size(backup)));
      invocation.console().errors().flush();
      OfflineProcess.run(
              invocation,
              OfflineProcess.MEMBER_FLAGS,
              "restore-snapshot",
              backup.toString(),
              LEASE_GRACE)
          .orFail();
    } finally {
      Files.deleteIfExists(backup);
    }
    invocation.println(
        "created %s: start the member, then run migrate --keep-revisions".formatted(directory));
  }
}
