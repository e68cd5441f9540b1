package io.kvorum.node.agent.migration;

import io.kvorum.node.agent.migration.EtcdDataDirectory.Placement;
import io.kvorum.node.cli.command.Invocation;
import io.kvorum.node.cli.command.Subcommand;
import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.client.compat.ClientFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// The commands with which `kubectl kvorum rollback` changes etcd's volumes. Neither etcd's image
/// nor ours has a shell.
public final class EtcdDataCommands {
  public static final Subcommand BLOCK =
      Subcommand.of(
          "migrate block-data DATA_DIR",
          "keep a stopped etcd from starting on its outdated data",
          EtcdDataCommands::block,
          FlagSpec.toggle("dry-run", "only check that this user may change the directory"));

  public static final Subcommand REPLACE =
      Subcommand.of(
              "migrate replace-data DATA_DIR RESTORED_DIR OLD_DIR",
              "move a stopped etcd's data to OLD_DIR, and put restored data in its place",
              EtcdDataCommands::replace,
              FlagSpec.toggle("link", "link to the restored data instead of moving it"))
          .withDetails(
              """
              All three must be on one file system. If it is interrupted, etcd does not start
              until you have run it again.
              """);

  private EtcdDataCommands() {}

  private static void block(Invocation invocation) throws ClientFailure, IOException {
    invocation.requireArguments(1, "migrate block-data needs etcd's data directory");
    Path directory = path(invocation, 0);
    if (!invocation.flags().on("dry-run")) {
      new EtcdDataDirectory(directory).block();
    } else if (!Files.isWritable(directory.resolve("member")) || !Files.isWritable(directory)) {
      throw ClientFailure.error(
          "this user cannot move the data in %s; in a Pod, set runAsUser to etcd's user"
              .formatted(directory));
    }
  }

  private static void replace(Invocation invocation) throws ClientFailure, IOException {
    invocation.requireArguments(3, "migrate replace-data needs three directories");
    var directory = new EtcdDataDirectory(path(invocation, 0));
    var replacement =
        new EtcdDataDirectory.Replacement(
            path(invocation, 1),
            path(invocation, 2),
            invocation.flags().on("link") ? Placement.LINK : Placement.MOVE);
    boolean hasChanged = true;
    while (hasChanged) {
      hasChanged = directory.advance(replacement);
    }
  }

  private static Path path(Invocation invocation, int index) {
    return Path.of(invocation.argument(index)).toAbsolutePath().normalize();
  }
}
