package io.kvorum.node.ctl.migrate;

import io.grpc.StatusRuntimeException;
import io.kvorum.node.client.ErrorType;
import io.kvorum.node.client.RpcErrors;
import io.kvorum.node.ctl.client.ChangeFeed;
import io.kvorum.node.ctl.client.Client;
import io.kvorum.node.ctl.client.KeyPager;
import io.kvorum.node.ctl.client.RemoteStore;
import io.kvorum.node.ctl.client.TxnBatch;
import io.kvorum.node.ctl.console.Console;
import io.kvorum.node.ctl.console.ConsoleOutput;
import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.ctl.console.ShutdownSignals;
import io.kvorum.node.proto.etcd.HashKVRequest;
import io.kvorum.node.proto.etcd.HashKVResponse;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.ResponseHeader;
import java.io.IOException;
import java.time.Duration;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Migrates one running cluster to another: copies its keys (or starts from a restored snapshot),
/// follows its changes until the cutover, and compares both.
///
/// Changes are applied in revision order. After the initial copy, an interruption therefore leaves
/// the target in a state that the source once had.
final class Migration {

  private static final Duration POLL_TIMEOUT = Duration.ofMillis(200);
  private static final Duration LEASES_EVERY = Duration.ofSeconds(2);

  /// How often the copy restarts because the source compacted the revision being read.
  private static final int ROUNDS_MAX = 10;

  /// Without `--follow`: how often the final revision may advance while the source is written to.
  private static final int GOALS_MAX = 5;

  /// The options of a migration.
  ///
  /// @param keepRevisions whether to preserve revisions; the target was restored from a snapshot
  /// @param follow whether to run until a signal arrives
  /// @param overwrite whether existing keys of the target may be overwritten and deleted
  record Options(
      boolean keepRevisions,
      boolean follow,
      boolean overwrite,
      boolean accounts,
      boolean remainingTime,
      TxnBatch.Limits limits,
      Duration timeout) {}

  private final Options options;
  private final RemoteStore source;
  private final RemoteStore target;
  private final ConsoleOutput output;
  private final ProgressReporter progress;
  private volatile boolean switching;
  private long reportedPosition;
  private long leasesSynced = System.nanoTime();

  Migration(Options options, RemoteStore source, RemoteStore target, Console console) {
    this.options = options;
    this.source = source;
    this.target = target;
    this.output = console.output();
    this.progress = new ProgressReporter(console.errors());
  }

  void run() throws CtlFailure, IOException {
    if (options.follow()) {
      ShutdownSignals.listen(() -> switching = true, ShutdownSignals.UNBOUNDED);
    }
    try (var leases = new LeaseMirror(source.client(), target.client(), options.remainingTime())) {
      if (options.keepRevisions()) {
        begin();
      } else {
        requireEmptyTarget();
      }
      if (source.scope().isEverything()) {
        leases.copyAll();
      }
      long at = copyAndFollow(leases);
      if (options.accounts()) {
        copyAccounts();
      }
      compareLeases(leases, at);
    }
  }

  // ---- setup

  private void requireEmptyTarget() throws CtlFailure, IOException {
    ResponseHeader from = source.header();
    ResponseHeader to = target.header();
    if (from.getClusterId() == to.getClusterId() && from.getMemberId() == to.getMemberId()) {
      throw CtlFailure.error("source and target are the same member");
    }
    long keys = target.count(0);
    if (keys > 0 && !options.overwrite()) {
      throw CtlFailure.error(
          ("the target already has %d keys%s; nothing was written. Use --overwrite "
                  + "to make it equal to the source (this deletes other keys, and resumes an"
                  + " interrupted run), --prefix to migrate only some keys, or "
                  + "--keep-revisions if the target was restored from a snapshot of the "
                  + "source")
              .formatted(keys, source.scope().isEverything() ? "" : " under the prefix"));
    }
  }

