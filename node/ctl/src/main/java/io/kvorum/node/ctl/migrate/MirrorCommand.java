package io.kvorum.node.ctl.migrate;

import com.google.protobuf.ByteString;
import io.kvorum.node.ctl.client.ChangeFeed;
import io.kvorum.node.ctl.client.Client;
import io.kvorum.node.ctl.client.ClientEndpoint;
import io.kvorum.node.ctl.client.CtlConfig;
import io.kvorum.node.ctl.client.KeySpan;
import io.kvorum.node.ctl.client.RemoteStore;
import io.kvorum.node.ctl.client.RpcErrors;
import io.kvorum.node.ctl.command.Invocation;
import io.kvorum.node.ctl.command.Subcommand;
import io.kvorum.node.ctl.console.ConsoleOutput;
import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.ctl.flags.FlagSpec;
import io.kvorum.node.ctl.flags.FlagValues;
import io.kvorum.node.proto.etcd.RequestOp;
import io.kvorum.node.proto.mvcc.Event;
import io.kvorum.node.proto.mvcc.KeyValue;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/// make-mirror: writes the keys of this store to another one and then each change, without end.
public final class MirrorCommand {

  private static final int OPERATIONS = 128;
  private static final int BYTES = 1 << 20;
  private static final Duration TOTAL_EVERY = Duration.ofSeconds(30);
  private static final Duration PATIENCE = Duration.ofSeconds(1);

  public static final Subcommand MAKE_MIRROR =
      new Subcommand(
          "make-mirror",
          "DESTINATION",
          "copy keys to another store, and each change from then on",
          "Prints every 30 seconds how many keys were written. Leases are left behind, and what the"
              + " destination holds otherwise stays: `migrate` brings a whole store over.",
          flags(),
          MirrorCommand::run);

  private final RemoteStore source;
  private final RemoteStore target;
  private final ByteString prefix;
  private final ByteString targetPrefix;
  private final TxnBatch.Limits limits;
  private final AtomicLong total = new AtomicLong();

  private MirrorCommand(
      RemoteStore source,
      RemoteStore target,
      ByteString prefix,
      ByteString targetPrefix,
      TxnBatch.Limits limits) {
    this.source = source;
    this.target = target;
    this.prefix = prefix;
    this.targetPrefix = targetPrefix;
    this.limits = limits;
  }

  private static List<FlagSpec> flags() {
    var flags =
        new ArrayList<>(
            List.of(
                FlagSpec.text("prefix", "", "only keys that start so"),
                FlagSpec.number("rev", "only changes from this revision on, without a copy before"),
                FlagSpec.number("max-txn-ops", OPERATIONS, "operations in one transaction"),
                FlagSpec.text("dest-prefix", "", "what stands for --prefix in the destination"),
                FlagSpec.toggle("no-dest-prefix", "leave --prefix out in the destination")));
    flags.addAll(SecondClusterFlags.accessFlags("dest-", "the destination"));
    return flags;
  }

  private static void run(Invocation invocation) throws CtlFailure, IOException {
    FlagValues flags = invocation.flags();
    if (invocation.arguments().size() != 1) {
      throw CtlFailure.badArguments("make-mirror takes one destination argument");
    }
    String targetPrefix = flags.text("dest-prefix");
    if (flags.on("no-dest-prefix") && !targetPrefix.isEmpty()) {
      throw CtlFailure.badArguments(
          "`--dest-prefix` and `--no-dest-prefix` cannot be set at the same time, choose one");
    }
    String prefix = flags.text("prefix");
    if (targetPrefix.isEmpty() && !flags.on("no-dest-prefix")) {
      targetPrefix = prefix;
    }
    List<ClientEndpoint> destination =
        CtlConfig.endpoints(List.of(invocation.argument(0).split(",", -1)));
    CtlConfig other = SecondClusterFlags.settings(invocation, "dest-", destination);
    try (Client target = Client.open(other, invocation.console())) {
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

  /// Goes on until it fails or the process ends.
  private void mirror(long from, ConsoleOutput output) throws CtlFailure, IOException {
    Thread telling = Thread.ofVirtual().start(() -> tell(output));
    try {
      follow(from > 1 ? from : copy() + 1);
    } finally {
      telling.interrupt();
    }
  }

  private void tell(ConsoleOutput output) {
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

  /// Copies what there is; the revision of that.
  private long copy() throws CtlFailure, IOException {
    long revision = source.revision();
    var pages = new KeyPager(source, revision);
    var batch = new TxnBatch(limits);
    for (KeyValue pair = pages.next(); pair != null; pair = pages.next()) {
      add(batch, put(pair));
    }
    commit(batch);
    return revision;
  }

  private void follow(long from) throws CtlFailure, IOException {
    try (var feed = new ChangeFeed(source, from)) {
      while (true) {
        switch (feed.next(PATIENCE)) {
          case ChangeFeed.News.Changes(_, var changes) -> {
            var batch = new TxnBatch(limits);
            for (Event change : changes) {
              add(batch, operation(change));
            }
            commit(batch);
          }
          case ChangeFeed.News.Compacted _ -> throw CtlFailure.error(RpcErrors.COMPACTED);
          case ChangeFeed.News.Progress _, ChangeFeed.News.Quiet _ -> {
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

  private void add(TxnBatch batch, RequestOp operation) throws CtlFailure, IOException {
    if (!batch.hasRoomFor(operation)) {
      commit(batch);
    }
    batch.add(operation);
  }

  private void commit(TxnBatch batch) throws CtlFailure, IOException {
    if (!batch.isEmpty()) {
      var _ = target.commit(batch.take());
    }
  }
}
