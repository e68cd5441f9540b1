package io.kvorum.node.server.api.watch;

import io.grpc.Status;
import io.kvorum.node.core.fakes.MemoryStore;
import io.kvorum.node.core.kv.apply.AppliedBatch;
import io.kvorum.node.core.kv.apply.ApplyBounds;
import io.kvorum.node.core.kv.apply.Committed;
import io.kvorum.node.core.kv.apply.Compaction;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.Rows;
import io.kvorum.node.proto.etcd.ResponseHeader;
import io.kvorum.node.proto.etcd.WatchResponse;
import io.kvorum.node.server.status.MemberCounters;
import io.kvorum.node.transport.limits.ClientMemory;
import io.kvorum.node.transport.limits.Flow;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.node.transport.rpc.CallScope;
import io.kvorum.node.transport.rpc.ClientIdentity;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/// A hub over a real state machine in memory, whose thread is the test: nothing that is queued
/// moves but by [#settle].
final class WatchHubFixture implements WatchSource {

  /// Shorter than any two steps of a test: whoever is idle is told.
  private static final long PROGRESS_NANOS = 1;

  private static final long FRAGMENT_BYTES = 1 << 20;

  final WatchHub hub;
  final ClientMemory memory;

  /// Reads of the store for watchers that lack events.
  int reads;

  private final ArrayDeque<Runnable> readsToDo = new ArrayDeque<>();

  private MemoryStore store = new MemoryStore();
  private final ApplyBounds bounds;
  private KvStateMachine kv;
  private ReadView view;

  WatchHubFixture() {
    this(new ApplyBounds(16 << 20, 32 << 20, 1 << 20), 128 << 20);
  }

  WatchHubFixture(ApplyBounds bounds, long memoryBytes) {
    memory = new ClientMemory(Machine.ofProcess(), memoryBytes);
    this.bounds = bounds;
    kv = KvStateMachine.open(store, bounds);
    view = kv.view();
    hub =
        new WatchHub(
            this,
            readsToDo::add,
            new MemberCounters(),
            new WatchHub.Settings(PROGRESS_NANOS, FRAGMENT_BYTES, memory),
            failure -> {
              throw new AssertionError(failure);
            });
  }

  @Override
  public ReadView retainView() {
    reads++;
    if (!view.maybeRetain()) {
      throw new AssertionError("the newest view is open");
    }
    return view;
  }

  @Override
  public long revision() {
    return view.revision();
  }

  @Override
  public long compactRevision() {
    return view.compactRevision();
  }

  @Override
  public Accounts accounts() {
    return view.accounts();
  }

  @Override
  public ResponseHeader header(long revision) {
    return ResponseHeader.newBuilder().setRevision(revision).build();
  }

  /// Applies commands as one batch; an idle hub distributes a small one at once.
  void apply(Command... commands) {
    var entries = new ArrayList<Committed>();
    for (Command command : commands) {
      long index = kv.appliedIndex() + 1 + entries.size();
      entries.add(new Committed.CommandEntry(index, 1, CommandCodec.encode(index, command)));
    }
    kv.readPreviousOf(hub::wantsPrevious);
    AppliedBatch applied = kv.apply(entries);
    view.close();
    view = applied.view();
    hub.applied(applied);
  }

  void put(String key) {
    put(key, Bytes.utf8("v"));
  }

  void put(String key, Bytes value) {
    apply(Command.Put.of(Bytes.utf8(key), value));
  }

  /// Makes revisions up to one unreadable and removes what can go.
  void compact(long revision) {
    apply(new Command.Compact(revision));
    var compaction = new Compaction(store);
    while (compaction.step(1_000)) {
      // More is to be removed.
    }
    view.close();
    view = kv.view();
  }

  /// Takes a change out of the history, so that a read of it as a previous version fails.
  void lose(long revision) {
    KvStore.Batch batch = store.newBatch();
    batch.delete(KvStore.Space.HISTORY, Rows.historyKey(revision, 0));
    store.write(batch);
    view.close();
    view = kv.view();
  }

  /// A copy of the state as it is, for [#restore].
  MemoryStore checkpoint() {
    return store.checkpoint();
  }

  /// The leader's state takes the place of this one.
  void restore(MemoryStore received) {
    store = received;
    kv = KvStateMachine.open(store, bounds);
    view.close();
    view = kv.view();
    hub.restored(view);
  }

  /// Lets the hub do all that waits.
  void settle() {
    while (hub.run() || !readsToDo.isEmpty()) {
      read();
    }
  }

  /// Lets the hub do all that waits, while its reads of the store stay blocked.
  void settleWithoutReads() {
    while (hub.run()) {
      // More may be waiting.
    }
  }

  /// Does the reads of the store that the hub has asked for.
  void read() {
    while (!readsToDo.isEmpty()) {
      readsToDo.remove().run();
    }
  }

  /// One client's stream.
  final class Client implements WatchStream.Client {
    final List<WatchResponse> responses = new ArrayList<>();
    final List<WatchMessage> messages = new ArrayList<>();
    final WatchStream stream;
    Status end = Status.OK;
    private boolean reads = true;
    private int responsesUntilFull = Integer.MAX_VALUE;

    Client() {
      this(memory.own().flow());
    }

    Client(Flow flow) {
      var scope = CallScope.withoutCancellation(memory.own());
      scope.setFlow(flow);
      stream = hub.open(scope, ImmediateEventExecutor.INSTANCE, this);
    }

    void watch(String key, String end, long startRevision) {
      watch(key, end, startRevision, false);
    }

    void watch(String key, String end, long startRevision, boolean fragment) {
      var range = KeyRange.of(Bytes.utf8(key), Bytes.utf8(end));
      var options = new Watcher.Options(range, false, false, false, true, fragment);
      hub.create(
          new WatchHub.Create(stream, options, ClientIdentity.Known.NOBODY, 0, startRevision));
    }

    /// Watches a key from now on.
    void watchAs(ClientIdentity owner, String key) {
      var options =
          new Watcher.Options(KeyRange.single(Bytes.utf8(key)), false, false, false, false, false);
      hub.create(new WatchHub.Create(stream, options, owner, 0, 0));
    }

    void askForProgress() {
      hub.progress(stream);
    }

    /// Stops reading, or goes on.
    void reads(boolean now) {
      reads = now;
      if (now && stream.isLagging()) {
        hub.ready(stream);
      }
    }

    /// Takes so many responses more, and then stops reading.
    void stopsAfter(int more) {
      responsesUntilFull = more;
    }

    @Override
    public void send(WatchMessage response) {
      messages.add(response);
      responses.add(response.decode());
      if (--responsesUntilFull == 0) {
        reads = false;
      }
    }

    @Override
    public void end(Status status) {
      end = status;
    }

    @Override
    public boolean isReady() {
      return reads;
    }

    /// The revisions of the events that came, in their order.
    List<Long> revisions() {
      return responses.stream()
          .flatMap(response -> response.getEventsList().stream())
          .map(event -> event.getKv().getModRevision())
          .toList();
    }
  }
}
