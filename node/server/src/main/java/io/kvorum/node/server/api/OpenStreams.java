package io.kvorum.node.server.api;

import io.grpc.Context;
import io.grpc.Status;
import io.kvorum.node.runtime.rpc.ApiError;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.ImmediateEventExecutor;
import io.netty.util.internal.ThreadExecutorMap;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;

/// The open long-lived client calls. The member ends all of them when it stops. It ends those that
/// require a leader when it has had none for a while, so that their clients move to another member.
public final class OpenStreams {
  private final Set<Stream> streams = ConcurrentHashMap.newKeySet();
  private volatile boolean stopped;

  private record Stream(
      EventExecutor home, Consumer<Status> end, boolean leaderRequired, boolean resumable) {
    void end(ApiError reason) {
      home.execute(() -> end.accept(reason.status()));
    }
  }

  /// Registers a new call. Must run on the call's event loop.
  ///
  /// @param end ends the call, on its event loop
  /// @return a callback to run when the call ends
  public Runnable register(Consumer<Status> end) {
    return add(end, false);
  }

  /// The same for a stream that clients open again by themselves.
  public Runnable registerResumable(Consumer<Status> end) {
    return add(end, true);
  }

  private Runnable add(Consumer<Status> end, boolean resumable) {
    EventExecutor current = ThreadExecutorMap.currentExecutor();
    var stream =
        new Stream(
            current == null ? ImmediateEventExecutor.INSTANCE : current,
            end,
            PreconditionInterceptor.LEADER_REQUIRED.get(Context.current()),
            resumable);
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

  /// Ends the calls that clients open again by themselves.
  public void endResumable() {
    end(Stream::resumable);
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
