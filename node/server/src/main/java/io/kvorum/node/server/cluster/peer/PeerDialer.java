package io.kvorum.node.server.cluster.peer;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import io.kvorum.node.net.background.Timers;
import io.kvorum.node.net.limits.CpuLimit;
import io.kvorum.node.server.cluster.peer.PeerHeaders.Rejection;
import io.kvorum.node.server.cluster.peer.PeerStream.Bounds;
import io.netty.channel.EventLoop;
import java.net.URI;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Finds one other member, and opens every channel to it. It belongs to the Raft loop.
///
/// An address proves nothing: the member may have moved, and DNS may still lead to whoever got its
/// old address. So every call names its addressee, and anybody else rejects it.
///
/// - While a stream is closed, the dialer *searches*. It looks up all URLs twice a second, and
///   tries all their addresses side by side, so that one that hangs delays no other. The first
///   address that accepts the stream wins. A connection that has not led to the member is never
///   used again.
/// - Calls and snapshots go to the address that accepted a stream last. They need no DNS.
/// - A call that the member does not answer casts doubt on that address, even while the streams
///   work: a load balancer may keep old connections, and take no new ones. The dialer then searches
///   with a spare stream.
final class PeerDialer {
  private static final long FIRST_PAUSE_MILLIS = 20;
  private static final long LAST_PAUSE_MILLIS = 500;

  /// How long the peer may take to accept a stream. Then a new connection is tried, because this
  /// one may hang. The timeout grows, for slow machines.
  private static final long FIRST_TIMEOUT_MILLIS = CpuLimit.OF_PROCESS.stretch(1_000);

  /// The same while either member starts. A JVM makes its first handshakes with all its peers at
  /// once, which can take seconds, and aborting them only adds load.
  private static final long START_TIMEOUT_MILLIS = 4 * FIRST_TIMEOUT_MILLIS;

  private static final long LAST_TIMEOUT_MILLIS = 8 * FIRST_TIMEOUT_MILLIS;

  private final EventLoop loop;
  private final PeerChannels channels;
  private final Supplier<Metadata> headers;
  private final Owner owner;
  private final Lane control = new Lane(Bounds.CONTROL);
  private final Lane bulk = new Lane(Bounds.BULK);
  private final Lane spare = new Lane(Bounds.CONTROL);
  private final Map<Purpose, ManagedChannel> shared = new EnumMap<>(Purpose.class);

  /// The URLs whose lookup is under way.
  private final Set<URI> lookups = new HashSet<>();

  /// What waits for the outcome of the first search; null once that is known.
  private @Nullable List<Runnable> waiting = new ArrayList<>();

  /// The peer's URLs in this member's list of members.
  private List<URI> urls;

  /// The peer's URLs in its own list of members, if that is newer. This member may have missed an
  /// update of them, which it cannot catch up with until it reaches the peer.
  private List<URI> newerUrls = List.of();

  /// Where the peer accepted a stream last.
  private @Nullable PeerAddress found;

  private boolean isInDoubt;

  /// A method that is unknown at `found`. That may be a stranger's answer, so it counts only when
  /// the peer accepts the spare stream there.
  private @Nullable String unknownMethod;

  /// Whether a lookup or an attempt has failed since both streams were open.
  private boolean hasFailed;

  /// Whether this member has never been connected to the peer, or the peer's port was closed since.
  private boolean isStarting = true;

  private Timers.@Nullable Timer nextSearch;
  private long pauseMillis = FIRST_PAUSE_MILLIS;
  private boolean closed;

  /// What a shared channel carries. Each has its own connection.
  enum Purpose {
    CALLS,
    /// Apart, so that no lease renewal waits behind a page of tokens.
    TOKENS
  }

  /// Receives the dialer's events, on the Raft loop.
  interface Owner extends PeerStream.Traffic {
    /// The control stream or the bulk stream has opened.
    void opened();

    /// One of the two has ended.
    void broke(String reason);

    /// Whoever answers at this address has rejected a stream.
    void rejected(PeerAddress address, Rejection rejection, Status status);

    /// The peer itself has rejected a stream, because it cannot work with this member.
    void incompatible(String version, String cause);

