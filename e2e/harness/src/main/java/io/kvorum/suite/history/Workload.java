package io.kvorum.suite.history;

import io.kvorum.node.proto.etcd.WatchResponse;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Pacing;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Clients that write, compare, delete and read overlapping keys through different members until
/// they are stopped. They record every operation that they start.
///
/// A client switches to the next current endpoint after several operations, or after a failure.
public final class Workload {

  private static final int OPERATIONS_PER_VISIT = 50;
  private static final Duration PAUSE_AFTER_FAILURE = Duration.ofMillis(150);
  private static final long POLL_MILLIS = 1_000;
  private static final Duration BOUND = Duration.ofMinutes(2);

  private final Function<String, StoreClient> connect;
  private final Supplier<List<String>> endpoints;
  private final String prefix;
  private final Duration pause;
  private final History history = new History();
  private final AtomicLong acknowledged = new AtomicLong();
  private final AtomicLong visits = new AtomicLong();
  private final List<Thread> clients = new ArrayList<>();
  private final List<Leaseholder> leaseholders = new ArrayList<>();
  private final List<ResumingWatcher> watchers = new ArrayList<>();
  private volatile boolean stopping;

  private Workload(
      Function<String, StoreClient> connect,
      Supplier<List<String>> endpoints,
      String prefix,
      Duration pause) {
    this.connect = connect;
    this.endpoints = endpoints;
    this.prefix = prefix;
    this.pause = pause;
  }

  /// Starts `clients` clients on keys below `prefix`; `endpoints` gives the members of the moment.
  public static Workload start(int clients, String prefix, Supplier<List<String>> endpoints) {
    return start(clients, prefix, Duration.ZERO, endpoints);
  }

  /// As above, with a pause between the operations of a client: for tests of something else that
  /// needs the machine, too.
  public static Workload start(
      int clients, String prefix, Duration pause, Supplier<List<String>> endpoints) {
    return start(clients, prefix, pause, endpoints, StoreClient::new);
  }

  /// As above; `connect` makes a client of an endpoint.
  public static Workload start(
      int clients,
      String prefix,
      Duration pause,
      Supplier<List<String>> endpoints,
      Function<String, StoreClient> connect) {
    var workload = new Workload(connect, endpoints, prefix, pause);
    for (int i = 0; i < clients; i++) {
      var requests = new RequestGenerator(i, prefix, false);
      workload.run(i, client -> workload.visit(client::ask, requests));
    }
    return workload;
  }

  /// Everything that clients do: as above, and reads of old revisions, leases, and watchers. The
  /// store's history must not be compacted.
  ///
  /// @param clients how many; for each four of them there is a lease holder and a watcher
  public static Workload startAll(
      int clients,
      String prefix,
      Duration pause,
      Supplier<List<String>> endpoints,
      Function<String, StoreClient> connect) {
    var workload = new Workload(connect, endpoints, prefix, pause);
    for (int i = 0; i < clients; i++) {
      var requests = new RequestGenerator(i, prefix, true);
      workload.run(i, client -> workload.visit(client::ask, requests));
    }
    workload.startLeaseholdersAndWatchers(1 + clients / 4);
    return workload;
  }

  /// As `startAll`, but all writers and readers share one stock client, which chooses the members.
  /// One lease holder and one watcher call the members directly.
  public static Workload startThrough(
      StockClient shared,
      int clients,
      String prefix,
      Duration pause,
      Supplier<List<String>> endpoints) {
    var workload = new Workload(StoreClient::new, endpoints, prefix, pause);
    for (int i = 0; i < clients; i++) {
      var requests = new RequestGenerator(i, prefix, true);
      workload.run(i, _ -> workload.visit(shared::ask, requests));
    }
    workload.startLeaseholdersAndWatchers(1);
    return workload;
  }

  private void startLeaseholdersAndWatchers(int count) {
    for (int i = 0; i < count; i++) {
      var holder = new Leaseholder(i, prefix, new SplittableRandom(i), history);
      leaseholders.add(holder);
      run(i, holder::live);
      watchers.add(ResumingWatcher.start(i, watched(), this::anyClient));
    }
  }

  /// How many writes were acknowledged so far.
  public long acknowledged() {
    return acknowledged.get();
  }

  /// How many visits to members have ended so far: by enough operations, or by one that failed.
  public long visits() {
    return visits.get();
  }

  /// Ends all clients after the operation each has under way.
  public void stop() throws InterruptedException {
    stopping = true;
    for (Thread client : clients) {
      client.join();
    }
  }

  /// Call after `stop`: reads the record of changes at each member, which must be the same, and
  /// uses it to check what all clients were told.
  public List<String> violations(List<String> members) throws Exception {
    awaitLeases(members.getFirst());
    List<KeyChange> record = record(members.getFirst());
    var found = new ArrayList<String>();
    for (String member : members.subList(1, members.size())) {
      if (!record(member).equals(record)) {
        found.add(member + " has another record than " + members.getFirst());
      }
    }
    found.addAll(HistoryChecker.violations(testimony(record), record));
    return found;
  }

