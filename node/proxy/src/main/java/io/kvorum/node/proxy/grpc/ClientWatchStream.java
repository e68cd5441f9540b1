package io.kvorum.node.proxy.grpc;

import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.kvorum.node.proto.etcd.ResponseHeader;
import io.kvorum.node.proto.etcd.WatchCreateRequest;
import io.kvorum.node.proto.etcd.WatchRequest;
import io.kvorum.node.proto.etcd.WatchResponse;
import io.kvorum.node.proxy.grpc.ClientWatch.Place;
import io.kvorum.node.proxy.grpc.MemberWatchStream.MemberWatch;
import io.kvorum.node.proxy.grpc.MemberWatchStream.ReplyListener;
import io.kvorum.node.transport.limits.ConnectionMemory;
import io.kvorum.node.transport.limits.Permit;
import io.kvorum.node.transport.logging.Protection;
import io.kvorum.node.transport.rpc.ApiError;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// One client's watch stream. It is used on the hub thread only.
///
/// New watches start on the client's *own stream* to a member, which is read only as fast as the
/// client reads. Watches that have caught up get their events from a [SharedWatch]. A slow client
/// therefore costs only gRPC's buffer and one message.
final class ClientWatchStream implements MemberWatchStream.Owner {

  /// The limit of requests that wait for the member to answer earlier ones.
  private static final int MAX_UNANSWERED = 256;

  /// Unknown fields would take many times their size.
  private static final Parser<WatchRequest> REQUESTS =
      DiscardUnknownFieldsParser.wrap(WatchRequest.parser());

  /// The own stream is closed when it has not been read for this long. A member counts its unsent
  /// events against the connection that all clients of the proxy share.
  private static final long MAX_UNREAD_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final long POLL_MILLIS = 500;

  private static final long NO_WATCH = -1;

  private static final String DUPLICATE = "mvcc: duplicate watch ID provided on the WatchStream";

  private static final String NO_MEMORY =
      "kvorum: too many watchers for this proxy's memory, cancel some or raise its memory limit";

  private static final Status TOO_SLOW =
      Protection.SLOW_CLIENT.register(
          Status.UNAVAILABLE.withDescription(
              "the client is too slow to receive the fragments of a large revision; restart the watch"));

  private final ServerCall<RawMessage, RawMessage> client;
  private final SharedWatches shared;
  private final CallerCredentials identity;
  private final ConnectionMemory connection;
  private final TreeMap<Long, ClientWatch> watches = new TreeMap<>();

  /// The watches that lag in their shared watch. `waiting` has those that were detached from it.
  private final SequencedSet<ClientWatch> lagging = new LinkedHashSet<>();

  private final SequencedSet<ClientWatch> waiting = new LinkedHashSet<>();

  /// The unanswered create requests, and the requests queued after them.
  private final ArrayDeque<Asked> asked = new ArrayDeque<>();

  private final ReconnectPolicy losses = new ReconnectPolicy();
  private @Nullable MemberWatchStream ownStream;
  private boolean ownStreamIsRead;
  private long unreadSinceNanos;
  private boolean looking;
  private boolean pausing;

  /// Whether the pause lasts until the client has room.
  private boolean pausingForClient;

  private boolean headersSent;
  private boolean requestHeldBack;
  private boolean isHalfClosed;
  private boolean hadWatch;
  private boolean ended;
  private long nextId;
  private long watchBytes;
  private ResponseHeader header = ResponseHeader.getDefaultInstance();
  private final ProgressRequests progress = new ProgressRequests(this);

  /// The watch whose next fragment must be the next response. The Go client drops any other, or
  /// else the fragments that it has.
  private @Nullable ClientWatch fragmented;

  /// The responses that wait for its last fragment. Their sources pause meanwhile.
  private final List<Runnable> deferred = new ArrayList<>();

  /// The memory for the next shared events, or the wait for it.
  private Permit memory;

  /// A request that must stay in order with unanswered create requests.
  private sealed interface Asked {
    record Creation(ClientWatch watch) implements Asked {}

    record Rejection() implements Asked {}

    record Cancellation(long id) implements Asked {}

    record ProgressReport() implements Asked {}
  }

  ClientWatchStream(
      ServerCall<RawMessage, RawMessage> client,
      SharedWatches shared,
      CallerCredentials identity,
      ConnectionMemory connection) {
    this.client = client;
    this.shared = shared;
    this.identity = identity;
    this.connection = connection;
    this.memory = connection.permit();
  }

  // ---- From the client