    /// The peer has ended a stream, because it cannot read one of its messages.
    void notUnderstood(Status status);

    /// The peer does not know a method that was called.
    void lacksMethod(String method);

    /// A lookup or an attempt has failed, and the search has lasted for a while.
    void failed(String reason);
  }

  PeerDialer(
      List<URI> urls,
      EventLoop loop,
      PeerChannels channels,
      Supplier<Metadata> headers,
      Owner owner) {
    this.urls = urls;
    this.loop = loop;
    this.channels = channels;
    this.headers = headers;
    this.owner = owner;
  }

  void start() {
    search();
    Timers.after(loop, FIRST_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS, this::endFirstSearch);
  }

  // ---- Streams

  /// The stream for small, urgent messages, if it is open.
  @Nullable PeerStream control() {
    return control.stream();
  }

  /// The stream for entries, if it is open.
  @Nullable PeerStream bulk() {
    return bulk.stream();
  }

  List<URI> urls() {
    return urls;
  }

  boolean isConnected() {
    return control.open != null && bulk.open != null;
  }

  /// Searches without a pause, because the peer has called, perhaps from a new address.
  void calledBy(List<URI> urlsOfNewerList) {
    newerUrls = urlsOfNewerList;
    if (!isConnected()) {
      control.hurry();
      bulk.hurry();
      pauseMillis = FIRST_PAUSE_MILLIS;
      search();
    }
  }

  /// Switches to the member's new URLs.
  void moveTo(List<URI> newUrls) {
    if (!Set.copyOf(newUrls).equals(Set.copyOf(urls))) {
      urls = newUrls;
      newerUrls = List.of();
      restart("the member's peer URLs have changed");
      lanes().forEach(Lane::discardAll);
    }
  }

  /// Ends both streams, and opens them again.
  void restart(String reason) {
    control.end(reason);
    bulk.end(reason);
  }

  private List<Lane> lanes() {
    return List.of(control, bulk, spare);
  }

  // ---- The search

  private void search() {
    cancelNextSearch();
    if (closed || (isConnected() && !isInDoubt)) {
      return;
    }
    control.retryLastConnection();
    bulk.retryLastConnection();
    if (isConnected() && found != null) {
      spare.attempt(found);
    }
    for (URI url : candidates()) {
      if (lookups.add(url)) {
        var _ =
            PeerAddress.lookUp(url)
                .whenComplete((addresses, failure) ->
                    Timers.after(
                        loop, 0, TimeUnit.MILLISECONDS, () -> lookedUp(url, addresses, failure)));
      }
    }
    searchAfter(Math.min(2 * pauseMillis, LAST_PAUSE_MILLIS));
  }

  private Set<URI> candidates() {
    var candidates = new LinkedHashSet<>(urls);
    if (hasFailed) {
      newerUrls.stream().filter(this::keepsTls).forEach(candidates::add);
    }
    return candidates;
  }

  /// Only the log may turn TLS off.
  private boolean keepsTls(URI other) {
    return "https".equals(other.getScheme())
        || urls.stream().anyMatch(url -> url.getScheme().equals(other.getScheme()));
  }

  private void searchAfter(long millis) {
    cancelNextSearch();
    pauseMillis = millis;
    nextSearch = Timers.after(loop, millis, TimeUnit.MILLISECONDS, this::search);
  }

  private void cancelNextSearch() {
    if (nextSearch != null) {
      nextSearch.cancel();
      nextSearch = null;
    }
  }

  private void lookedUp(
      URI url, @Nullable List<PeerAddress> addresses, @Nullable Throwable failure) {
    lookups.remove(url);
    if (closed || !candidates().contains(url) || (isConnected() && !isInDoubt)) {
      return;
    }
    if (addresses == null) {
      failed(String.valueOf(failure == null ? null : failure.getMessage()));
      return;
    }
    for (Lane lane : isConnected() ? List.of(spare) : List.of(control, bulk)) {
      addresses.forEach(lane::attempt);
    }
  }

  private void failed(String reason) {
    hasFailed = true;
    // Earlier, it may be a spare address that fails while the right one is about to accept.
    if (pauseMillis == LAST_PAUSE_MILLIS) {
      owner.failed(reason);
    }
    if (lookups.isEmpty() && lanes().stream().allMatch(lane -> lane.attempts.isEmpty())) {
      endFirstSearch();
    }
  }

