package io.kvorum.node.ctl.diff;

import com.google.protobuf.ByteString;
import io.kvorum.node.cli.command.Invocation;
import io.kvorum.node.cli.command.Subcommand;
import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.cli.flags.FlagValues;
import io.kvorum.node.cli.format.OutputFormat;
import io.kvorum.node.client.ErrorType;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.keys.KeyDifference;
import io.kvorum.node.client.keys.KeyMergeJoin;
import io.kvorum.node.client.keys.KeyPager;
import io.kvorum.node.client.keys.KeySpan;
import io.kvorum.node.client.keys.RemoteStore;
import io.kvorum.node.client.keys.Revert;
import io.kvorum.node.client.keys.SortedKeys;
import io.kvorum.node.core.kv.model.NewerFormatException;
import io.kvorum.node.etcdformat.BackupContents;
import io.kvorum.node.etcdformat.BackupFile;
import io.kvorum.node.etcdformat.BackupHash;
import io.kvorum.node.etcdformat.DamagedBackupException;
import io.kvorum.node.etcdformat.bolt.BoltFile;
import io.kvorum.node.etcdformat.bolt.DamagedBoltException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// `diff`: compares the keys with a prefix at two revisions, and can undo the differences.
public final class DiffCommand {
  /// The memory for keys from a backup file. More keys take more passes over the file.
  private static final long MAX_FILE_PAGE_BYTES =
      Math.min(256 << 20, Runtime.getRuntime().maxMemory() / 4);

  public static final Subcommand DIFF =
      Subcommand.of(
              "diff",
              "show what was added, changed and deleted since a revision, and put it back",
              DiffCommand::run,
              FlagSpec.number("from", "the old revision (with --from-file: the file's last)"),
              FlagSpec.number("to", "the new revision; 0 means the latest"),
              FlagSpec.text("prefix", "", "compare only the keys with this prefix"),
              FlagSpec.text("from-file", "", "read the old revision from this backup file"),
              FlagSpec.toggle("revert", "give changed and deleted keys their old values again"),
              FlagSpec.toggle("delete-added", "with --revert: also delete the keys added since"))
          .withDetails(
              """
              Look first. Then repeat the command with --revert, and with --to set to the revision
              in its last line. A key that has changed after --to is skipped, and so is a key whose
              lease has ended. The exit code is 1 if any key was skipped.
              """);

  private final Invocation invocation;
  private final FlagValues flags;
  private final ByteString prefix;
  private final RemoteStore store;
  private final long to;

  private DiffCommand(Invocation invocation) throws ClientFailure, IOException {
    this.invocation = invocation;
    flags = invocation.flags();
    prefix = FlagValues.bytes(flags.raw("prefix"));
    store = new RemoteStore(invocation.client(), KeySpan.prefix(prefix));
    long latest = store.revision();
    to = flags.number("to") == 0 ? latest : flags.number("to");
    long highest = flags.isSet("from-file") ? to : Math.max(to, flags.number("from"));
    if (highest > latest) {
      throw ClientFailure.error(
          "revision %d is in the future: the store is at revision %d".formatted(highest, latest));
    }
  }

  private static void run(Invocation invocation) throws ClientFailure, IOException {
    checkFlags(invocation);
    var command = new DiffCommand(invocation);
    long from = invocation.flags().number("from");
    if (invocation.flags().isSet("from-file")) {
      command.compareWithFile(Path.of(invocation.flags().text("from-file")), from);
    } else {
      command.compare(new KeyPager(command.store, from), from);
    }
  }

  private static void checkFlags(Invocation invocation) throws ClientFailure {
    invocation.requireArguments(0, "diff takes no arguments: use --prefix");
    FlagValues flags = invocation.flags();
    long from = flags.number("from");
    long to = flags.number("to");
    boolean fromFile = flags.isSet("from-file");
    if (from < (fromFile ? 0 : 1) || to < 0) {
      throw ClientFailure.badArguments(
          "diff needs --from REVISION or --from-file; revisions begin at 1");
    }
    if (!fromFile && to > 0 && to < from) {
      throw ClientFailure.badArguments("--to %d is before --from %d".formatted(to, from));
    }
    if (flags.on("revert") && !flags.isSet("prefix")) {
      throw ClientFailure.badArguments("--revert needs --prefix; --prefix='' means all keys");
    }
    if (flags.on("delete-added") && !flags.on("revert")) {
      throw ClientFailure.badArguments("--delete-added needs --revert");
    }
    if (!invocation.plain() && !invocation.writeOut().equals("json")) {
      throw OutputFormat.unsupported(invocation.writeOut());
    }
  }

  private void compareWithFile(Path path, long asked) throws ClientFailure, IOException {
    if (!Files.isRegularFile(path)) {
      throw ClientFailure.error("--from-file %s: no such file".formatted(path));
    }
    try (BackupFile file = BackupFile.open(path)) {
      if (!file.hasHash()) {
        throw ClientFailure.error(
            path + " does not end with its hash: it is truncated, or no backup");
      }
      file.requireHash();
      BoltFile database = BoltFile.open(file);
      var contents = new BackupContents(database);
      contents.requireKeys();
      var history = new BackupHash(database);
      long from = asked == 0 ? history.revision() : asked;
      if (from < history.compactRevision() || from > history.revision()) {
        throw ClientFailure.error(
            "%s holds revisions %d to %d, but not %d"
                .formatted(path, Math.max(1, history.compactRevision()), history.revision(), from));
      }
      compare(new BackupKeys(contents, prefix, from, MAX_FILE_PAGE_BYTES), from);
    } catch (DamagedBackupException | DamagedBoltException | NewerFormatException e) {
      throw ClientFailure.error(path + ": " + e.getMessage());
    }
  }

  private void compare(SortedKeys old, long from) throws ClientFailure, IOException {
    try {
      report(new KeyMergeJoin(old, new KeyPager(store, to)), from);
    } catch (ClientFailure failure) {
      if (failure.type() != ErrorType.COMPACTED) {
        throw failure;
      }
      throw ClientFailure.error(
          flags.isSet("from-file")
              ? "revision %d has been compacted: use a later --to, or none".formatted(to)
              : "revision %d has been compacted: use a later --from, or a backup with --from-file"
                  .formatted(from));
    }
  }

  private void report(KeyMergeJoin join, long from) throws ClientFailure, IOException {
    // Read before the report begins, so that a rejected revision prints nothing but its error.
    KeyDifference next = KeyDifference.next(join);
    var report = new DiffReport(invocation.console().output(), !invocation.plain(), from, to);
    var revert = new Revert(store, flags.on("delete-added"), report::add);
    for (; next != null; next = KeyDifference.next(join)) {
      if (flags.on("revert")) {
        revert.add(next);
      } else {
        report.add(next, Revert.Disposition.SHOWN);
      }
    }
    revert.flush();
    report.finish(flags.on("revert"));
    if (report.skipped() > 0) {
      throw ClientFailure.error(
          "not all keys were put back: %d skipped, each with its reason"
              .formatted(report.skipped()));
    }
  }
}