  void request(RawMessage raw) {
    if (ended) {
      return;
    }
    WatchRequest request;
    try {
      request = REQUESTS.parseFrom(raw.bytes());
    } catch (InvalidProtocolBufferException e) {
      end(
          Status.INTERNAL.withDescription(
              "grpc: failed to unmarshal the received message: " + e.getMessage()),
          new Metadata());
      return;
    }
    switch (request.getRequestUnionCase()) {
      case CREATE_REQUEST -> create(request.getCreateRequest());
      case CANCEL_REQUEST ->
          inTurn(new Asked.Cancellation(request.getCancelRequest().getWatchId()));
      case PROGRESS_REQUEST -> inTurn(new Asked.ProgressReport());
      case REQUESTUNION_NOT_SET -> {}
    }
    requestHeldBack = true;
    maybeReadRequest();
  }

  /// The watches continue, as in etcd. The stream ends with the last of them.
  void halfClosed() {
    isHalfClosed = true;
    if (hadWatch && watches.isEmpty() && asked.isEmpty()) {
      end(ApiError.WATCH_CANCELED.status(), new Metadata());
    }
  }

  private void maybeReadRequest() {
    if (requestHeldBack
        && !ended
        && asked.size() < MAX_UNANSWERED
        && deferred.isEmpty()
        && client.isReady()) {
      requestHeldBack = false;
      client.request(1);
    }
  }

  private void create(WatchCreateRequest request) {
    var watch = new ClientWatch(this, identity, request);
    if (!shared.maybeAdmit(watch, watchBytes)) {
      connection.protections().record(Protection.WATCHERS, connection, "a watch is rejected");
      inTurn(new Asked.Rejection());
      return;
    }
    watchBytes += watch.bytes();
    asked.add(new Asked.Creation(watch));
    progress.disturb();
    if (!pausing) {
      open(watch);
    }
  }

  private void inTurn(Asked request) {
    if (asked.isEmpty()) {
      serve(request);
    } else {
      asked.add(request);
    }
  }

  private void serve(Asked request) {
    switch (request) {
      case Asked.Cancellation(long id) -> cancel(id);
      case Asked.ProgressReport() -> progress.ask();
      case Asked.Rejection() -> reject(NO_MEMORY);
      case Asked.Creation _ -> {}
    }
  }

  private void reject(String reason) {
    sendControl(
        WatchResponse.newBuilder()
            .setHeader(newestHeader())
            .setWatchId(NO_WATCH)
            .setCreated(true)
            .setCanceled(true)
            .setCancelReason(reason));
  }

  /// Serves the requests that were queued behind a create request that is now answered.
  private void answeredCreation() {
    asked.poll();
    while (!ended && !asked.isEmpty() && !(asked.peek() instanceof Asked.Creation)) {
      serve(asked.remove());
    }
    progress.resume();
    maybeReadRequest();
  }

  private void cancel(long id) {
    ClientWatch watch = watches.remove(id);
    if (watch != null) {
      detach(watch);
      progress.disturb();
      send(
          watch,
          WatchReply.of(
              WatchResponse.newBuilder().setHeader(newestHeader()).setCanceled(true).build()));
      maybeCloseOwnStream();
    }
  }

  /// Called when the client has room again.
  void ready() {
    if (ended) {
      return;
    }
    if (pausingForClient && client.isReady()) {
      pausingForClient = false;
      resume();
    }
    while (!lagging.isEmpty()) {
      ClientWatch watch =
          fragmented != null && lagging.contains(fragmented) ? fragmented : lagging.getFirst();
      if (watch.place() instanceof Place.Shared(SharedWatch sharedWatch)
          && sharedWatch.catchUp(watch)) {
        break;
      }
      lagging.remove(watch);
    }
    while (!waiting.isEmpty() && client.isReady() && !memory.isWaiting()) {
      ClientWatch watch = waiting.removeFirst();
      watch.setPlace(new Place.Opening());
      if (!pausing) {
        open(watch);
      }
    }
    maybeReadOwnStream();
    maybeReadRequest();
    progress.resume();
  }

  /// Cleans up after the client disconnects or the call ends.
  void left() {
    if (!ended) {
      ended = true;
      memory.close();
      SharedWatchStream sharedStream = shared.findSharedStream(identity);
      if (sharedStream != null) {
        sharedStream.forget(this);
      }
      for (ClientWatch watch : all()) {
        detach(watch);
      }
      watches.clear();
      asked.clear();
      waiting.clear();
      if (ownStream != null) {
        ownStream.close();
        ownStream = null;
      }
    }
  }

