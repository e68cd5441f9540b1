package io.kvorum.node.ctl.v3;

import com.google.protobuf.ByteString;
import io.kvorum.node.cli.command.Invocation;
import io.kvorum.node.cli.command.SecondClusterFlags;
import io.kvorum.node.cli.command.Subcommand;
import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.cli.flags.FlagValues;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.client.ClientEndpoint;
import io.kvorum.node.client.cluster.Client;
import io.kvorum.node.client.cluster.ClientConfig;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.identity.FollowedCluster;
import io.kvorum.node.client.keys.ChangeFeed;
import io.kvorum.node.client.keys.KeyPager;
import io.kvorum.node.client.keys.KeySpan;
import io.kvorum.node.client.keys.RemoteStore;
import io.kvorum.node.client.keys.TxnBatch;
import io.kvorum.node.proto.etcd.RequestOp;
import io.kvorum.node.proto.mvcc.Event;
import io.kvorum.node.proto.mvcc.KeyValue;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/// `make-mirror`: copies keys to another cluster and then replicates every change.
public final class MirrorCommand {

  private static final int OPERATIONS = 128;
  private static final int BYTES = 1 << 20;
  private static final Duration TOTAL_EVERY = Duration.ofSeconds(30);
  private static final Duration POLL_TIMEOUT = Duration.ofSeconds(1);

  public static final Subcommand MAKE_MIRROR =
      Subcommand.of(
              "make-mirror DESTINATION",
              "copy keys to another cluster and keep replicating changes",
              MirrorCommand::run,
              FlagSpec.text("prefix", "", "mirror only the keys with this prefix"),
              FlagSpec.number("rev", "skip the initial copy and start at this revision"),
              FlagSpec.number("max-txn-ops", OPERATIONS, "maximum operations per transaction"),
              FlagSpec.text("dest-prefix", "", "replace --prefix with this in the destination"),
              FlagSpec.toggle("no-dest-prefix", "strip --prefix from the keys in the destination"))
          .withFlags(SecondClusterFlags.accessFlags("dest-", "the destination"))
          .withDetails(
              """
              Prints the number of keys written every 30 seconds. Leases are not copied, and other
              keys in the destination are kept. To move a whole cluster, use `migrate`.
              """);

  private final RemoteStore source;

  private final ByteString prefix;
  private final ByteString targetPrefix;
  private final TxnBatch batch;
  private final AtomicLong total = new AtomicLong();

  private MirrorCommand(
      RemoteStore source,
      RemoteStore target,
      ByteString prefix,
      ByteString targetPrefix,
      TxnBatch.Limits limits) {
    this.source = source;

    this.prefix = prefix;
    this.targetPrefix = targetPrefix;
    this.batch = new TxnBatch(limits, target::commitOnce);
  }

  private static void run(Invocation invocation) throws ClientFailure, IOException {
    FlagValues flags = invocation.flags();
    invocation.requireArguments(1, "make-mirror takes one destination argument");
    String targetPrefix = flags.text("dest-prefix");
    if (flags.on("no-dest-prefix") && !targetPrefix.isEmpty()) {
      throw ClientFailure.badArguments(
          "`--dest-prefix` and `--no-dest-prefix` cannot be set at the same time, choose one");
    }
    String prefix = flags.text("prefix");
    if (targetPrefix.isEmpty() && !flags.on("no-dest-prefix")) {
      targetPrefix = prefix;
    }
    List<ClientEndpoint> destination = ClientConfig.endpoints(invocation.argument(0));
    ClientConfig other = SecondClusterFlags.settings(invocation, "dest-", destination);
    invocation.followOneCluster();
    try (Client target = invocation.open(other, FollowedCluster.inTurn(destination))) {
      KeySpan scope = KeySpan.prefix(ByteString.copyFromUtf8(prefix));
      var mirror =
          new MirrorCommand(
              new RemoteStore(invocation.client(), scope),
              new RemoteStore(target, KeySpan.EVERYTHING),
              ByteString.copyFromUtf8(prefix),
              ByteString.copyFromUtf8(targetPrefix),
              new TxnBatch.Limits(flags.positive("max-txn-ops"), BYTES));
      mirror.mirror(flags.number("rev"), invocation.console().output());
    }
  }

  /// Runs until it fails or the process exits.
  private void mirror(long from, ConsoleOutput output) throws ClientFailure, IOException {
    Thread reporter = Thread.ofVirtual().start(() -> printTotals(output));
    try {
      follow(from > 1 ? from : copy() + 1);
    } finally {
      reporter.interrupt();
    }
  }

  private void printTotals(ConsoleOutput output) {
    while (true) {
      LockSupport.parkNanos(TOTAL_EVERY.toNanos());
      if (Thread.currentThread().isInterrupted()) {
        return;
      }
      try {
        output.line(Long.toString(total.get()));
        output.flush();
      } catch (ConsoleOutput.Closed nobodyReads) {
        return;
      }
    }
  }

  /// Copies the current keys and returns their revision.
  private long copy() throws ClientFailure, IOException {
    long revision = source.revision();
    var pages = new KeyPager(source, revision);

    for (KeyValue pair = pages.next(); pair != null; pair = pages.next()) {
      batch.add(put(pair));
    }
    batch.flush();
    return revision;
  }

  private void follow(long from) throws ClientFailure, IOException {
    try (var feed = new ChangeFeed(source, from)) {
      while (true) {
        switch (feed.next(POLL_TIMEOUT)) {
          case ChangeFeed.Update.Changes(_, var changes) -> {
            for (Event change : changes) {
              batch.add(operation(change));
            }
            batch.flush();
          }
          case ChangeFeed.Update.Gap gap -> throw gap.failure();
          case ChangeFeed.Update.Progress _, ChangeFeed.Update.Idle _ -> {
            // There is nothing to do until something changes.
          }
        }
      }
    }
  }

  private RequestOp operation(Event change) {
    return change.getType() == Event.EventType.DELETE
        ? TxnBatch.delete(targetKey(change.getKv().getKey()))
        : put(change.getKv());
  }

  private RequestOp put(KeyValue pair) {
    total.incrementAndGet();
    return TxnBatch.put(pair.toBuilder().setKey(targetKey(pair.getKey())).clearLease().build());
  }

  private ByteString targetKey(ByteString key) {
    return targetPrefix.concat(key.substring(prefix.size()));
  }
}
