package io.kvorum.node.server.api;

import io.grpc.Context;
import io.grpc.Status;
import io.kvorum.node.transport.internals.CurrentExecutor;
import io.kvorum.node.transport.rpc.ApiError;
import io.netty.util.concurrent.EventExecutor;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The open long-lived client calls. The member ends all of them when it stops. It ends those that
/// require a leader when it has had none for a while, so that their clients move to another member.
public final class OpenStreams {
  private final Set<Stream> streams = ConcurrentHashMap.newKeySet();
  private volatile boolean stopped;

  /// The hosts with waiting calls, and in how many rounds of sending away they have not come back.
  private final Map<Object, Integer> absences = new ConcurrentHashMap<>();

  /// @param host null if the client opens the stream again by itself
  private record Stream(
      EventExecutor eventLoop,
      Consumer<Status> end,
      boolean leaderRequired,
      @Nullable Object host) {
    void end(ApiError reason) {
      eventLoop.execute(() -> end.accept(reason.status()));
    }
  }

  /// Registers a new call. Must run on the call's event loop.
  ///
  /// @param end ends the call, on its event loop
  /// @return a callback to run when the call ends
  public Runnable register(Object host, Consumer<Status> end) {
    return add(end, host);
  }

  /// The same for a stream that clients open again by themselves.
  public Runnable registerResumable(Consumer<Status> end) {
    return add(end, null);
  }

  private Runnable add(Consumer<Status> end, @Nullable Object host) {
    var stream =
        new Stream(
            CurrentExecutor.orImmediate(),
            end,
            PreconditionInterceptor.LEADER_REQUIRED.get(Context.current()),
            host);
    streams.add(stream);
    // Read after the add: either stop() sees this call, or this call sees the flag.
    if (stopped) {
      stream.end(ApiError.STOPPED);
    }
    return () -> streams.remove(stream);
  }

  /// Ends the calls that require a leader, because there has been none for too long.
  public void endLeaderless() {
    for (Stream stream : List.copyOf(streams)) {
      if (stream.leaderRequired()) {
        stream.end(ApiError.NO_LEADER);
      }
    }
  }

  /// Ends all calls, so that their clients move to another member.
  public void endAll() {
    end(_ -> true);
  }

  /// Begins a round of sending away: ends the calls that clients open again by themselves.
  public void endResumable(boolean isFirstRound) {
    Set<Object> hosts =
        streams.stream().map(Stream::host).filter(Objects::nonNull).collect(Collectors.toSet());
    absences.keySet().retainAll(isFirstRound ? Set.of() : hosts);
    hosts.forEach(host -> absences.merge(host, 1, Integer::sum));
    end(stream -> stream.host() == null);
  }

  /// A host tries to renew its leases here, so it has found no other member.
  void cameBack(Object host) {
    absences.remove(host);
  }

  /// Ends the calls of the hosts that have stayed away for a whole round. They renew their leases
  /// elsewhere, so they could get a lock and never learn of it.
  public void endLeftBehind() {
    end(stream -> stream.host() != null && absences.getOrDefault(stream.host(), 0) > 1);
  }

  private void end(Predicate<Stream> which) {
    for (Stream stream : List.copyOf(streams)) {
      if (which.test(stream) && streams.remove(stream)) {
        stream.end(ApiError.STOPPED);
      }
    }
  }

  /// Ends all calls, including any that are opened later.
  public void stop() {
    stopped = true;
    endAll();
  }
}