  private List<ClientWatch> all() {
    var all = new ArrayList<>(watches.values());
    for (Asked request : asked) {
      if (request instanceof Asked.Creation(ClientWatch watch)) {
        all.add(watch);
      }
    }
    return all;
  }

  /// Ends the call.
  void end(Status status, Metadata trailers) {
    if (!ended) {
      left();
      client.close(status, trailers);
    }
  }

  /// Detaches a watch from its source of events.
  private void detach(ClientWatch watch) {
    Place place = watch.place();
    watch.setPlace(new Place.Ended());
    watchBytes -= watch.bytes();
    shared.release(watch);
    if (isHalfClosed) {
      shared.dependencies().hub().execute(this::halfClosed);
    }
    lagging.remove(watch);
    waiting.remove(watch);
    SharedWatch sharedWatch = shared.sharedWatchOf(watch);
    if (sharedWatch != null) {
      sharedWatch.leave(watch);
    }
    switch (place) {
      case Place.Own(MemberWatch own) -> {
        if (ownStream != null) {
          ownStream.cancel(own);
        }
      }
      case Place.Shared _ -> shared.dependencies().metrics().sharedWatchers.decrement();
      case Place.Opening(), Place.Waiting(), Place.Ended() -> {}
    }
    if (watch.isAnnounced()) {
      shared.dependencies().metrics().watchers.decrement();
    }
  }

  // ---- The own stream

  private void open(ClientWatch watch) {
    watch.setPlace(new Place.Own(openOwnStream().watch(watch.continued(), new OnOwnStream(watch))));
  }

  private MemberWatchStream openOwnStream() {
    MemberWatchStream open = ownStream;
    if (open == null) {
      open = new MemberWatchStream(shared.dependencies(), identity, this);
      ownStream = open;
      ownStreamIsRead = true;
    }
    return open;
  }

  private void maybeReadOwnStream() {
    boolean hasTurn = fragmented == null || fragmented.place() instanceof Place.Own;
    if (ownStream != null && !ownStreamIsRead && hasTurn && client.isReady()) {
      ownStreamIsRead = true;
      ownStream.readMore();
    }
  }

  private void maybeCloseOwnStream() {
    if (ownStream != null && ownStream.isIdle() && !progress.needsOwnStream()) {
      ownStream.close();
      ownStream = null;
    }
  }

  @Override
  public void answered() {
    losses.heard(System.nanoTime());
    ownStreamIsRead = false;
    progress.maybeResume();
    maybeCloseOwnStream();
    maybeReadOwnStream();
    unreadSinceNanos = shared.dependencies().nanoTime().getAsLong();
    maybePoll();
  }

