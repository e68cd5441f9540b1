package io.kvorum.node.ctl.migrate;

import com.google.protobuf.ByteString;
import io.kvorum.node.ctl.client.Client;
import io.kvorum.node.ctl.client.CtlConfig;
import io.kvorum.node.ctl.client.KeySpan;
import io.kvorum.node.ctl.client.RemoteStore;
import io.kvorum.node.ctl.command.Invocation;
import io.kvorum.node.ctl.command.Subcommand;
import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.ctl.flags.FlagSpec;
import io.kvorum.node.ctl.flags.FlagValues;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// migrate: brings a running etcd, or any store of its API, over.
public final class MigrateCommand {

  private static final int OPERATIONS = 128;

  /// Below the 1.5 MiB that a store takes by default, with room for what surrounds the operations.
  private static final int BYTES = 1 << 20;

  /// How long a call may take when --command-timeout does not say.
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private static final List<FlagSpec> FLAGS = flags();

  public static final Subcommand MIGRATE =
      new Subcommand(
          "migrate",
          "",
          "bring a running etcd (3.4 or later) over to this store",
          """
          Three ways, from the least to the most that is kept:

          1. Into a running, empty store, over the API: keys, values, leases (same ids), and with
             --with-auth users, roles and permissions. Create and mod revisions and versions start
             anew, because the API has no way to set them.
               migrate --source-endpoints OLD --endpoints NEW
          2. With all revisions and the history: --data-dir writes the data directory of a new
             member from a live backup of the source. Start it, then bring what happened since, one
             transaction for each revision, so that the numbers stay the same:
               migrate --source-endpoints OLD --data-dir DIR --name NAME --initial-cluster ...
               migrate --source-endpoints OLD --endpoints NEW --keep-revisions --follow
          3. Offline, from a file of `snapshot save`: snapshot restore. Users, roles and passwords
             come along here and in 2.

          Without --follow it ends when it has caught up with the source. With --follow it goes on
          until Ctrl-C or SIGTERM: stop the writers, press it, and it brings the rest, compares both
          stores key by key, and ends with 0 when they are equal. Run again after an interruption:
          1 with --overwrite, 2 as it was. Nobody else may write to the target meanwhile.

          Leases of a target seeded by --data-dir do not end within the first ten minutes (a file for
          several members: snapshot restore --lease-grace=600), so that there is time to start it.
          If --keep-revisions is away for longer than the shortest lease lives, a lease may end in
          the target by itself, and the numbers are out of step: it says so, and the target has to
          be seeded again.

          A lease is renewed in the target for as long as it lives in the source, and has its whole
          time after the switch; --lease-time=remaining grants only what was left of it instead.
          Passwords cannot be read over the API: users that --with-auth adds get one that nobody
          knows. Set them with `user passwd NAME` before `auth enable`.
          """
              .strip(),
          FLAGS,
          MigrateCommand::run);

  private MigrateCommand() {}

  private static List<FlagSpec> flags() {
    var flags = new ArrayList<>(SecondClusterFlags.flags("source-", "the source"));
    flags.addAll(
        List.of(
            FlagSpec.text("prefix", "", "only keys that start so"),
            FlagSpec.toggle("overwrite", "make a target that is not empty equal to the source"),
            FlagSpec.toggle("keep-revisions", "one target revision for each of the source's"),
            FlagSpec.toggle("follow", "go on until a signal comes, then switch"),
            FlagSpec.toggle("with-auth", "copy users, roles and permissions"),
            FlagSpec.text(
                "lease-time", "granted", "granted or remaining: the time leases start with"),
            FlagSpec.number("max-txn-ops", OPERATIONS, "operations that the target takes at once"),
            FlagSpec.number("max-txn-bytes", BYTES, "bytes that the target takes at once")));
    flags.addAll(DataDirSeeder.FLAGS);
    return flags;
  }

  private static void run(Invocation invocation) throws CtlFailure, IOException {
    if (!invocation.arguments().isEmpty()) {
      throw CtlFailure.badArguments("migrate takes no arguments");
    }
    FlagValues flags = invocation.flags();
    if (!flags.isSet("source-endpoints")) {
      throw CtlFailure.badArguments("migrate needs --source-endpoints: the store to bring over");
    }
    CtlConfig from = patient(invocation, SecondClusterFlags.settings(invocation, "source-"));
    try (Client source = Client.open(from, invocation.console())) {
      if (flags.isSet("data-dir")) {
        DataDirSeeder.run(invocation, source);
        return;
      }
      CtlConfig to = patient(invocation, invocation.settings());
      try (Client target = Client.open(to, invocation.console())) {
        Migration.Options options = options(invocation, to.commandTimeout());
        KeySpan scope = KeySpan.prefix(ByteString.copyFromUtf8(flags.text("prefix")));
        new Migration(
                options,
                new RemoteStore(source, scope),
                new RemoteStore(target, scope),
                invocation.console())
            .run();
      }
    }
  }

  /// A call among thousands that is slow once is no reason to give up.
  private static CtlConfig patient(Invocation invocation, CtlConfig settings) {
    return invocation.flags().isSet("command-timeout") ? settings : settings.within(PATIENCE);
  }

  private static Migration.Options options(Invocation invocation, Duration timeout)
      throws CtlFailure {
    FlagValues flags = invocation.flags();
    String leaseTime = flags.text("lease-time");
    if (!leaseTime.equals("granted") && !leaseTime.equals("remaining")) {
      throw CtlFailure.badArguments("--lease-time is granted or remaining, not " + leaseTime);
    }
    boolean inStep = flags.on("keep-revisions");
    if (inStep && (flags.on("overwrite") || flags.isSet("prefix"))) {
      throw CtlFailure.badArguments(
          "--keep-revisions is about the whole store: neither --prefix nor --overwrite go with it");
    }
    return new Migration.Options(
        inStep,
        flags.on("follow"),
        flags.on("overwrite"),
        flags.on("with-auth"),
        leaseTime.equals("remaining"),
        new TxnBatch.Limits(flags.positive("max-txn-ops"), flags.positive("max-txn-bytes")),
        timeout);
  }
}
