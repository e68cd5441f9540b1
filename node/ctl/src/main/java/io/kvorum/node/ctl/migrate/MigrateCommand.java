package io.kvorum.node.ctl.migrate;

import com.google.protobuf.ByteString;
import io.kvorum.node.ctl.client.Client;
import io.kvorum.node.ctl.client.CtlConfig;
import io.kvorum.node.ctl.client.KeySpan;
import io.kvorum.node.ctl.client.RemoteStore;
import io.kvorum.node.ctl.client.TxnBatch;
import io.kvorum.node.ctl.command.Invocation;
import io.kvorum.node.ctl.command.Subcommand;
import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.ctl.flags.FlagSpec;
import io.kvorum.node.ctl.flags.FlagValues;
import io.kvorum.node.ctl.snapshot.OfflineProcess;
import java.io.IOException;
import java.time.Duration;

/// `migrate`: its flags and help. [Migration] does the work.
public final class MigrateCommand {

  private static final int OPERATIONS = 128;

  /// Below the server's default limit of 1.5 MiB, with room for the request's overhead.
  private static final int BYTES = 1 << 20;

  /// The timeout of a call unless `--command-timeout` is set.
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(60);

  private static final String DETAILS =
      """
      There are three ways to migrate:

      1. Over the API, into a running, empty cluster. This copies keys, values and leases (with
         their IDs), and with --with-auth also users, roles and permissions. Revisions and
         versions are not preserved, because the API cannot set them.
           migrate --source-endpoints OLD --endpoints NEW
      2. With all revisions and history. --data-dir creates a new member's data directory from
         a live snapshot of the source. Start that member. --keep-revisions then replays each
         later revision of the source as one transaction, so revision numbers stay equal.
           migrate --source-endpoints OLD --data-dir DIR --name NAME --initial-cluster ...
           migrate --source-endpoints OLD --endpoints NEW --keep-revisions --follow
      3. Offline, with `snapshot save` and `snapshot restore`.

      Without --follow, migrate exits when the target has caught up. With --follow, it runs
      until Ctrl-C or SIGTERM. Stop the source's writers, then press Ctrl-C: migrate copies the
      remaining changes, compares both clusters key by key, and exits with 0 if they are equal.
      No other client may write to the target during the migration. To resume after an
      interruption, run way 1 again with --overwrite, or way 2 again unchanged.

      Leases: migrate renews each lease in the target while it is alive in the source. After the
      cutover it has its full TTL; with --lease-time=remaining, only what was left of it. In a
      target created by --data-dir, no lease expires for the first ten minutes. (For several
      members, use snapshot restore --lease-grace=600.) If --keep-revisions is stopped for
      longer than the shortest TTL, a lease can expire in the target and the revisions diverge.
      migrate reports this, and you must create the target again.

      Passwords: ways 2 and 3 preserve users, roles and passwords. Way 1 cannot read passwords,
      so new users get random ones. Set them with `user passwd NAME` before `auth enable`.
      """;

  public static final Subcommand MIGRATE =
      Subcommand.of(
              "migrate",
              "copy a running etcd cluster (3.4 or later) to this one",
              MigrateCommand::run,
              FlagSpec.text("prefix", "", "migrate only the keys with this prefix"),
              FlagSpec.toggle("overwrite", "make a non-empty target equal to the source"),
              FlagSpec.toggle(
                  "keep-revisions",
                  "preserve revision numbers; the target must come from --data-dir or a snapshot"),
              FlagSpec.toggle("follow", "replicate changes until Ctrl-C or SIGTERM"),
              FlagSpec.toggle("with-auth", "also copy users, roles and permissions"),
              FlagSpec.text("lease-time", "granted", "TTL of copied leases: granted or remaining"),
              FlagSpec.number("max-txn-ops", OPERATIONS, "maximum operations per transaction"),
              FlagSpec.number("max-txn-bytes", BYTES, "maximum bytes per transaction"))
          .withFlags(SecondClusterFlags.flags("source-", "the source"))
          .withFlags(OfflineProcess.MEMBER_FLAGS)
          .withDetails(DETAILS);

  private MigrateCommand() {}

  private static void run(Invocation invocation) throws CtlFailure, IOException {
    invocation.requireArguments(0, "migrate takes no arguments");
    FlagValues flags = invocation.flags();
    if (!flags.isSet("source-endpoints")) {
      throw CtlFailure.badArguments("migrate needs --source-endpoints: the cluster to copy from");
    }
    CtlConfig from =
        withCallTimeout(invocation, SecondClusterFlags.settings(invocation, "source-"));
    try (Client source = Client.open(from, invocation.console())) {
      if (flags.isSet("data-dir")) {
        DataDirSeeder.run(invocation, source);
        return;
      }
      CtlConfig to = withCallTimeout(invocation, invocation.settings());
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

  /// One slow call among thousands should not abort the migration.
  private static CtlConfig withCallTimeout(Invocation invocation, CtlConfig settings) {
    return invocation.flags().isSet("command-timeout")
        ? settings
        : settings.withCommandTimeout(CALL_TIMEOUT);
  }

  private static Migration.Options options(Invocation invocation, Duration timeout)
      throws CtlFailure {
    FlagValues flags = invocation.flags();
    String leaseTime = flags.text("lease-time");
    if (!leaseTime.equals("granted") && !leaseTime.equals("remaining")) {
      throw CtlFailure.badArguments("--lease-time must be granted or remaining, not " + leaseTime);
    }
    boolean keepRevisions = flags.on("keep-revisions");
    if (keepRevisions && (flags.on("overwrite") || flags.isSet("prefix"))) {
      throw CtlFailure.badArguments(
          "--keep-revisions cannot be combined with --prefix or --overwrite");
    }
    return new Migration.Options(
        keepRevisions,
        flags.on("follow"),
        flags.on("overwrite"),
        flags.on("with-auth"),
        leaseTime.equals("remaining"),
        new TxnBatch.Limits(flags.positive("max-txn-ops"), flags.positive("max-txn-bytes")),
        timeout);
  }
}
