package io.kvorum.node.server.watch;

import io.kvorum.node.core.kv.apply.Applied;
import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.model.Event;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.server.api.ClientIdentity;
import io.kvorum.node.server.stage.Mailbox;
import io.kvorum.node.server.stage.StageThread;
import io.kvorum.node.server.stage.StateObserver;
import io.kvorum.node.server.status.MemberCounters;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The entry point of watches. It owns one thread and its mailbox, so the apply stage only enqueues
/// each batch, however many or slow the watchers are.
///
/// On that thread:
///
/// - [WatchRequests] creates and cancels watchers. [CancelReason] lists why a watch may end.
/// - [LiveEvents] sends each batch to the synced watchers.
/// - [CatchUp] reads history for the watchers that are behind.
/// - [WideDelivery] handles revisions that are too large for one page.
/// - [ProgressNotifier] sends progress notifications.
///
/// They share [Watchers], which tracks each watcher's place, and [WatchResponses].
public final class WatchHub implements StateObserver {

  /// The limit for batches in the mailbox. Beyond it, watchers read from the store instead.
  private static final long MAX_QUEUED_BYTES = 64 << 20;

  /// The memory of a batch apart from its events.
  private static final long BATCH_BYTES = 256;

  private final MemberCounters counters;
  private final Settings settings;
  private final WatchResponses responses;
  private final Watchers watchers;
  private final WatchRequests requests;
  private final LiveEvents live;
  private final CatchUp catchUp;
  private final WideDelivery wideDelivery;
  private final ProgressNotifier progress;
  private final Mailbox<Runnable> mailbox = new Mailbox<>(Integer.MAX_VALUE);
  private final AtomicLong queuedBytes = new AtomicLong();

  /// The memory of create requests in the mailbox.
  private final AtomicLong queuedCreateBytes = new AtomicLong();

  private final StageThread thread;

  /// The accounts against which the watchers were last checked. Only the apply stage uses it.
  private @Nullable Accounts checkedAccounts;

  /// The hub's limits.
  ///
  /// @param progressNanos the interval of progress notifications to idle watchers
  /// @param fragmentBytes responses of at least this size are split for watchers that allow it
  /// @param wholeRevisionBytes the memory for buffering wide revisions
  /// @param memoryBytes the memory for all watchers, and the same again for queued batches
  /// @param congested whether connections have much unsent data buffered
  public record Settings(
      long progressNanos,
      long fragmentBytes,
      long wholeRevisionBytes,
      long memoryBytes,
      BooleanSupplier congested) {}

  public WatchHub(
      WatchSource source,
      Executor readers,
      MemberCounters counters,
      Settings settings,
      Consumer<Throwable> onFailure) {
    this.counters = counters;
    this.settings = settings;
    var wholeRevisions = new WholeRevisions(settings.wholeRevisionBytes());
    responses = new WatchResponses(source, counters, settings, this::ready);
    watchers = new Watchers(source, responses, wholeRevisions, counters);
    wideDelivery = new WideDelivery(watchers, responses, wholeRevisions);
    catchUp =
        new CatchUp(watchers, responses, wideDelivery, source, readers, this::post, onFailure);
    progress = new ProgressNotifier(watchers, responses, source, settings.progressNanos());
    live = new LiveEvents(watchers, responses, catchUp, progress);
    requests =
        new WatchRequests(watchers, responses, source, catchUp, progress, settings.memoryBytes());
    this.thread = new StageThread("watch", this::run, onFailure);
  }

  public void start() {
    thread.start();
  }

  public void close() {
    thread.close();
  }

  private void post(Runnable input) {
    if (mailbox.add(input) == Mailbox.Offer.FIRST) {
      thread.wake();
    }
  }

  /// One iteration of the hub's thread.
  boolean run() {
    boolean any = mailbox.drain(Runnable::run) > 0;
    catchUp.maybeRead();
    responses.flush();
    return any;
  }

  // ---- From the apply stage

  @Override
  public void applied(Applied applied) {
    if (!watchers.isActive()) {
      return;
    }
    maybeRecheckPermissions(applied.view().accounts());
    List<Event> events = applied.events();
    long batchRevision = applied.view().revision();
    if (events == null) {
      post(() -> live.jumpTo(batchRevision));
      return;
    }
    long bytes = bytesOf(events);
    if (queuedBytes.addAndGet(bytes) > Math.min(MAX_QUEUED_BYTES, settings.memoryBytes())) {
      queuedBytes.addAndGet(-bytes);
      post(() -> live.jumpTo(batchRevision));
      return;
    }
    post(() -> {
      queuedBytes.addAndGet(-bytes);
      live.distribute(new RecentEvents.Batch(events, batchRevision, bytes));
    });
  }

  private static long bytesOf(List<Event> events) {
    long bytes = BATCH_BYTES;
    for (Event event : events) {
      bytes += event.bytes();
    }
    return bytes;
  }

  @Override
  public void restored(ReadView view) {
    maybeRecheckPermissions(view.accounts());
    long restored = view.revision();
    post(() -> live.jumpTo(restored));
  }

  /// Rechecks all watchers if users or roles have changed, or auth was enabled.
  private void maybeRecheckPermissions(Accounts accounts) {
    if (accounts == checkedAccounts) {
      return;
    }
    checkedAccounts = accounts;
    post(() -> requests.recheckPermissions(accounts));
  }

  // ---- From clients

  /// A request to create a watcher.
  ///
  /// @param requestedId 0: any
  /// @param startRevision 0: from now on
  record Create(
      WatchStream stream,
      Watcher.Options options,
      ClientIdentity owner,
      long requestedId,
      long startRevision) {}

  void open(WatchStream stream) {
    counters.watchStreams.increment();
    post(() -> watchers.streams.add(stream));
  }

  void create(Create create) {
    long bytes = create.options().bytes();
    // Allow a quarter extra, because some watchers may be gone when the request is processed.
    if (queuedCreateBytes.addAndGet(bytes) + watchers.bytes() > settings.memoryBytes() / 4 * 5) {
      queuedCreateBytes.addAndGet(-bytes);
      refuse(create.stream(), CancelReason.NO_MEMORY);
      return;
    }
    post(() -> {
      requests.create(create);
      queuedCreateBytes.addAndGet(-bytes);
    });
  }

  /// Runs `receipt` on the stream's event loop, after the answers to its requests so far.
  void afterAnswers(WatchStream stream, Runnable receipt) {
    post(() -> responses.afterResponses(stream, receipt));
  }

  /// Refuses a create request.
  void refuse(WatchStream stream, String reason) {
    post(() -> requests.refuse(stream, reason));
  }

  void cancel(WatchStream stream, long id) {
    post(() -> requests.cancel(stream, id));
  }

  void progress(WatchStream stream) {
    post(() -> progress.request(stream));
  }

  /// Signals that a stream with stalled watchers has room again.
  void ready(WatchStream stream) {
    post(() -> watchers.resume(stream));
  }

  void closed(WatchStream stream) {
    post(() -> requests.close(stream));
  }

  /// Sends progress notifications to the idle watchers that asked for them.
  public void notifyProgress() {
    post(progress::notifyIdle);
  }

  /// Cancels watchers that have waited too long for the memory to buffer a wide revision.
  public void endWaits() {
    post(wideDelivery::cancelOverdue);
  }

  /// The number of events held for watchers that are catching up.
  int eventsHeld() {
    return catchUp.eventsHeld();
  }

  /// The number of unanswered progress requests.
  int pendingProgressRequests() {
    return progress.pendingRequests();
  }
}