  /// What a client of one member may be made to believe: serializable reads there, recorded as if
  /// they were linearizable. It must not pass the checker where the member lags.
  public void falsify(String member, int reads) {
    try (var client = connect.apply(member)) {
      for (int i = 0; i < reads; i++) {
        var _ = history.performFalsified(client, "%sk%02d".formatted(prefix, i));
      }
    }
  }

  /// How often each kind of result was seen, for the test's own report.
  public String summary() {
    List<RecordedOperation> operations = history.operations();
    long unknown =
        operations.stream().filter(o -> o.result() instanceof RecordedOperation.Unknown).count();
    return "%d operations, %d writes acknowledged, %d outcomes unknown, %d leases"
        .formatted(operations.size(), acknowledged.get(), unknown, lives().size());
  }

  /// The errors of the operations that failed.
  public List<String> failures() {
    return history.operations().stream()
        .map(RecordedOperation::result)
        .filter(result ->
            result instanceof RecordedOperation.Unknown
                || result instanceof RecordedOperation.Rejected)
        .map(Object::toString)
        .distinct()
        .toList();
  }

  private List<LeaseHistory> lives() {
    return leaseholders.stream().flatMap(holder -> holder.lives().stream()).toList();
  }

  /// A client that visits one member after the other; `visit` says whether that one answered.
  private void run(int number, Function<StoreClient, Boolean> visit) {
    clients.add(
        Thread.ofVirtual()
            .start(() -> {
              for (int at = number; !stopping; at++) {
                List<String> members = endpoints.get();
                boolean answered = false;
                if (!members.isEmpty()) {
                  try (var client = connect.apply(members.get(at % members.size()))) {
                    answered = visit.apply(client);
                  }
                }
                if (!answered) {
                  Pacing.pause(PAUSE_AFTER_FAILURE);
                }
              }
            }));
  }

  private boolean visit(
      Function<RecordedOperation.Request, RecordedOperation.Result> client,
      RequestGenerator requests) {
    for (int i = 0; i < OPERATIONS_PER_VISIT && !stopping; i++) {
      RecordedOperation.Request request = requests.next();
      RecordedOperation.Result result = history.perform(client, request);
      requests.heard(request, result);
      switch (result) {
        case RecordedOperation.Written _ -> acknowledged.incrementAndGet();
        case RecordedOperation.Rejected _, RecordedOperation.Unknown _ -> {
          visits.incrementAndGet();
          return false;
        }
        case RecordedOperation.Seen _, RecordedOperation.CompareFailed _ -> {}
      }
      Pacing.pause(pause);
    }
    visits.incrementAndGet();
    return true;
  }

  private @Nullable StoreClient anyClient(RandomGenerator random) {
    List<String> members = endpoints.get();
    return members.isEmpty() ? null : connect.apply(members.get(random.nextInt(members.size())));
  }

  /// All keys but the mark that ends the record: `k` and a number, and `lease/`.
  private Span watched() {
    return new Span(prefix + "k", prefix + "m");
  }

  private void awaitLeases(String member) {
    if (leaseholders.isEmpty()) {
      return;
    }
    var leased = new RecordedOperation.Read(Span.below(prefix + "lease/"), false, 0, 0);
    try (var client = connect.apply(member)) {
      Await.until(
          "leases that nobody renews end",
          BOUND,
          () -> client.ask(leased) instanceof RecordedOperation.Seen seen && seen.count() == 0);
    }
  }

  private ClientHistories testimony(List<KeyChange> record) throws InterruptedException {
    long last = record.isEmpty() ? 0 : record.getLast().revision();
    var watches = new ArrayList<WatchHistory>();
    for (ResumingWatcher watcher : watchers) {
      Await.until("the watcher has seen all, up to " + last, BOUND, () -> watcher.seen() >= last);
      watches.add(watcher.stop());
    }
    return new ClientHistories(history.operations(), lives(), watches);
  }

  /// Every change since the store began, as the member's watch tells it up to a fresh write.
  private List<KeyChange> record(String endpoint) throws InterruptedException {
    try (var client = connect.apply(endpoint)) {
      String mark = prefix + "end";
      long end = client.put(mark, "end-of-record");
      var changes = new ArrayList<KeyChange>();
      try (var stream = new BlockingWatch(client, Span.below(prefix), 1)) {
        long deadline = System.nanoTime() + BOUND.toNanos();
        while (changes.isEmpty() || changes.getLast().revision() < end) {
          switch (stream.poll(POLL_MILLIS)) {
            case BlockingWatch.Next.Response(WatchResponse response, _) -> {
              if (response.getCanceled()) {
                throw new IllegalStateException("watch canceled: " + response);
              }
              changes.addAll(BlockingWatch.changes(response));
            }
            case BlockingWatch.Next.End(Throwable failure) ->
                throw new IllegalStateException("the watch ended early", failure);
            case null -> {
              if (System.nanoTime() > deadline) {
                throw new AssertionError("no end of the record of " + endpoint);
              }
            }
          }
        }
      }
      changes.removeIf(change -> change.key().equals(mark) || change.revision() > end);
      return changes;
    }
  }
}
