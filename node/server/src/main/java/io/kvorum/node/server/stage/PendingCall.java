package io.kvorum.node.server.stage;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.core.replica.Caller;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.ImmediateEventExecutor;
import io.netty.util.internal.ThreadExecutorMap;
import org.jspecify.annotations.Nullable;

/// A caller that is answered on its own event loop, together with that loop's other answers from
/// the same batch.
public abstract class PendingCall implements Caller {
  private final EventExecutor home;
  private @Nullable Answer answer;
  private @Nullable WaitingRequests waitsIn;
  private int waitingBytes;

  /// Binds the call to the current event loop. Without one, the answer arrives on a stage's thread,
  /// so [#answered] must be short.
  protected PendingCall() {
    EventExecutor current = ThreadExecutorMap.currentExecutor();
    this.home = current == null ? ImmediateEventExecutor.INSTANCE : current;
  }

  /// Receives the answer to a request. From then on the call may make another request.
  protected abstract void answered(Answer answer);

  /// The memory of the request, if it can be large.
  protected int requestBytes() {
    return 0;
  }

  /// Counts its request until it is answered; false if there is no room.
  public boolean maybeWaitIn(WaitingRequests waiting) {
    int bytes = requestBytes();
    if (!waiting.maybeAdd(bytes)) {
      return false;
    }
    waitsIn = waiting;
    waitingBytes = bytes;
    return true;
  }

  public EventExecutor home() {
    return home;
  }

  void settle(Answer settled) {
    Invariant.check(answer == null, "a request is answered once");
    answer = settled;
    if (waitsIn != null) {
      waitsIn.remove(waitingBytes);
      waitsIn = null;
    }
  }

  void complete() {
    if (answer == null) {
      throw Invariant.unreachable("a call completes after it is settled");
    }
    Answer settled = answer;
    answer = null;
    answered(settled);
  }
}
