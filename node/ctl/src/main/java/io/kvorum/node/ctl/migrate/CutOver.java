package io.kvorum.node.ctl.migrate;

import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.proto.archive.StandbyState;
import io.kvorum.node.proto.etcd.ResponseHeader;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// Follows the source, and cuts over when the standby's record asks for it.
///
/// Invariant: at most one side takes writes. The record says FENCED before the fence is raised, and
/// only a change from that very version opens the standby. So a fence may be lifted by whoever has
/// replaced that version, and by its own process as long as that has not tried to open.
///
/// All that takes long is done before the fence: the copy of the passwords and the comparison of
/// all keys. During the pause only the last changes are copied and compared.
final class CutOver {
  private static final Duration ROUND = Duration.ofMillis(250);
  private static final int ROUNDS_PER_REPORT = 4;
  private static final int ROUNDS_PER_LOOK_AT_ACCOUNTS = 120;

  private static final int FEW_REVISIONS = 1_000;
  private static final int MAX_COMPARISONS = 5;

  /// The fence waits until the standby is this close to the source.
  private static final Duration MAX_LAG = Duration.ofSeconds(2);

  /// The source had this revision at this time.
  private record Mark(long revision, long unixMillis) {}

  /// The work before the fence, for one request.
  private record Preparation(String request, long revision, int round, FutureTask<?> task) {}

  private final SourceFollower follower;
  private final StandbyRecord record;
  private final ProgressReporter progress;
  private Mark awaited = new Mark(0, 0);
  private @Nullable Preparation preparation;
  private @Nullable FutureTask<?> accounts;

  CutOver(SourceFollower follower, StandbyRecord record, ProgressReporter progress) {
    this.follower = follower;
    this.record = record;
    this.progress = progress;
  }

  /// Ends the cut-over that is under way, if any.
  static StandbyState.Builder abandon(StandbyState.Builder state, String why) {
    return switch (state.getPhase()) {
      case REQUESTED -> state.setPhase(StandbyState.Phase.FOLLOWING).setResult(why);
      case FENCED -> state.setPhase(StandbyState.Phase.GIVING_BACK).setResult(why);
      case FOLLOWING, GIVING_BACK, OPEN, UNRECOGNIZED -> state;
    };
  }

  /// Returns when the standby is open.
  void follow() throws CtlFailure, IOException {
    giveBack();
    report(follower.advance(0, Duration.ZERO));
    follower.copyAllLeases();
    for (int round = 1; record.seen().getPhase() != StandbyState.Phase.OPEN; round++) {
      long at = follower.advance(Long.MAX_VALUE, ROUND);
      var _ = record.read();
      if (round % ROUNDS_PER_REPORT == 0 && record.seen().getPhase() != StandbyState.Phase.OPEN) {
        report(at);
        follower.copyLeases();
      }
      if (round % ROUNDS_PER_LOOK_AT_ACCOUNTS == 0) {
        followAccounts();
      }
      if (record.seen().getPhase() == StandbyState.Phase.REQUESTED) {
        prepare(at);
      }
      giveBack();
    }
    progress.report(record.seen().getResult());
    follower.passOnRenewals();
  }

  private void report(long at) throws CtlFailure, IOException {
    long now = System.currentTimeMillis();
    ResponseHeader source = follower.source.keys().header();
    long known = record.seen().getSourceClusterId();
    if (known == 0
        ? source.getClusterId() == follower.target.header().getClusterId()
        : source.getClusterId() != known) {
      throw CtlFailure.error(
          "its cluster ID is now %x; correct the endpoints, or restore with reimport"
              .formatted(source.getClusterId()));
    }
    if (source.getRevision() < at) {
      throw CtlFailure.error(
          "its revision %d is behind the standby's %d; restore with reimport"
              .formatted(source.getRevision(), at));
    }
    long reached = follower.advance(source.getRevision(), ROUND);
    long complete =
        reached >= source.getRevision()
            ? now
            : reached >= awaited.revision() ? awaited.unixMillis() : 0;
    awaited = reached >= awaited.revision() ? new Mark(source.getRevision(), now) : awaited;
    StandbyState state =
        record.change(next ->
            next.setSourceClusterId(source.getClusterId())
                .setSourceRevision(source.getRevision())
                .setCompleteUnixMillis(Math.max(complete, next.getCompleteUnixMillis()))
                .clearReason()
                .clearMessage());
    // A call that raises a fence may arrive after the one that has lifted it.
    if (state.getPhase() == StandbyState.Phase.FOLLOWING
        && state.getFence() != 0
        && follower.source.alarms().contains(state.getFence())) {
      follower.source.setFence(state.getFence(), false);
    }
  }

  private void followAccounts() throws CtlFailure {
    if (accounts == null || accounts.isDone()) {
      if (accounts != null) {
        await(accounts);
      }
      accounts =
          start(() -> {
            if (!follower.hasAccounts()) {
              follower.copyAccounts();
            }
            return "";
          });
    }
  }