  /// The shared channels start anew, because the peer may have moved or restarted. They could be in
  /// a backoff, or connected to whoever had the address in between.
  private void foundAt(PeerAddress address) {
    found = address;
    isInDoubt = false;
    unknownMethod = null;
    hasFailed &= !isConnected();
    isStarting &= !isConnected();
    spare.discardAll();
    shared.values().forEach(ManagedChannel::shutdown);
    shared.clear();
    endFirstSearch();
  }

  // ---- Calls

  /// Runs the task once the first search has found the peer, failed or taken a second. A member
  /// that has just started must not take a peer for down that it has not tried yet.
  void afterFirstSearch(Runnable task) {
    if (waiting == null) {
      task.run();
    } else {
      waiting.add(task);
    }
  }

  private void endFirstSearch() {
    List<Runnable> tasks = waiting;
    waiting = null;
    if (tasks != null) {
      tasks.forEach(Runnable::run);
    }
  }

  /// A channel that many calls share. It is empty if the peer was never found.
  Optional<Channel> channel(Purpose purpose) {
    if (!shared.containsKey(purpose)) {
      openChannel().ifPresent(channel -> shared.put(purpose, channel));
    }
    return Optional.ofNullable(shared.get(purpose));
  }

  /// A new channel, which the caller closes. It is empty if the peer was never found.
  Optional<ManagedChannel> openChannel() {
    return found == null || closed
        ? Optional.empty()
        : Optional.of(channels.open(found, new Addressing(), new CallObserver()));
  }

  private void doubt(String method, Status status) {
    // A proxy that has no route answers with this code too, but not with these words of grpc-java.
    if (isConnected()
        && status.getCode() == Status.Code.UNIMPLEMENTED
        && ("Method not found: " + method).equals(status.getDescription())) {
      unknownMethod = method;
    }
    if (isConnected() && !isInDoubt) {
      isInDoubt = true;
      searchAfter(LAST_PAUSE_MILLIS);
    }
  }

  void close() {
    closed = true;
    restart("this member closes");
    cancelNextSearch();
    lanes().forEach(Lane::discardAll);
    shared.values().forEach(ManagedChannel::shutdownNow);
    shared.clear();
    endFirstSearch();
  }

  /// The place of one stream: the stream if it is open, and otherwise the attempts to open it.
  private final class Lane {
    private final Bounds bounds;
    private final Map<PeerAddress, Attempt> attempts = new HashMap<>();
    private @Nullable Attempt open;

    /// The stream that was open last, if its connection was not tried again yet. That needs no DNS.
    private @Nullable Attempt last;

    private long timeoutMillis = FIRST_TIMEOUT_MILLIS;
    private boolean wasHurried;

    Lane(Bounds bounds) {
      this.bounds = bounds;
    }

    @Nullable PeerStream stream() {
      return open == null ? null : open.stream;
    }

    void attempt(PeerAddress address) {
      if (open == null && !attempts.containsKey(address)) {
        retryLastConnection();
        attempts.computeIfAbsent(
            address, _ -> new Attempt(this, address, channels.open(address, new Addressing())));
      }
    }

    void retryLastConnection() {
      if (last != null) {
        attempts.put(last.address, new Attempt(this, last.address, last.channel));
        last = null;
      }
    }

    /// Aborts attempts that may hang, but only once: slow machines need time.
    void hurry() {
      if (open == null && !wasHurried && timeoutMillis > FIRST_TIMEOUT_MILLIS) {
        wasHurried = true;
        timeoutMillis = FIRST_TIMEOUT_MILLIS;
        discardAll();
      }
    }

    void accepted(Attempt winner) {
      attempts.remove(winner.address);
      discardAll();
      wasHurried = false;
      timeoutMillis = FIRST_TIMEOUT_MILLIS;
      if (this == spare) {
        String lacking = isConnected() && winner.address.equals(found) ? unknownMethod : null;
        winner.channel.shutdownNow();
        foundAt(winner.address);
        if (lacking != null) {
          owner.lacksMethod(lacking);
        }
      } else {
        open = winner;
        foundAt(winner.address);
        owner.opened();
      }
    }

