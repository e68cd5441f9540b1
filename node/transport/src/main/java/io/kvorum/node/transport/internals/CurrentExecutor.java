package io.kvorum.node.transport.internals;

import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.ImmediateEventExecutor;
import io.netty.util.internal.ThreadExecutorMap;

/// Finds the event loop that runs a call. gRPC does not tell its services.
public final class CurrentExecutor {

  private CurrentExecutor() {}

  /// The calling thread's event loop. On any other thread, an executor that runs tasks at once.
  public static EventExecutor orImmediate() {
    EventExecutor current = ThreadExecutorMap.currentExecutor();
    return current == null ? ImmediateEventExecutor.INSTANCE : current;
  }
}