  /// Checks that the target equals the source at the target's revision.
  private void begin() throws CtlFailure, IOException {
    long there = target.revision();
    long here = source.revision();
    if (there > here) {
      throw CtlFailure.error(
          "the target is at revision %d, ahead of the source at %d: create the target with migrate --data-dir first"
              .formatted(there, here));
    }
    if (there > 1 && !sameHistory(source.client(), target.client(), there)) {
      try {
        MigrationVerifier.Result result = compare(there, there);
        if (!result.isEqual()) {
          progress.report(
              "the target's keys differ from the source's at the same revision: recreate"
                  + " the target with migrate --data-dir");
        }
        require(result);
      } catch (CtlFailure e) {
        throw e.type() == ErrorType.COMPACTED ? historyCompacted(there) : e;
      }
    }
    progress.report("both are equal at revision " + there);
  }

  // ---- copying and following

  /// Copies, follows and verifies.
  ///
  /// @return the revision of the source that the target is at
  private long copyAndFollow(LeaseMirror leases) throws CtlFailure, IOException {
    for (int round = 1; ; round++) {
      try {
        long start = options.keepRevisions() ? target.revision() : copy(leases);
        long at = follow(leases, start);
        MigrationVerifier.Result result = compare(at, target.revision());
        // Before 3.4.25, etcd may send a progress notification ahead of a range's events.
        if (result.isEqual() || source.scope().isEverything() || round == ROUNDS_MAX) {
          require(result);
          report(result, at);
          return at;
        }
      } catch (CtlFailure e) {
        if (e.type() != ErrorType.COMPACTED || round == ROUNDS_MAX) {
          throw e;
        }
        if (options.keepRevisions()) {
          throw historyCompacted(target.revision());
        }
      }
      progress.report("the source was compacted or changed in the meantime: comparing again");
    }
  }

  private static CtlFailure historyCompacted(long revision) {
    return CtlFailure.error(
        ("the source has compacted the history after revision %d, so revisions"
                + " cannot be preserved; recreate the target with migrate --data-dir")
            .formatted(revision));
  }

  private long copy(LeaseMirror leases) throws CtlFailure, IOException {
    long revision = source.revision();
    new KeyCopier(source, target, leases, options.limits(), options.timeout(), progress)
        .run(revision);
    return revision;
  }

  /// Applies changes until the cutover and returns the revision reached.
  private long follow(LeaseMirror leases, long from) throws CtlFailure, IOException {
    ChangeApplier applier =
        options.keepRevisions()
            ? new RevisionPreservingApplier(
                target, leases, options.limits().operations(), options.timeout(), from)
            : new BatchingApplier(target, leases, options.limits());
    var goal = new Goal();
    long at = from;
    try (var feed = new ChangeFeed(source, from + 1)) {
      while (!goal.isReached(at)) {
        switch (feed.next(POLL_TIMEOUT)) {
          case ChangeFeed.Update.Changes(var revision, var changes) -> {
            applier.apply(revision, changes);
            at = revision;
          }
          case ChangeFeed.Update.Progress(var revision) -> at = Math.max(at, revision);
          case ChangeFeed.Update.Compacted _ ->
              throw CtlFailure.error(RpcErrors.COMPACTED).withType(ErrorType.COMPACTED);
          case ChangeFeed.Update.Idle _ -> {
            applier.flush();
            if (!source.scope().isEverything()) {
              feed.requestProgress();
            }
          }
        }
        synchronize(leases, applier, at);
        reportPosition(at);
      }
      applier.flush();
    }
    return at;
  }

  private void reportPosition(long at) throws ConsoleOutput.Closed {
    if (at != reportedPosition) {
      progress.maybeReport(() -> {
        reportedPosition = at;
        return "the target has caught up to the source's revision %d".formatted(at);
      });
    }
  }

  /// The revision at which following stops.
  private final class Goal {

    private long revision = options.follow() ? Long.MAX_VALUE : 0;
    private int moved;

