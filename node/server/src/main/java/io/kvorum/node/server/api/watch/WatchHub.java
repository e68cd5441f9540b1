package io.kvorum.node.server.api.watch;

import io.kvorum.node.core.kv.apply.AppliedBatch;
import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Event;
import io.kvorum.node.core.kv.model.EventQuery;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.server.pipeline.Mailbox;
import io.kvorum.node.server.pipeline.StageThread;
import io.kvorum.node.server.pipeline.StateObserver;
import io.kvorum.node.server.status.MemberCounters;
import io.kvorum.node.transport.limits.ClientMemory;
import io.kvorum.node.transport.limits.Flow;
import io.kvorum.node.transport.rpc.CallScope;
import io.kvorum.node.transport.rpc.ClientIdentity;
import io.netty.util.concurrent.EventExecutor;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The entry point of watches. It owns one thread and its mailbox, so the apply stage never waits,
/// however many or slow the watchers are. If the hub is idle, the apply stage distributes a small
/// batch itself, because waking the thread would cost more.
///
/// One lock guards these parts:
///
/// - [WatchRequests] creates and cancels watchers. [CancelReason] lists why a watch may end.
/// - [LiveEvents] sends each batch to the synced watchers.
/// - [CacheCatchUp] sends recent events to the watchers that are a little behind.
/// - [CatchUp] reads history for the watchers that are further behind.
/// - [OversizedDelivery] handles revisions that are too large for one page.
/// - [ProgressNotifier] sends progress notifications.
///
/// They share [Watchers], which tracks each watcher's place, and [WatchResponses].
public final class WatchHub implements StateObserver {

  /// The limit for batches in the mailbox. Beyond it, watchers read from the store instead.
  private static final long MAX_QUEUED_BYTES = 64 << 20;

  /// A batch is small if its events times all watchers are at most this. Even if every watcher
  /// wants every event, the apply stage is then held up only briefly.
  private static final long MAX_SMALL_DELIVERIES = 4_096;

  private static final long MAX_SMALL_BYTES = 256 << 10;

  private final MemberCounters counters;
  private final Settings settings;
  private final WatchResponses responses;
  private final Watchers watchers;
  private final WatchRequests requests;
  private final LiveEvents live;
  private final CacheCatchUp cacheCatchUp;
  private final CatchUp catchUp;
  private final OversizedDelivery oversizedDelivery;
  private final ProgressNotifier progress;
  private final Mailbox<Runnable> mailbox = new Mailbox<>(Integer.MAX_VALUE);
  private final AtomicLong queuedBytes = new AtomicLong();

  /// By [Flow#group], which each stream keeps.
  private final Map<Object, WatchGroup> groups = Collections.synchronizedMap(new WeakHashMap<>());

  /// The memory of create requests in the mailbox.
  private final AtomicLong queuedCreateBytes = new AtomicLong();

  private final ReentrantLock lock = new ReentrantLock();
  private final StageThread thread;

  /// The accounts of the last batch. Only the apply stage uses it.
  private @Nullable Accounts lastAccounts;

  /// The hub's limits.
  ///
  /// @param progressNanos the interval of progress notifications to idle watchers
  /// @param fragmentBytes responses of at least this size are split for watchers that allow it
  /// @param memory all watchers may keep half of it, and queued batches a quarter
  public record Settings(long progressNanos, long fragmentBytes, ClientMemory memory) {
    long watcherBytes() {
      return memory.capacity() / 2;
    }
  }

