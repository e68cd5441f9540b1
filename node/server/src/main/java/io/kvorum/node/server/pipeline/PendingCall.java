package io.kvorum.node.server.pipeline;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.model.ResponseBudget;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.core.replica.Caller;
import io.kvorum.node.transport.internals.CurrentExecutor;
import io.kvorum.node.transport.limits.QueuedWork;
import io.kvorum.node.transport.rpc.CallScope;
import io.netty.util.concurrent.EventExecutor;
import org.jspecify.annotations.Nullable;

/// A caller that is answered on its own event loop, together with that loop's other answers from
/// the same batch.
public abstract class PendingCall implements Caller {
  private final EventExecutor eventLoop;
  private @Nullable Answer answer;
  private @Nullable QueuedWork queued;

  /// Binds the call to the current event loop. Without one, the answer arrives on a stage's thread,
  /// so [#answered] must be short.
  protected PendingCall() {
    this.eventLoop = CurrentExecutor.orImmediate();
  }

  protected PendingCall(EventExecutor eventLoop) {
    this.eventLoop = eventLoop;
  }

  /// Receives what its command has added to the store, before the answer and on a stage's thread.
  protected void stored(long bytes, long copied) {}

  /// The memory for its command's response; null if it has none of its own. The apply stage asks
  /// before each attempt at the command, perhaps after the call has timed out.
  protected @Nullable ResponseBudget beginResponse() {
    return null;
  }

  /// Learns that the response did not fit, before the answer and on the apply stage. The newest
  /// view is still that of its batch.
  protected void responseOmitted() {}

  /// Receives the answer to a request. From then on the call may make another request.
  protected abstract void answered(Answer answer);

  /// The memory of the request, if it can be large.
  protected int requestBytes() {
    return 0;
  }

  /// The client's call for which the request is counted until it is answered; null if it need not
  /// be.
  protected @Nullable CallScope countedFor() {
    return null;
  }

  /// Returns false if its call is not admitted.
  boolean maybeQueue() {
    CallScope call = countedFor();
    queued = call == null ? null : call.maybeQueue(requestBytes());
    return call == null || queued != null;
  }

  /// The [io.kvorum.node.transport.limits.Flow#group] in whose turn it is answered.
  protected Object group() {
    return "";
  }

  public EventExecutor eventLoop() {
    return eventLoop;
  }

  void settle(Answer settled) {
    Invariant.check(answer == null, "a request is answered once");
    answer = settled;
  }

  void complete() {
    if (answer == null) {
      throw Invariant.unreachable("a call completes after it is settled");
    }
    Answer settled = answer;
    answer = null;
    if (queued != null) {
      queued.close();
      queued = null;
    }
    answered(settled);
  }
}
