package io.kvorum.node.server.api.kv;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Operation;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.RangeQuery;
import io.kvorum.node.core.kv.model.ResponseBudget;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.server.api.Backend;
import io.kvorum.node.server.api.UnaryCall;
import io.kvorum.node.transport.limits.Permit;
import io.kvorum.node.transport.limits.Upload;
import io.kvorum.node.transport.rpc.CallScope;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A put, a delete or a transaction. It responds once its command is applied.
///
/// Its response has one rule. The applier builds it in the call's memory, which stays reserved
/// until the connection counts the response. The applier cannot wait, so it omits a response that
/// does not fit, and a [LateResponse] reads that from the history. A response that was built is
/// always sent.
abstract class WriteCall<T> extends UnaryCall<T> {
  private final long beganNanos = System.nanoTime();

  /// False if the response has no keys. Also false for a lock in this process: it reads no values,
  /// and must get its response even after its client has left.
  private final boolean hasBudget;

  /// What the response may still take of the request's memory. Confined to the apply stage.
  private long spareRequestBytes;

  /// Confined to the event loop.
  private @Nullable LateResponse<T> late;

  WriteCall(Backend backend, CallScope scope, Operation write, StreamObserver<T> client) {
    super(backend, scope, client);
    hasBudget = client instanceof ServerCallStreamObserver && returnsKeys(write);
    if (hasBudget) {
      ((ServerCallStreamObserver<T>) client).setOnCancelHandler(this::cancelled);
    }
  }

  private static boolean returnsKeys(Operation operation) {
    return switch (operation) {
      case RangeQuery _ -> true;
      case Command.Put put -> put.previousWanted();
      case Command.DeleteRange delete -> delete.previousWanted();
      case Command.Txn txn -> returnsKeys(txn.failure()) || returnsKeys(txn.success());
    };
  }

  private static boolean returnsKeys(List<Operation> branch) {
    for (Operation operation : branch) {
      if (returnsKeys(operation)) {
        return true;
      }
    }
    return false;
  }

  abstract T response(Outcome.Success success);

  /// A larger response is better read in chunks, and would delay the entries behind it.
  private long maxResponseBytes() {
    return backend.memory().machine().heap().applyBytes();
  }

  /// Gives back what an earlier attempt at the write has reserved.
  ///
  /// A large request still holds memory for all its copies (see [Upload]), and half of them are
  /// gone by now. The response takes that half first. Otherwise a client that replaces many large
  /// values would fill the pool with requests, and their responses would wait for them to end.
  @Override
  public @Nullable ResponseBudget beginResponse(byte[] entry) {
    if (!hasBudget) {
      return null;
    }
    memory.release();
    spareRequestBytes = entry.length > Permit.SMALL_BYTES ? Upload.COPIES / 2L * entry.length : 0;
    return this::maybeReserve;
  }

  private boolean maybeReserve(long bytes) {
    spareRequestBytes -= bytes;
    return spareRequestBytes >= 0
        || (memory.needed() + bytes <= (isOpen() ? maxResponseBytes() : Permit.SMALL_BYTES)
            && memory.tryAcquire(bytes));
  }

  @Override
  protected void succeeded(Answer answer) {
    if (answer instanceof Answer.Applied(Outcome.Success success)) {
      respond(response(success));
      backend.counters().writesAnswered.took(System.nanoTime() - beganNanos);
    } else {
      throw Invariant.unreachable("a command is answered by its outcome");
    }
  }

  @Override
  public void respondLate(byte[] entry, Outcome.ResponseOmitted applied, ReadView view) {
    if (hasBudget && isOpen()) {
      memory.release();
      late = new LateResponse<>(this, entry, applied, view);
      late.start(/* serializable= */ true);
    } else {
      super.respondLate(entry, applied, view);
    }
  }

  /// A response that was built keeps its memory until the write is answered. Its batch still holds
  /// it, and the next entries would otherwise take the same memory again.
  private void cancelled() {
    if (late != null) {
      late.abandon();
    }
  }
}