    void end(String reason) {
      if (open != null) {
        last = open;
        open = null;
        last.stream.cancel(reason);
        owner.broke(reason);
        searchAfter(FIRST_PAUSE_MILLIS);
      }
    }

    void discard(Attempt attempt) {
      attempts.remove(attempt.address);
      attempt.channel.shutdownNow();
    }

    /// Closes every connection but that of the open stream.
    void discardAll() {
      List.copyOf(attempts.values()).forEach(this::discard);
      if (last != null) {
        last.channel.shutdownNow();
        last = null;
      }
    }
  }

  /// One attempt at a stream, and the stream if it succeeds.
  private final class Attempt implements PeerStream.Listener {
    private final Lane lane;
    private final PeerAddress address;
    private final ManagedChannel channel;
    private final PeerStream stream;

    Attempt(Lane lane, PeerAddress address, ManagedChannel channel) {
      this.lane = lane;
      this.address = address;
      this.channel = channel;
      stream = new PeerStream(channel, lane.bounds, owner);
      stream.start(this);
      long millis = Math.max(lane.timeoutMillis, isStarting ? START_TIMEOUT_MILLIS : 0);
      Timers.after(loop, millis, TimeUnit.MILLISECONDS, () -> timeOut(millis));
    }

    private boolean isUnderWay() {
      return lane.attempts.get(address) == this;
    }

    private void timeOut(long millis) {
      if (isUnderWay()) {
        lane.timeoutMillis = Math.min(2 * millis, LAST_TIMEOUT_MILLIS);
        lane.discard(this);
        failed(address + " does not answer");
      }
    }

    @Override
    public void accepted() {
      if (isUnderWay()) {
        lane.accepted(this);
      }
    }

    @Override
    public void ended(Status status, Metadata trailers) {
      boolean wasOpen = lane.open == this;
      if (!wasOpen && !isUnderWay()) {
        return;
      }
      String reason =
          String.valueOf(
              status.getCause() == null ? status.getDescription() : status.getCause().getMessage());
      if (wasOpen && status.getCode() == Status.Code.INVALID_ARGUMENT) {
        owner.notUnderstood(status);
      }
      if (wasOpen) {
        lane.end(reason);
      } else {
        lane.discard(this);
      }
      Rejection rejection = PeerHeaders.readRejection(trailers);
      if (rejection != null) {
        hasFailed = true;
        PeerHeaders.readIncompatibility(trailers)
            .ifPresentOrElse(
                cause -> owner.incompatible(PeerHeaders.readVersion(trailers), cause),
                () -> owner.rejected(address, rejection, status));
      } else if (!wasOpen) {
        isStarting |= PeerChannels.isRefused(status);
        failed(address + ": " + reason);
      }
    }
  }

  /// Names the sender and the addressee in each call.
  private final class Addressing implements ClientInterceptor {
    @Override
    public <Q, S> ClientCall<Q, S> interceptCall(
        MethodDescriptor<Q, S> method, CallOptions options, Channel next) {
      return MetadataUtils.newAttachHeadersInterceptor(headers.get())
          .interceptCall(method, options, next);
    }
  }

  /// Notices the calls that the peer has not answered.
  private final class CallObserver implements ClientInterceptor {
    @Override
    public <Q, S> ClientCall<Q, S> interceptCall(
        MethodDescriptor<Q, S> method, CallOptions options, Channel next) {
      return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
        @Override
        public void start(Listener<S> listener, Metadata headers) {
          super.start(
              new SimpleForwardingClientCallListener<>(listener) {
                @Override
                public void onClose(Status status, Metadata trailers) {
                  if (isUnanswered(status) && !loop.isShuttingDown()) {
                    loop.execute(() -> doubt(method.getFullMethodName(), status));
                  }
                  super.onClose(status, trailers);
                }
              },
              headers);
        }
      };
    }

    private static boolean isUnanswered(Status status) {
      return !status.isOk()
          && status.getCode() != Status.Code.CANCELLED
          && PeerClient.errorOf(status).isEmpty();
    }
  }
}