  public WatchHub(
      WatchSource source,
      Executor readers,
      MemberCounters counters,
      Settings settings,
      Consumer<Throwable> onFailure) {
    this.counters = counters;
    this.settings = settings;

    responses = new WatchResponses(source, counters, settings, this::ready);
    watchers = new Watchers(source, responses, counters, settings.watcherBytes());
    oversizedDelivery = new OversizedDelivery(watchers, responses);
    cacheCatchUp = new CacheCatchUp(watchers, source);
    // A watcher gets a page at once. Its connection would be closed for one that does not fit.
    var page = EventQuery.Bounds.DEFAULT.within(settings.memory().capacity() / 3);
    catchUp = new CatchUp(watchers, oversizedDelivery, source, page, readers, this::postPage);
    progress = new ProgressNotifier(watchers, responses, source, settings.progressNanos());
    live = new LiveEvents(watchers, responses, progress);
    requests = new WatchRequests(watchers, responses, source, progress, settings.watcherBytes());
    settings.memory().count(() -> watchers.bytes() + queuedBytes.get());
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

  /// A page may be read from a state whose accounts the apply stage has not reported yet.
  private void postPage(Runnable take) {
    post(requests::maybeRecheckPermissions);
    post(take);
  }

  /// One iteration of the hub's thread.
  boolean run() {
    // Waiting for the lock may use up a wake-up, so another iteration follows.
    boolean waited = !lock.tryLock();
    if (waited) {
      lock.lock();
    }
    try {
      boolean any = mailbox.drain(Runnable::run) > 0;
      boolean rejoined = cacheCatchUp.maybeSendPage();
      catchUp.maybeRead();
      boolean resumed = watchers.maybeResumeMore();
      finishWork();
      return any || rejoined || resumed || waited;
    } finally {
      lock.unlock();
    }
  }

  private void finishWork() {
    live.endRun();
    watchers.trimRecent(catchUp.missesFrom());
    responses.flush();
  }

  // ---- From the apply stage

  @Override
  public boolean wantsPrevious(Bytes key) {
    return watchers.previousWanted.wants(key);
  }

  @Override
  public void applied(AppliedBatch applied) {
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
    if (bytes <= MAX_SMALL_BYTES && maybeDistributeNow(events, batchRevision)) {
      return;
    }
    if (queuedBytes.addAndGet(bytes) > Math.min(MAX_QUEUED_BYTES, settings.watcherBytes() / 2)) {
      queuedBytes.addAndGet(-bytes);
      post(() -> live.jumpTo(batchRevision));
      return;
    }
    post(() -> {
      queuedBytes.addAndGet(-bytes);
      live.distribute(events, batchRevision);
    });
  }

  /// Distributes a batch on the caller's thread, if it is small and the hub has nothing else to do.
  private boolean maybeDistributeNow(List<Event> events, long revision) {
    if (!lock.tryLock()) {
      return false;
    }
    try {
      long deliveries = (long) Math.max(1, events.size()) * watchers.count();
      if (deliveries > MAX_SMALL_DELIVERIES || !mailbox.isEmpty()) {
        return false;
      }
      if (live.distribute(events, revision)) {
        // A watcher has stalled, and its stream may already have room again.
        post(() -> {});
      }
      finishWork();
      return true;
    } finally {
      lock.unlock();
    }
  }

  private static long bytesOf(List<Event> events) {
    long bytes = RecentEvents.BATCH_BYTES;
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
    if (accounts == lastAccounts) {
      return;
    }
    lastAccounts = accounts;
    post(requests::maybeRecheckPermissions);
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

  /// Opens a stream on the connection of a call.
  WatchStream open(CallScope scope, EventExecutor eventLoop, WatchStream.Client client) {
    Flow flow = scope.flow();
    WatchGroup group =
        groups.computeIfAbsent(flow.group(), _ -> new WatchGroup(flow.isAuthenticated()));
    var stream = new WatchStream(eventLoop, client, scope.connection(), flow, group);
    counters.watchStreams.increment();
    post(() -> watchers.streams.add(stream));
    return stream;
  }

  void create(Create create) {
    long bytes = create.options().bytes();
    // Allow a quarter extra, because some watchers may be gone when the request is processed.
    if (queuedCreateBytes.addAndGet(bytes) + watchers.bytes() > settings.watcherBytes() / 4 * 5) {
      queuedCreateBytes.addAndGet(-bytes);
      WatchStream stream = create.stream();
      post(() -> requests.rejectForMemory(stream));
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

  /// Rejects a create request.
  void reject(WatchStream stream, CancelReason.Text reason) {
    post(() -> requests.reject(stream, reason));
  }

  void cancel(WatchStream stream, long id) {
    post(() -> requests.cancel(stream, id));
  }

  void progress(WatchStream stream) {
    post(() -> progress.request(stream));
  }

  /// Signals that a stream with stalled watchers has room again.
  void ready(WatchStream stream) {
    post(() -> {
      watchers.resume(stream);
      progress.resume(stream);
    });
  }

  void halfClosed(WatchStream stream) {
    post(() -> stream.isHalfClosed = true);
    afterAnswers(stream, () -> {});
  }

  void closed(WatchStream stream) {
    post(() -> requests.close(stream));
  }

  /// Sends progress notifications to the idle watchers that asked for them.
  public void notifyProgress() {
    post(progress::notifyIdle);
  }

  /// The streams are about to be ended. Sends progress notifications to the watchers whose clients
  /// would resume at a compacted revision.
  public void prepareResumption() {
    post(progress::prepareResumption);
  }

  /// Runs each second. It ends suspended watchers, and releases memory that streams have not
  /// needed.
  public void sweep() {
    post(requests::sweepSuspended);
    post(responses::releaseUnusedMemory);
  }

  /// The number of events held for watchers that are catching up.
  int eventsHeld() {
    return watchers.recent.size();
  }

  /// The number of unanswered progress requests.
  int pendingProgressRequests() {
    return progress.pendingRequests();
  }
}