  private void maybePoll() {
    if (!looking && ownStream != null && !ownStreamIsRead) {
      looking = true;
      shared.dependencies().later(this::poll, POLL_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private void poll() {
    looking = false;
    long unread = shared.dependencies().nanoTime().getAsLong() - unreadSinceNanos;
    if (ownStream != null && !ownStreamIsRead && !client.isReady() && unread >= MAX_UNREAD_NANOS) {
      if (fragmented == null) {
        ownStream.close();
        pause();
        pausingForClient = true;
      } else if (connection.hasStopped(TimeUnit.NANOSECONDS.toMillis(MAX_UNREAD_NANOS))) {
        end(TOO_SLOW, new Metadata());
      }
    }
    maybePoll();
  }

  private List<ClientWatch> onOwnStream() {
    return all().stream().filter(watch -> watch.place() instanceof Place.Own).toList();
  }

  private void pause() {
    ownStream = null;
    onOwnStream().forEach(watch -> watch.setPlace(new Place.Opening()));
    pausing = true;
    progress.disturb();
  }

  @Override
  public void progress(WatchResponse answer) {
    progress.ownReached(answer.getHeader());
  }

  @Override
  public void lost(Status status, Metadata trailers) {
    ownStream = null;
    long pause =
        onOwnStream().stream().anyMatch(ClientWatch::isBetweenFragments)
            ? ReconnectPolicy.GIVE_UP
            : losses.pauseMillis(status, System.nanoTime());
    if (pause == ReconnectPolicy.GIVE_UP) {
      end(ReconnectPolicy.statusForClient(status), trailers);
      return;
    }
    pause();
    shared.dependencies().later(this::resume, pause, TimeUnit.MILLISECONDS);
  }

  private void resume() {
    pausing = false;
    if (ended) {
      return;
    }
    for (ClientWatch watch : all()) {
      if (watch.place() instanceof Place.Opening) {
        open(watch);
      }
    }
    progress.resume();
  }

  /// Handles a member's responses for one watch on the own stream.
  private final class OnOwnStream implements ReplyListener {
    private final ClientWatch watch;

    OnOwnStream(ClientWatch watch) {
      this.watch = watch;
    }

    @Override
    public void created(WatchReply reply) {
      watch.opened(reply.message().getHeader().getRevision());
      updateHeader(reply.message().getHeader());
      if (!watch.isAnnounced()) {
        announce(reply);
      }
      if (!(watch.place() instanceof Place.Ended)) {
        shared.share(watch);
      }
    }

    private void announce(WatchReply reply) {
      long wanted = watch.request().getWatchId();
      if (wanted != 0 && watches.containsKey(wanted)) {
        detach(watch);
        reject(DUPLICATE);
      } else {
        long id = wanted != 0 ? wanted : newId();
        watch.announce(id);
        watches.put(id, watch);
        hadWatch = true;
        shared.dependencies().metrics().watchers.increment();
        send(watch, reply);
      }
      answeredCreation();
    }

    @Override
    public void rejected(WatchReply reply) {
      updateHeader(reply.message().getHeader());
      if (watch.isAnnounced()) {
        // The watch was accepted earlier. The client learns what changed when it reconnects.
        end(SharedWatches.LOST, new Metadata());
        return;
      }
      detach(watch);
      long id = reply.message().getWatchId();
      send(reply.to(WatchReply.id(id == 0 ? watch.request().getWatchId() : id)));
      answeredCreation();
    }

    @Override
    public void onReply(WatchReply reply) {
      WatchResponse message = reply.message();
      updateHeader(message.getHeader());
      send(watch, reply);
      watch.heard(message.getHeader().getRevision());
      int count = message.getEventsCount();
      if (count == 0 && watch.isBetweenFragments()) {
        watch.completed();
      } else if (count == 0) {
        watch.reached(message.getHeader().getRevision());
      } else {
        watch.sent(message.getEvents(count - 1).getKv().getModRevision(), message.getFragment());
      }
      SharedWatch sharedWatch = shared.sharedWatchOf(watch);
      if (sharedWatch != null) {
        sharedWatch.advanced(watch);
      } else if (!watch.isBetweenFragments()) {
        shared.share(watch);
      }
    }

    @Override
    public void ended(WatchReply reply) {
      ClientWatchStream.this.ended(watch, reply);
    }
  }

  private long newId() {
    while (watches.containsKey(nextId)) {
      nextId++;
    }
    return nextId++;
  }

  // ---- The shared watches

  /// Moves a watch to a shared watch.
  void shares(ClientWatch watch, SharedWatch sharedWatch) {
    if (watch.place() instanceof Place.Own(MemberWatch own) && ownStream != null) {
      ownStream.cancel(own);
    }
    watch.setPlace(new Place.Shared(sharedWatch));
    shared.dependencies().metrics().sharedWatchers.increment();
    progress.disturb();
    maybeCloseOwnStream();
  }

  /// Whether the client has room for events.
  private boolean takesEvents(ClientWatch watch) {
    return client.isReady() && (fragmented == null || fragmented == watch);
  }

  /// Sends events of a shared watch, unless the client has no room or memory is short. Each client
  /// needs a copy.
  boolean maybeSendEvents(ClientWatch watch, WatchReply reply, long newest) {
    if (!takesEvents(watch) || memory.isWaiting()) {
      return false;
    }
    int bytes = reply.bytes().length;
    if (memory.isUnused()) {
      memory.forceAcquire(bytes);
    } else if (!memory.acquireIfFree(bytes)) {
      memory.awaitWhole(bytes, () -> shared.dependencies().hub().execute(this::useMemory), null);
      return false;
    }
    send(watch, reply);
    watch.sent(newest, reply.message().getFragment());
    memory.closeAfterWrite();
    memory = connection.permit();
    return true;
  }

  private void useMemory() {
    Permit granted = memory;
    boolean isGranted = granted.isUnused();
    ready();
    if (isGranted && granted.isUnused()) {
      granted.release();
    }
  }

  /// Records that a watch lags. Its shared watch buffers the events until the client has room.
  void lags(ClientWatch watch) {
    lagging.add(watch);
    progress.disturb();
  }

  /// Pauses a watch that its shared watch has detached, until the client has room.
  void leaves(ClientWatch watch) {
    if (watch.isBetweenFragments()) {
      // A member may fragment the revision differently the next time.
      end(TOO_SLOW, new Metadata());
      return;
    }
    SharedWatch sharedWatch = shared.sharedWatchOf(watch);
    lagging.remove(watch);
    watch.setPlace(new Place.Waiting());
    shared.dependencies().metrics().sharedWatchers.decrement();
    waiting.add(watch);
    progress.disturb();
    if (sharedWatch != null) {
      sharedWatch.leave(watch);
    }
    if (client.isReady()) {
      shared.dependencies().hub().execute(this::ready);
    }
  }

  /// Handles a shared watch's progress notification.
  void progressed(ClientWatch watch, WatchReply reply, long revision) {
    if (revision >= watch.through()) {
      watch.reached(revision);
      if (watch.request().getProgressNotify() && takesEvents(watch)) {
        send(watch, reply);
      }
    }
  }

  /// Handles a member's cancellation of a watch.
  void ended(ClientWatch watch, WatchReply reply) {
    updateHeader(reply.message().getHeader());
    watches.remove(watch.id());
    detach(watch);
    progress.disturb();
    send(watch, reply);
    maybeCloseOwnStream();
  }

  /// Called when all shared watches of these credentials have reached a revision.
  void sharedReached(ResponseHeader reached) {
    progress.sharedReached(reached);
  }

  /// Repeats a progress request that the shared watches will not answer.
  void askAgain() {
    progress.disturb();
    progress.resume();
  }

  // ---- To the client

  private void updateHeader(ResponseHeader newer) {
    if (newer.getRevision() >= header.getRevision()) {
      header = newer;
    }
  }

  private ResponseHeader newestHeader() {
    SharedWatchStream sharedStream = shared.findSharedStream(identity);
    if (sharedStream != null) {
      updateHeader(sharedStream.header());
    }
    return header;
  }

  private void sendControl(WatchResponse.Builder answer) {
    send(RawMessage.of(answer.build().toByteArray()));
  }

  private void send(ClientWatch watch, WatchReply reply) {
    boolean continues = fragmented == watch;
    if (fragmented != null && !continues) {
      deferred.add(() -> send(watch, reply));
      return;
    }
    write(watch.addressed(reply));
    fragmented = reply.message().getFragment() ? watch : null;
    if (continues && fragmented == null) {
      List<Runnable> due = List.copyOf(deferred);
      deferred.clear();
      due.forEach(Runnable::run);
      shared.dependencies().hub().execute(this::ready);
    }
  }

  private void send(RawMessage raw) {
    if (fragmented == null) {
      write(raw);
    } else {
      deferred.add(() -> send(raw));
    }
  }

  private void write(RawMessage raw) {
    if (ended) {
      return;
    }
    if (!headersSent) {
      headersSent = true;
      client.sendHeaders(new Metadata());
    }
    client.sendMessage(raw);
  }

  // ---- For progress requests

  /// Whether no watch is opening, paused or lagging.
  boolean isSettled() {
    return !ended
        && !pausing
        && waiting.isEmpty()
        && asked.isEmpty()
        && (ownStream == null || !ownStream.isCreating())
        && !isLagging();
  }

  boolean isLagging() {
    return !lagging.isEmpty();
  }

  boolean usesShared() {
    return shared.findSharedStream(identity) != null
        && watches.values().stream().anyMatch(watch -> watch.place() instanceof Place.Shared);
  }

  boolean usesOwnStream() {
    return watches.values().stream().anyMatch(watch -> watch.place() instanceof Place.Own);
  }

  void askShared() {
    SharedWatchStream sharedStream = shared.findSharedStream(identity);
    if (sharedStream != null) {
      sharedStream.askProgress(this);
    }
  }

  void askOwnStream() {
    openOwnStream().askProgress();
  }

  void askOwnStreamAgain() {
    if (ownStream != null) {
      ownStream.askProgress();
    }
  }

  /// Answers progress requests. A watch that is past the revision must not hear of it, because its
  /// client would resume there and get events twice. The others are then told one by one.
  void sendProgress(ResponseHeader reached, int requests) {
    var progressed = WatchResponse.newBuilder().setHeader(reached).setWatchId(NO_WATCH);
    List<ClientWatch> due =
        watches.values().stream()
            .filter(
                watch -> watch.through() <= reached.getRevision() && !watch.isBetweenFragments())
            .toList();
    if (due.size() == watches.size()) {
      for (int i = 0; i < requests; i++) {
        sendControl(progressed);
      }
    } else {
      var reply = WatchReply.of(progressed.build());
      due.stream().takeWhile(_ -> client.isReady()).forEach(watch -> send(watch, reply));
    }
  }
}