    boolean isReached(long at) throws CtlFailure, IOException {
      if (options.follow()) {
        if (switching && revision == Long.MAX_VALUE) {
          revision = source.revision();
          progress.report("cutting over: the source's last revision is " + revision);
        }
        return at >= revision;
      }
      while (at >= revision) {
        long next = source.revision();
        if (at >= next || moved == GOALS_MAX) {
          return true;
        }
        revision = next;
        moved++;
      }
      return false;
    }
  }

  private void synchronize(LeaseMirror leases, ChangeApplier applier, long at)
      throws CtlFailure, IOException {
    long now = System.nanoTime();
    if (now - leasesSynced >= LEASES_EVERY.toNanos()) {
      applier.flush();
      leases.sync(source.scope().isEverything(), at, source);
      leasesSynced = System.nanoTime();
    }
  }

  // ---- verification

  private MigrationVerifier.Result compare(long here, long there) throws CtlFailure, IOException {
    progress.report(
        "comparing revision %d of the source with %d of the target".formatted(here, there));
    return new MigrationVerifier(options.keepRevisions(), progress)
        .run(new KeyPager(source, here), new KeyPager(target, there));
  }

  private void require(MigrationVerifier.Result result) throws CtlFailure, IOException {
    for (String difference : result.differences()) {
      progress.report(difference);
    }
    if (!result.isEqual()) {
      throw CtlFailure.error(
          "source and target differ in %d of %d keys".formatted(result.different(), result.keys()));
    }
  }

  private void report(MigrationVerifier.Result result, long at) throws CtlFailure, IOException {
    output.line(
        "migrated %d keys: revision %d of the source is revision %d of the target"
            .formatted(result.keys(), at, target.revision()));
    output.line(
        "verified: keys, values and leases of keys%s are equal, sha256 %s"
            .formatted(
                options.keepRevisions() ? ", create and mod revisions and versions" : "",
                result.digest()));
    if (options.keepRevisions() && sameHistory(source.client(), target.client(), at)) {
      output.line("verified: HashKV, the hash of the history, is the same in both");
    }
  }

  /// Whether both clusters report the same HashKV. Hashes of different releases or compact
  /// revisions are not comparable, so false proves nothing.
  static boolean sameHistory(Client source, Client target, long revision)
      throws ConsoleOutput.Closed {
    HashKVResponse here = hash(source, revision);
    HashKVResponse there = hash(target, revision);
    return here != null
        && there != null
        && here.getCompactRevision() == there.getCompactRevision()
        && here.getHash() == there.getHash();
  }

  /// One member's HashKV, or null if it is unavailable.
  private static @Nullable HashKVResponse hash(Client client, long revision)
      throws ConsoleOutput.Closed {
    try {
      var request = HashKVRequest.newBuilder().setRevision(revision).build();
      return client.read(MaintenanceGrpc.getHashKVMethod(), request);
    } catch (CtlFailure | StatusRuntimeException _) {
      return null;
    }
  }

  private void copyAccounts() throws CtlFailure, IOException {
    AuthCopier.Copied copied = new AuthCopier(source.client(), target.client()).run();
    output.line("migrated %d roles and %d users".formatted(copied.roles(), copied.users()));
    if (!copied.newUsers().isEmpty()) {
      output.line(
          "passwords cannot be read over the API: set them with `user passwd NAME` for %s, then"
              .formatted(String.join(", ", copied.newUsers())));
      output.line("`auth enable`; users with a client certificate need no password");
    }
  }

  private void compareLeases(LeaseMirror leases, long at) throws CtlFailure, IOException {
    if (!source.scope().isEverything()) {
      output.line("migrated %d leases attached to the keys".formatted(leases.count()));
      return;
    }
    leases.sync(true, at, source);
    Set<Long> here = LeaseMirror.list(source.client());
    Set<Long> there = LeaseMirror.list(target.client());
    long missing = here.stream().filter(id -> !there.contains(id)).count();
    output.line(
        "migrated %d leases%s"
            .formatted(
                here.size() - missing,
                missing == 0 ? "" : "; %d more were granted in the meantime".formatted(missing)));
  }
}
