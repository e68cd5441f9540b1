package io.kvorum.node.ctl.migrate;

import io.grpc.StatusRuntimeException;
import io.kvorum.node.ctl.client.ChangeFeed;
import io.kvorum.node.ctl.client.Client;
import io.kvorum.node.ctl.client.RemoteStore;
import io.kvorum.node.ctl.client.RpcErrors;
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

/// Brings one running store to another: copies what it holds (or takes up a target that was
/// restored from its backup), follows its changes until the switch, and compares both.
///
/// All of the source's revisions up to one are in the target, or none of what follows it: whatever
/// interrupts this, the target is a state that the source was in, but for half a first copy.
final class Migration {

  private static final Duration PATIENCE = Duration.ofMillis(200);
  private static final Duration LEASES_EVERY = Duration.ofSeconds(2);

  /// How often a copy starts over because the source has compacted what it was reading.
  private static final int ROUNDS_MAX = 10;

  /// How often the goal of one that ends by itself moves with a source that is written to.
  private static final int GOALS_MAX = 5;

  /// What is to be done.
  ///
  /// @param inStep whether revision numbers stay the same; the target was restored from a backup
  /// @param follow whether it goes on until a signal comes
  /// @param overwrite whether what the target holds may be overwritten and deleted
  record Options(
      boolean inStep,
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
  private long saidPosition;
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
      if (options.inStep()) {
        begin();
      } else {
        requireRoom();
      }
      if (source.scope().isEverything()) {
        leases.copyAll();
      }
      long at = bring(leases);
      if (options.accounts()) {
        copyAccounts();
      }
      compareLeases(leases, at);
    }
  }

  // ---- the beginning

  private void requireRoom() throws CtlFailure, IOException {
    ResponseHeader from = source.header();
    ResponseHeader to = target.header();
    if (from.getClusterId() == to.getClusterId() && from.getMemberId() == to.getMemberId()) {
      throw CtlFailure.error("source and target are the same member");
    }
    long keys = target.count(0);
    if (keys > 0 && !options.overwrite()) {
      throw CtlFailure.error(
          ("the target holds %d keys%s already: nothing was written. --overwrite makes it equal to"
                  + " the source (also after an interruption; what is equal is not sent again, what"
                  + " the source has not is deleted); --prefix limits all of this to some keys;"
                  + " --keep-revisions goes on with a target restored from the source's backup")
              .formatted(keys, source.scope().isEverything() ? "" : " under the prefix"));
    }
  }

  /// Both must have been the same at the target's revision.
  private void begin() throws CtlFailure, IOException {
    long there = target.revision();
    long here = source.revision();
    if (there > here) {
      throw CtlFailure.error(
          "the target is at revision %d, ahead of the source at %d: seed it from the source first"
              .formatted(there, here));
    }
    if (there > 1 && !sameHistory(there)) {
      try {
        MigrationVerifier.Result result = compare(there, there);
        if (!result.isEqual()) {
          progress.say("the target is not what the source was at its revision: seed it again");
        }
        require(result);
      } catch (CtlFailure e) {
        throw RpcErrors.isCompacted(e) ? tooLate(there) : e;
      }
    }
    progress.say("both are equal at revision " + there);
  }

  // ---- copying and following

  /// Brings everything over and compares it.
  ///
  /// @return the revision of the source that the target is at
  private long bring(LeaseMirror leases) throws CtlFailure, IOException {
    for (int round = 1; ; round++) {
      try {
        long start = options.inStep() ? target.revision() : copy(leases);
        long at = follow(leases, start);
        MigrationVerifier.Result result = compare(at, target.revision());
        // A source of before 3.4.25 may say early that all was sent of a range.
        if (result.isEqual() || source.scope().isEverything() || round == ROUNDS_MAX) {
          require(result);
          report(result, at);
          return at;
        }
      } catch (CtlFailure e) {
        if (!RpcErrors.isCompacted(e) || round == ROUNDS_MAX) {
          throw e;
        }
        if (options.inStep()) {
          throw tooLate(target.revision());
        }
      }
      progress.say("the source has compacted or gone on meanwhile: comparing again");
    }
  }

  private static CtlFailure tooLate(long revision) {
    return CtlFailure.error(
        ("the source has compacted what follows revision %d: the numbers cannot be kept in step;"
                + " seed the target again from the source")
            .formatted(revision));
  }

  private long copy(LeaseMirror leases) throws CtlFailure, IOException {
    long revision = source.revision();
    new KeyCopier(source, target, leases, options.limits(), options.timeout(), progress)
        .run(revision);
    return revision;
  }

  /// Brings changes until the switch; the revision reached.
  private long follow(LeaseMirror leases, long from) throws CtlFailure, IOException {
    ChangeApplier applier =
        options.inStep()
            ? new RevisionPreservingApplier(
                target, leases, options.limits().operations(), options.timeout(), from)
            : new BatchingApplier(target, leases, options.limits());
    var goal = new Goal();
    long at = from;
    try (var feed = new ChangeFeed(source, from + 1)) {
      while (!goal.isReached(at)) {
        switch (feed.next(PATIENCE)) {
          case ChangeFeed.News.Changes(var revision, var changes) -> {
            applier.apply(revision, changes);
            at = revision;
          }
          case ChangeFeed.News.Progress(var revision) -> at = Math.max(at, revision);
          case ChangeFeed.News.Compacted _ -> throw CtlFailure.error(RpcErrors.COMPACTED);
          case ChangeFeed.News.Quiet _ -> {
            applier.flush();
            if (!source.scope().isEverything()) {
              feed.askProgress();
            }
          }
        }
        synchronize(leases, applier, at);
        sayPosition(at);
      }
      applier.flush();
    }
    return at;
  }

  private void sayPosition(long at) throws ConsoleOutput.Closed {
    if (at != saidPosition) {
      progress.maybeSay(() -> {
        saidPosition = at;
        return "the target is at revision %d of the source".formatted(at);
      });
    }
  }

  /// Up to which revision changes are followed.
  private final class Goal {

    private long revision = options.follow() ? Long.MAX_VALUE : 0;
    private int moved;

    boolean isReached(long at) throws CtlFailure, IOException {
      if (options.follow()) {
        if (switching && revision == Long.MAX_VALUE) {
          revision = source.revision();
          progress.say("switching: the source ends at revision " + revision);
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

  // ---- the end

  private MigrationVerifier.Result compare(long here, long there) throws CtlFailure, IOException {
    progress.say(
        "comparing revision %d of the source with %d of the target".formatted(here, there));
    return new MigrationVerifier(options.inStep(), progress)
        .run(new KeyPager(source, here), new KeyPager(target, there));
  }

  private void require(MigrationVerifier.Result result) throws CtlFailure, IOException {
    for (String difference : result.differences()) {
      progress.say(difference);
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
                options.inStep() ? ", create and mod revisions and versions" : "",
                result.digest()));
    if (options.inStep() && sameHistory(at)) {
      output.line("verified: HashKV, the hash of the history, is the same in both");
    }
  }

  /// Whether the hash over all that both hold of their history says that it is the same. Hashes of
  /// different releases, or behind different compactions, say nothing.
  private boolean sameHistory(long revision) throws ConsoleOutput.Closed {
    HashKVResponse here = hash(source.client(), revision);
    HashKVResponse there = hash(target.client(), revision);
    return here != null
        && there != null
        && here.getCompactRevision() == there.getCompactRevision()
        && here.getHash() == there.getHash();
  }

  /// The hash of a store's history at one of its members; null where it is not to be had.
  private static @Nullable HashKVResponse hash(Client client, long revision)
      throws ConsoleOutput.Closed {
    try {
      HashKVRequest request = HashKVRequest.newBuilder().setRevision(revision).build();
      return client.read(channel -> MaintenanceGrpc.newBlockingStub(channel).hashKV(request));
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
      output.line("`auth enable`; users that come with a certificate need none");
    }
  }

  private void compareLeases(LeaseMirror leases, long at) throws CtlFailure, IOException {
    if (!source.scope().isEverything()) {
      output.line("migrated %d leases, those of the keys".formatted(leases.count()));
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
                missing == 0 ? "" : "; %d more were granted meanwhile".formatted(missing)));
  }
}