  /// Lifts the fence of a cut-over that has failed, or whose process has died.
  private void giveBack() throws CtlFailure, IOException {
    while (record.seen().getPhase() == StandbyState.Phase.FENCED) {
      var _ = record.change(next -> abandon(next, "its Job was restarted"));
    }
    if (record.seen().getPhase() == StandbyState.Phase.GIVING_BACK) {
      follower.source.setFence(record.seen().getFence(), false);
      progress.report("the source is given back: " + record.seen().getResult());
      var _ = record.change(next -> next.setPhase(StandbyState.Phase.FOLLOWING));
    }
  }

  private void prepare(long at) throws CtlFailure, IOException {
    StandbyState state = record.seen();
    if (preparation == null || !preparation.request().equals(state.getRequest())) {
      preparation =
          new Preparation(
              state.getRequest(),
              at,
              0,
              start(() -> {
                follower.compareKeys(at);
                follower.copyAccounts();
                return "";
              }));
    } else if (preparation.task().isDone()
        && System.currentTimeMillis() - state.getCompleteUnixMillis() < MAX_LAG.toMillis()) {
      Preparation done = preparation;
      preparation = null;
      try {
        await(done.task());
        // What is written during one comparison is left for the next, and the last one is in the
        // pause.
        if (at - done.revision() > FEW_REVISIONS && done.round() < MAX_COMPARISONS) {
          preparation =
              new Preparation(
                  done.request(),
                  at,
                  done.round() + 1,
                  start(() -> {
                    follower.compareChanges(done.revision(), at);
                    return "";
                  }));
          return;
        }
        follower.compareChanges(done.revision(), at);
        var _ = follower.advance(follower.source.keys().revision(), MAX_LAG);
        follower.copyLeases();
        fence(at);
      } catch (CtlFailure e) {
        var _ = record.read();
        var _ = record.change(next -> abandon(next, e.text()));
      }
    }
  }

  /// @param compared the revision up to which both are known to be equal
  private void fence(long compared) throws CtlFailure, IOException {
    long id = ImportSource.newFence();
    StandbyState fenced =
        record.change(next -> next.setPhase(StandbyState.Phase.FENCED).setFence(id));
    if (fenced.getFence() != id || fenced.getPhase() != StandbyState.Phase.FENCED) {
      return;
    }
    var pause = Duration.ofMillis(fenced.getMaxPauseMillis());
    var undecided = new AtomicBoolean(true);
    Callable<String> lift =
        () -> {
          if (undecided.getAndSet(false)) {
            follower.source.sharing(Duration.ofSeconds(5)).setFence(id, false);
          }
          return "";
        };
    // Whatever hangs, and also if this process is told to stop, the source gets its writes back.
    CompletableFuture.delayedExecutor(
            pause.toMillis(), TimeUnit.MILLISECONDS, Thread::startVirtualThread)
        .execute(new FutureTask<>(lift));
    Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(new FutureTask<>(lift)));
    long began = System.nanoTime();
    long last;
    try {
      last = copyTheRest(id, compared, pause);
    } catch (CtlFailure e) {
      if (undecided.get()) {
        throw e;
      }
      last = 0;
    }
    if (last == 0 || !undecided.getAndSet(false)) {
      throw CtlFailure.error(
          "the source's writes were stopped for more than %d ms".formatted(pause.toMillis()));
    }
    String result =
        "it has all writes up to the source's last revision %d, and the hashes are equal; the pause was %d ms"
            .formatted(last, Duration.ofNanos(System.nanoTime() - began).toMillis());
    var opened =
        fenced.toBuilder()
            .setPhase(StandbyState.Phase.OPEN)
            .setSourceRevision(last)
            .setResult(result);
    var _ = record.change(_ -> opened);
  }

  /// Returns the source's last revision, or 0 if the time is over.
  private long copyTheRest(long fence, long compared, Duration time)
      throws CtlFailure, IOException {
    follower.source.setFence(fence, true);
    long last = follower.source.keys().revision();
    if (follower.advance(last, time) < last) {
      return 0;
    }
    follower.copyLeases();
    follower.compareChanges(compared, last);
    if (!follower.hasAccounts()) {
      throw CtlFailure.error("the source's users were changed meanwhile; try again");
    }
    if (!follower.source.alarms().equals(List.of(fence))
        || follower.source.keys().revision() != last) {
      throw CtlFailure.error(
          "the source has another alarm, as of another cut-over, or the fence was lifted; see etcdctl alarm list");
    }
    return last;
  }

  private static FutureTask<?> start(Callable<String> work) {
    var task = new FutureTask<>(work);
    Thread.startVirtualThread(task);
    return task;
  }

  private static void await(FutureTask<?> done) throws CtlFailure {
    if (done.state() == Future.State.FAILED) {
      throw done.exceptionNow() instanceof CtlFailure failure
          ? failure
          : CtlFailure.error(done.exceptionNow().toString());
    }
  }
}
