package io.kvorum.node.proxy.grpc;

import io.grpc.Metadata;
import io.grpc.Status;
import io.kvorum.node.proxy.grpc.KeepAliveProxy.Client;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The lease renewals of all clients with the same credentials.
///
/// A renewal is sent at once, unless the same lease was renewed a moment ago. Then it waits for
/// that interval to end, together with any others that arrive. A response therefore always reports
/// a renewal that happened after the request.
///
/// Each renewal gets an idle stream, up to a limit. A slow renewal (through a follower, or of a
/// lease that is just expiring) then does not delay other leases. Beyond that limit, the queued
/// renewals share the next stream that is free. A busy client's renewals follow each other on one
/// stream, without the interval, as they would without the proxy.
///
/// If a member is lost, another one is asked and the clients' streams stay open. If no response
/// comes in time, the waiting clients' streams fail, so that they retry.
final class KeepAliveQueue implements KeepAliveStream.Owner {

  /// The minimum interval between renewals of a lease: a fraction of the shortest TTL.
  private static final long MOMENT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /// The limit of streams with renewals in flight.
  private static final int MAX_STREAMS = 128;

  /// The limit of renewals in flight on one stream.
  private static final int MAX_PER_STREAM = 64;

  /// The limit of idle streams. A burst opens more as needed.
  private static final int MAX_IDLE = 32;

  /// The timeout of a renewal. It exceeds the five seconds that a member waits for its leader, so
  /// that the member's more specific error arrives first. Clients that renew only once treat ours
  /// as final.
  private static final long MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(7);

  /// How often renewals are checked for timeouts.
  private static final long POLL_MILLIS = 250;

  /// The pause before a new stream is opened after a loss. There may be no member at all.
  private static final long RETRY_MILLIS = 100;

  private final MemberWatchStream.Dependencies dependencies;
  private final CallerCredentials identity;
  private final Consumer<KeepAliveQueue> closed;
  private final Map<Long, Lease> leases = new HashMap<>();

  /// The unanswered renewals, oldest first.
  private final Set<Renewal> open = new LinkedHashSet<>();

  /// The unanswered renewals that have no stream yet.
  private final ArrayDeque<Renewal> queue = new ArrayDeque<>();

  /// Each stream's unanswered renewals, oldest first; never none.
  private final Map<KeepAliveStream, ArrayDeque<Renewal>> busy = new LinkedHashMap<>();

  /// The idle streams, most recently used first, so that surplus ones get closed.
  private final ArrayDeque<KeepAliveStream> idle = new ArrayDeque<>();

  private boolean looking;
  private boolean pausing;

  /// A lease that is being renewed, or was renewed within the interval.
  ///
  /// Invariant: it has an open renewal, or waits for the interval to end.
  private static final class Lease {
    private final long id;

    /// The clients that wait for the next renewal, once per request.
    private List<Client> next = new ArrayList<>();

    private long sentNanos;

    Lease(long id) {
      this.id = id;
    }
  }

  /// One renewal, shared by all requests that arrived before it was sent.
  private static final class Renewal {
    private final Lease lease;
    private final List<Client> asked;

    /// The stream that carries it; null while it is queued.
    private @Nullable KeepAliveStream stream;

    /// Why the previous attempt failed, if there was one.
    private @Nullable Status loss;

    Renewal(Lease lease, List<Client> asked) {
      this.lease = lease;
      this.asked = asked;
    }

    boolean isWanted() {
      return asked.stream().anyMatch(client -> !client.isEnded());
    }
  }

  /// @param closed called when no leases are left
  KeepAliveQueue(
      MemberWatchStream.Dependencies dependencies,
      CallerCredentials identity,
      Consumer<KeepAliveQueue> closed) {
    this.dependencies = dependencies;
    this.identity = identity;
    this.closed = closed;
  }

  void renew(long id, Client client) {
    KeepAliveStream last = client.stream;
    if (client.isBusy() && last != null && busy.containsKey(last)) {
      send(last, begin(new Lease(id), List.of(client)));
      return;
    }
    Lease lease = leases.get(id);
    if (lease != null) {
      lease.next.add(client);
      return;
    }
    lease = new Lease(id);
    leases.put(id, lease);
    lease.next.add(client);
    open(lease);
  }

  private void open(Lease lease) {
    queue.add(begin(lease, lease.next));
    lease.next = new ArrayList<>();
    sendQueued();
  }

  private Renewal begin(Lease lease, List<Client> asked) {
    var renewal = new Renewal(lease, asked);
    lease.sentNanos = dependencies.nanoTime().getAsLong();
    open.add(renewal);
    maybePoll();
    return renewal;
  }

  private void sendQueued() {
    while (!queue.isEmpty() && hasStream()) {
      int limit = busy.size() + 1 < MAX_STREAMS ? 1 : MAX_PER_STREAM;
      var renewals = new ArrayDeque<Renewal>();
      while (renewals.size() < limit && !queue.isEmpty()) {
        Renewal renewal = queue.remove();
        if (renewal.isWanted()) {
          renewals.add(renewal);
        } else {
          close(renewal);
        }
      }
      if (!renewals.isEmpty()) {
        KeepAliveStream stream =
            idle.isEmpty() ? new KeepAliveStream(dependencies, identity, this) : idle.removeFirst();
        renewals.forEach(renewal -> send(stream, renewal));
      }
    }
  }

