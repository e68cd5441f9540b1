package io.kvorum.node.ctl.snapshot;

import io.kvorum.node.agent.download.SnapshotDownload;
import io.kvorum.node.agent.v2.V2Keys;
import io.kvorum.node.agent.v2.V2Probe;
import io.kvorum.node.cli.command.Invocation;
import io.kvorum.node.cli.command.Subcommand;
import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.cli.format.Printout;
import io.kvorum.node.client.cluster.Client;
import io.kvorum.node.client.cluster.ClientConfig;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.compat.ExitStatus;
import io.kvorum.node.core.kv.model.NewerFormatException;
import io.kvorum.node.etcdformat.BackupContents;
import io.kvorum.node.etcdformat.BackupFile;
import io.kvorum.node.etcdformat.BackupHash;
import io.kvorum.node.etcdformat.DamagedBackupException;
import io.kvorum.node.etcdformat.V2Bucket;
import io.kvorum.node.etcdformat.bolt.BoltFile;
import io.kvorum.node.etcdformat.bolt.DamagedBoltException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// `snapshot save`, `status` and `hashkv`. The files are in etcd's format.
public final class SnapshotCommands {

  public static final Subcommand STATUS =
      Subcommand.of(
          "snapshot status FILE",
          "verify a snapshot and show its hash, revision, key count and size",
          SnapshotCommands::status);

  public static final Subcommand HASH =
      Subcommand.of(
              "hashkv FILE",
              "show the hash of a snapshot's key-value history",
              SnapshotCommands::hash,
              FlagSpec.number("rev", "hash up to this revision; 0 means the latest"))
          .withDetails(
              "It equals `endpoint hashkv --rev` at the same revision and compact revision.");

  public static final List<Subcommand> ALL =
      List.of(
          Subcommand.of(
                  "snapshot save FILE",
                  "save a snapshot of one member in etcd's file format",
                  SnapshotCommands::save)
              .withDetails("There is no time limit unless --command-timeout is set."),
          STATUS,
          HASH,
          DataDirectoryCommands.RESTORE,
          DataDirectoryCommands.INSPECT,
          DataDirectoryCommands.SAVE);

  private SnapshotCommands() {}

  private static void save(Invocation invocation) throws ClientFailure, IOException {
    invocation.requireArguments(1, "snapshot save expects one argument <filename>");
    Client client = invocation.client();
    if (client.endpoints().size() != 1) {
      throw ClientFailure.of(
          ExitStatus.INTERRUPTED,
          "snapshot must be requested to one selected node, not multiple "
              + client.describeEndpoints());
    }
    String file = invocation.argument(0);
    boolean bounded = invocation.flags().isSet("command-timeout");
    String version =
        SnapshotDownload.save(
            client.stream(),
            Path.of(file),
            bounded ? invocation.settings().commandTimeout().toNanos() : 0,
            _ -> {},
            _ -> {});
    V2Keys unsaved = unsavedV2Keys(invocation, client, Path.of(file), version);
    String missing = unsaved.missingInBackup().orElse("");
    if (unsaved instanceof V2Keys.Some) {
      throw ClientFailure.error("%s was saved, but is incomplete: %s".formatted(file, missing));
    }
    if (!missing.isEmpty()) {
      invocation.printError("Warning: " + missing);
    }
    invocation.println("Snapshot saved at " + file);
    if (!version.isEmpty()) {
      invocation.println("Server version " + version);
    }
  }

  /// A member that has no quorum saves a snapshot, but does not tell that it saves API v2.
  ///
  /// @param version empty for etcd before 3.6. That keeps the bucket of a restored snapshot of
  ///   ours, but has its own keys elsewhere
  private static V2Keys unsavedV2Keys(
      Invocation invocation, Client client, Path saved, String version) throws IOException {
    try (BackupFile file = BackupFile.open(saved)) {
      if (!version.isEmpty() && BoltFile.open(file).buckets().contains(V2Bucket.NAME)) {
        return new V2Keys.None();
      }
    }
    ClientConfig settings = invocation.settings();
    return new V2Probe(
            client.stream(), client.endpoint(), settings.tls(), settings.commandTimeout())
        .unsaved();
  }

  private static void status(Invocation invocation) throws ClientFailure, IOException {
    invocation.requireArguments(1, "snapshot status requires exactly one argument");
    read(invocation, SnapshotCommands::summary);
  }

  private static void hash(Invocation invocation) throws ClientFailure, IOException {
    invocation.requireArguments(1, "hashkv requires exactly one argument");
    long revision = invocation.flags().number("rev");
    read(invocation, file -> hashUpTo(file, revision));
  }

  /// Computes a result from a snapshot file.
  @FunctionalInterface
  private interface Inspection {
    Printout of(BoltFile file) throws ClientFailure;
  }

  private static void read(Invocation invocation, Inspection inspection)
      throws ClientFailure, IOException {
    String name = invocation.argument(0);
    Path path = Path.of(name);
    if (!Files.exists(path)) {
      throw ClientFailure.error("stat " + name + ": no such file or directory");
    }
    try (BackupFile file = BackupFile.open(path)) {
      if (file.hasHash()) {
        file.requireHash();
      }
      invocation.print(inspection.of(BoltFile.open(file)));
    } catch (DamagedBackupException e) {
      throw ClientFailure.error(String.valueOf(e.getMessage()));
    } catch (DamagedBoltException | NewerFormatException e) {
      throw ClientFailure.error(name + ": " + e.getMessage());
    }
  }

  /// Hashes a database up to a revision; 0 is the newest.
  private static Printout hashUpTo(BoltFile file, long revision) throws ClientFailure {
    var backup = new BackupHash(file);
    if (revision > backup.revision()) {
      throw ClientFailure.error("mvcc: required revision is a future revision");
    }
    if (revision > 0 && revision < backup.compactRevision()) {
      throw ClientFailure.error("mvcc: required revision has been compacted");
    }
    long upTo = revision == 0 ? backup.revision() : revision;
    return new Printout.BackupHash(backup.hash(upTo), upTo, backup.compactRevision());
  }

  private static Printout summary(BoltFile file) {
    BackupContents.Summary summary = new BackupContents(file).summary();
    return new Printout.DatabaseStatus(
        summary.hash(), summary.revision(), summary.keys(), summary.sizeBytes(), summary.version());
  }
}
