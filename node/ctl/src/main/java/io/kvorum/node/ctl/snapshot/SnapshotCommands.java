package io.kvorum.node.ctl.snapshot;

import io.kvorum.node.backup.bolt.BoltFile;
import io.kvorum.node.backup.bolt.DamagedBoltException;
import io.kvorum.node.backup.etcd.BackupContents;
import io.kvorum.node.backup.etcd.BackupFile;
import io.kvorum.node.backup.etcd.BackupHash;
import io.kvorum.node.backup.etcd.DamagedBackupException;
import io.kvorum.node.ctl.client.Client;
import io.kvorum.node.ctl.client.ClientEndpoint;
import io.kvorum.node.ctl.command.Invocation;
import io.kvorum.node.ctl.command.Subcommand;
import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.ctl.console.ExitStatus;
import io.kvorum.node.ctl.flags.FlagSpec;
import io.kvorum.node.ctl.format.Printout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/// snapshot save, status and restore: backups in etcd's format, ours or etcd's own.
public final class SnapshotCommands {

  public static final Subcommand SAVE =
      new Subcommand(
          "snapshot save",
          "FILE",
          "save the state of one member as a file that etcd's tools and ours restore",
          "Takes as long as it takes, unless --command-timeout is given.",
          List.of(),
          SnapshotCommands::save);

  public static final Subcommand STATUS =
      new Subcommand(
          "snapshot status",
          "FILE",
          "check a saved file and print its hash, revision, keys and size",
          "",
          List.of(),
          SnapshotCommands::status);

  public static final Subcommand HASH =
      new Subcommand(
          "hashkv",
          "FILE",
          "print the hash that a member with the content of a saved file gives",
          "Equal to that of `endpoint hashkv --rev` at the same revision and compact revision.",
          List.of(FlagSpec.number("rev", "hash up to this revision; 0 is the newest")),
          SnapshotCommands::hash);

  private static final List<FlagSpec> RESTORE_FLAGS = restoreFlags();

  public static final Subcommand RESTORE =
      new Subcommand(
          "snapshot restore",
          "FILE",
          "write the data directory of a member of a new cluster from a saved file",
          "Keys, their history and leases come back as they were. Every member restores the same file.",
          RESTORE_FLAGS,
          SnapshotCommands::restore);

  private SnapshotCommands() {}

  private static List<FlagSpec> restoreFlags() {
    var flags = new ArrayList<>(RestoreProcess.MEMBER_FLAGS);
    flags.addAll(
        List.of(
            FlagSpec.toggle("skip-hash-check", "restore a file copied from a data directory"),
            FlagSpec.number("bump-revision", "skip so many revisions, so that none is seen twice"),
            FlagSpec.toggle("mark-compacted", "with --bump-revision: end watches of before"),
            RestoreProcess.LEASE_GRACE));
    return flags;
  }

  private static void save(Invocation invocation) throws CtlFailure, IOException {
    if (invocation.arguments().size() != 1) {
      throw CtlFailure.badArguments("snapshot save expects one argument");
    }
    Client client = invocation.client();
    if (client.endpoints().size() != 1) {
      throw CtlFailure.of(
          ExitStatus.INTERRUPTED,
          "snapshot must be requested to one selected node, not multiple ["
              + client.endpoints().stream()
                  .map(ClientEndpoint::text)
                  .collect(Collectors.joining(" "))
              + "]");
    }
    String file = invocation.argument(0);
    boolean bounded = invocation.flags().isSet("command-timeout");
    var _ =
        SnapshotDownload.save(
            client, Path.of(file), bounded ? invocation.settings().commandTimeout().toNanos() : 0);
    invocation.console().output().line("Snapshot saved at " + file);
  }

  private static void status(Invocation invocation) throws CtlFailure, IOException {
    if (invocation.arguments().size() != 1) {
      throw CtlFailure.badArguments("snapshot status requires exactly one argument");
    }
    read(invocation, SnapshotCommands::summary);
  }

  private static void hash(Invocation invocation) throws CtlFailure, IOException {
    if (invocation.arguments().size() != 1) {
      throw CtlFailure.badArguments("hashkv requires exactly one argument");
    }
    long revision = invocation.flags().number("rev");
    read(invocation, file -> hashUpTo(file, revision));
  }

  /// What is to be known of a saved file.
  @FunctionalInterface
  private interface Question {
    Printout about(BoltFile file) throws CtlFailure;
  }

  private static void read(Invocation invocation, Question question)
      throws CtlFailure, IOException {
    String name = invocation.argument(0);
    Path path = Path.of(name);
    if (!Files.exists(path)) {
      throw CtlFailure.error("stat " + name + ": no such file or directory");
    }
    try (BackupFile file = BackupFile.open(path)) {
      if (file.hasHash()) {
        file.requireHash();
      }
      invocation.print(question.about(BoltFile.open(file)));
    } catch (DamagedBackupException e) {
      throw CtlFailure.error(String.valueOf(e.getMessage()));
    } catch (DamagedBoltException e) {
      throw CtlFailure.error(name + ": " + e.getMessage());
    }
  }

  /// Hashes a database up to a revision; 0 is the newest.
  private static Printout hashUpTo(BoltFile file, long revision) throws CtlFailure {
    var backup = new BackupHash(file);
    if (revision > backup.revision()) {
      throw CtlFailure.error("mvcc: required revision is a future revision");
    }
    if (revision > 0 && revision < backup.compactRevision()) {
      throw CtlFailure.error("mvcc: required revision has been compacted");
    }
    long upTo = revision == 0 ? backup.revision() : revision;
    return new Printout.BackupHash(backup.hash(upTo), upTo, backup.compactRevision());
  }

  private static Printout summary(BoltFile file) {
    BackupContents.Summary summary = new BackupContents(file).summary();
    return new Printout.DatabaseStatus(
        summary.hash(), summary.revision(), summary.keys(), summary.sizeBytes());
  }

  private static void restore(Invocation invocation) throws CtlFailure, IOException {
    if (invocation.arguments().size() != 1) {
      throw CtlFailure.badArguments("snapshot restore requires exactly one argument");
    }
    RestoreProcess.run(invocation, RESTORE_FLAGS, invocation.argument(0));
  }
}