  private boolean hasStream() {
    return !idle.isEmpty() || (!pausing && busy.size() < MAX_STREAMS);
  }

  private void send(KeepAliveStream stream, Renewal renewal) {
    busy.computeIfAbsent(stream, _ -> new ArrayDeque<>()).add(renewal);
    renewal.stream = stream;
    renewal.asked.getFirst().stream = stream;
    dependencies.metrics().renewalsSent.increment();
    stream.renew(renewal.lease.id);
  }

  @Override
  public void answered(KeepAliveStream stream, long lease, byte[] bytes) {
    ArrayDeque<Renewal> renewals = busy.get(stream);
    // A member answers the oldest. Another proxy may answer any.
    Renewal renewal =
        renewals == null
            ? null
            : renewals.stream().filter(each -> each.lease.id == lease).findFirst().orElse(null);
    if (renewals == null || renewal == null) {
      // An unexpected response. The expected one may still come.
      return;
    }
    renewals.remove(renewal);
    renewal.asked.forEach(client -> client.answer(bytes));
    close(renewal);
    if (renewals.isEmpty()) {
      busy.remove(stream);
      idle.addFirst(stream);
      sendQueued();
      maybeClose();
    }
  }

  /// Finishes a renewal, successful or not. The lease stays until the interval ends.
  private void close(Renewal renewal) {
    open.remove(renewal);
    if (!renewal.lease.equals(leases.get(renewal.lease.id))) {
      maybeClose();
      return;
    }
    long pause = renewal.lease.sentNanos + MOMENT_NANOS - dependencies.nanoTime().getAsLong();
    dependencies.later(() -> momentIsOver(renewal.lease), Math.max(0, pause), TimeUnit.NANOSECONDS);
  }

  private void momentIsOver(Lease lease) {
    lease.next.removeIf(Client::isEnded);
    if (lease.next.isEmpty()) {
      leases.remove(lease.id);
      maybeClose();
    } else {
      open(lease);
    }
  }

  /// Retries on another member if this one was lost. If it rejected the call, the clients that wait
  /// for its oldest renewal get its status.
  @Override
  public void lost(KeepAliveStream stream, Status status, Metadata trailers) {
    idle.remove(stream);
    if (busy.containsKey(stream)) {
      requeue(stream);
      if (ReconnectPolicy.isOfTheMember(status)) {
        queue.element().loss = status;
        pause();
      } else {
        fail(queue.remove(), status, trailers);
      }
    }
    sendQueued();
  }

  /// Puts the renewals of a busy stream at the head of the queue, in their order.
  private void requeue(KeepAliveStream stream) {
    for (Renewal renewal : Objects.requireNonNull(busy.remove(stream)).reversed()) {
      renewal.stream = null;
      queue.addFirst(renewal);
    }
  }

  private void pause() {
    if (!pausing) {
      pausing = true;
      dependencies.later(this::resume, RETRY_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private void resume() {
    pausing = false;
    sendQueued();
  }

  private void fail(Renewal renewal, Status status, Metadata trailers) {
    close(renewal);
    for (Client client : new LinkedHashSet<>(renewal.asked)) {
      // Copy the trailers, because gRPC modifies them.
      var own = new Metadata();
      own.merge(trailers);
      client.end(status, own);
    }
  }

  // ---- Timeouts

  private void maybePoll() {
    if (!looking && !open.isEmpty()) {
      looking = true;
      dependencies.later(this::poll, POLL_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private void poll() {
    looking = false;
    long now = dependencies.nanoTime().getAsLong();
    for (Renewal renewal : List.copyOf(open)) {
      if (now - renewal.lease.sentNanos < MAX_AGE_NANOS) {
        break;
      }
      giveUp(renewal);
    }
    sendQueued();
    maybePoll();
  }

  /// Fails a renewal that timed out. Its stream is closed too, because the member answers in order.
  private void giveUp(Renewal renewal) {
    KeepAliveStream stream = renewal.stream;
    if (stream != null) {
      requeue(stream);
      stream.close("it takes too long");
    }
    queue.remove(renewal);
    String why = "no member answered the lease renewal in time";
    Status loss = renewal.loss;
    fail(
        renewal,
        Status.UNAVAILABLE.withDescription(loss == null ? why : why + ": " + loss.getDescription()),
        new Metadata());
  }

  // ---- Closing

  private void maybeClose() {
    // During a burst, a closed stream would be opened again at once.
    if (!open.isEmpty()) {
      return;
    }
    int staying = leases.isEmpty() ? 0 : MAX_IDLE;
    while (idle.size() > staying) {
      idle.removeLast().close("no renewals are left");
    }
    if (leases.isEmpty()) {
      closed.accept(this);
    }
  }
}
