package io.kvorum.node.server.api.kv;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.auth.Access;
import io.kvorum.node.core.kv.model.AuthRejection;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.ResponseBudget;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.kv.store.WouldWaitException;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.server.api.Backend;
import io.kvorum.node.server.api.ReadFailures;
import io.kvorum.node.server.api.Readers;
import io.kvorum.node.server.api.UnaryCall;
import io.kvorum.node.transport.internals.CurrentExecutor;
import io.kvorum.node.transport.limits.ReadBudget;
import io.kvorum.node.transport.port.LoopRounds;
import io.kvorum.node.transport.rpc.ApiError;
import io.kvorum.node.transport.rpc.ApiErrors;
import io.kvorum.node.transport.rpc.CallScope;
import io.kvorum.node.transport.rpc.ClientIdentity;
import io.kvorum.node.transport.rpc.ResponseChunks;
import io.netty.channel.EventLoop;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/// A read that runs once the view is fresh enough. Its response has a [ReadBudget]. If that cannot
/// grow, the read waits for its turn and starts again.
///
/// This class alone chooses how the response is read and sent. A read begins at the top, and moves
/// down when it meets the limit of its way:
///
/// | way | for a response that |
/// |---|---|
/// | on the event loop | is small, and whose rows are in memory |
/// | by a disk reader | is small |
/// | whole, by a slow reader | the pool can afford, or that cannot be sent in chunks |
/// | in chunks, by the slow readers | is larger; see [PacedResponse] |
///
/// An attempt that runs out of its budget gives `ResponseTooLarge`. If the budget was the limit of
/// its way, the read moves down. In its last way it was the pool, and the read waits for memory.
///
/// [Listings] is a cache behind the third way. [RangeStream] is a method that the client chooses.
public abstract class ViewRead<T> extends UnaryCall<T> {
  /// A read that waits longer than this counts as slow, as in etcd.
  private static final long SLOW_READ_NANOS = 500_000_000;

  /// A read of more rows than this leaves the event loop: about 100 µs of scanning and writing.
  protected static final int MAX_ROWS_ON_EVENT_LOOP = 64;

  /// A read that reaches this size starts again on the slow readers.
  private static final long MAX_BYTES_ON_EVENT_LOOP = 512 << 10;

  /// A response up to this size is built whole while memory is ample, which takes one pass less.
  private static final long MAX_WHOLE_BYTES = 8 << 20;

  private final ReadBudget budget = new ReadBudget(memory);

  /// Confined to the event loop.
  private @Nullable PacedResponse paced;

  /// A caller in this process cancels a read through its context.
  private volatile boolean isCancelled;

  /// Null if auth was disabled when the request arrived.
  private final @Nullable ClientIdentity caller;

  /// When the request arrived.
  final long beganNanos = System.nanoTime();

  protected ViewRead(Backend backend, CallScope scope, StreamObserver<T> client) {
    super(backend, scope, client);

    if (client instanceof ServerCallStreamObserver<T> call) {
      call.setOnCancelHandler(this::cancelled);
    } else {
      scope.context().addListener(_ -> cancelled(), Runnable::run);
    }
    caller = backend.accounts().enabled() ? scope.credentials().caller() : null;
  }

  /// Takes over an applied write, which passes on its cancellation. The write's caller is not
  /// checked again, because its token may have expired since.
  ViewRead(WriteCall<T> write) {
    super(write);
    caller = ClientIdentity.Known.NOBODY;
  }

  @Override
  public boolean isOpen() {
    return !isCancelled && super.isOpen();
  }

  final void cancelled() {
    isCancelled = true;
    memory.close();
    if (paced != null) {
      paced.end();
    }
  }

  /// An estimate of the number of rows scanned.
  protected abstract long maxRows(ReadView view);

  /// Checks permissions against the same view that is read. Returns null if the read is allowed.
  protected abstract @Nullable AuthRejection rejection(Access access, ReadView view);

  protected abstract Outcome read(ReadView view, ResponseBudget room);

  /// Reads on a slow reader, which may wait.
  Outcome readSlowly(ReadView view, ReadBudget room) {
    return read(view, room);
  }

  /// An estimate of the response's size that needs no scan; 0 if there is none.
  long estimateBytes(ReadView view) {
    return 0;
  }

  /// Like [#read], for a method that has [ResponseChunks].
  Outcome measure(ReadView view, ResponseScan scan) {
    throw Invariant.unreachable("only ranges are sent in chunks");
  }

  /// Called when the response is ready to be sent.
  void served() {}

  protected abstract T response(Outcome.Success success);

  /// Reads as soon as the state is fresh enough.
  ///
  /// @param serializable whether the current local state is sufficient
  public void start(boolean serializable) {
    if (serializable || backend.readsAlone()) {
      serveInTurn();
    } else {
      awaitFreshState();
    }
  }

  /// One chunk of a connection's input can hold a thousand requests for a large value.
  private void serveInTurn() {
    if (CurrentExecutor.orImmediate() instanceof EventLoop loop) {
      LoopRounds.ofClients(loop).take(flow(), this::serve);
    } else {
      serve();
    }
  }

  @Override
  protected LongAdder rejections() {
    return backend.counters().readsFailed;
  }

  @Override
  protected void answered(Answer answer) {
    if (!(answer instanceof Answer.TooManyRequests)
        && System.nanoTime() - beganNanos > SLOW_READ_NANOS) {
      backend.counters().readsSlow.increment();
    }
    super.answered(answer);
  }

  @Override
  protected void succeeded(Answer answer) {
    serve();
  }

  ReadView retainView() {
    return backend.retainView();
  }

  /// Where a read runs.
  private enum Place {
    EVENT_LOOP,
    DISK_READER,
    SLOW_READER
  }

  private void serve() {
    serve(Place.EVENT_LOOP, retainView());
  }

  /// Takes ownership of the view.
  private void serve(Place place, ReadView view) {
    boolean moved = false;
    try {
      Place next =
          switch (place) {
            case EVENT_LOOP -> serveIfSmall(view.cached());
            case DISK_READER -> serveIfSmall(view);
            case SLOW_READER -> {
              serveSlowly(view);
              yield null;
            }
          };
      if (next != null) {
        Readers readers = next == Place.DISK_READER ? backend.diskReaders() : backend.slowReaders();
        moved = maybeQueue(readers, requestBytes(), () -> serve(next, view));
      }
    } catch (Throwable failure) {
      fail(ReadFailures.errorOf(failure));
    } finally {
      if (!moved) {
        view.close();
      }
    }
  }

  /// Returns where the read must start again; null if it need not.
  private @Nullable Place serveIfSmall(ReadView view) {
    try {
      long rows = maxRows(view);
      if (rows > MAX_ROWS_ON_EVENT_LOOP) {
        return Place.SLOW_READER;
      }
      if (maybeEnd(view)) {
        return null;
      }
      // A single value is no larger than a request.
      Outcome outcome =
          read(view, budget.upTo(rows <= 1 ? Long.MAX_VALUE : MAX_BYTES_ON_EVENT_LOOP));
      if (budget.exceededLimit()) {
        budget.restart();
        return Place.SLOW_READER;
      }
      answer(outcome);
      return null;
    } catch (WouldWaitException _) {
      budget.restart();
      return Place.DISK_READER;
    }
  }

  private void serveSlowly(ReadView view) {
    if (maybeEnd(view)) {
      return;
    }
    ResponseChunks chunks = scope.chunks();
    if (chunks == null) {
      answer(readSlowly(view, budget.upTo(Long.MAX_VALUE)));
      return;
    }
    // The estimate saves building the start of a response that is then sent in chunks.
    Outcome whole =
        estimateBytes(view) > MAX_WHOLE_BYTES
            ? new Outcome.ResponseTooLarge()
            : readSlowly(view, budget.upTo(scope.connection().affordable(MAX_WHOLE_BYTES)));
    if (whole instanceof Outcome.ResponseTooLarge) {
      serveInChunks(view, chunks);
    } else {
      answer(whole);
    }
  }

  /// Returns true if the client has left, or has been told that it may not read this.
  private boolean maybeEnd(ReadView view) {
    if (!isOpen()) {
      return true;
    }
    ApiError rejection =
        view.accounts().enabled()
            ? (caller == null ? scope.credentials().caller() : caller)
                .rejection(view.accounts(), access -> rejection(access, view))
            : null;
    if (rejection != null) {
      fail(rejection);
    }
    return rejection != null;
  }

  private void serveInChunks(ReadView view, ResponseChunks out) {
    budget.upTo(Long.MAX_VALUE).restart();
    var scan = new ResponseScan(budget);
    Outcome outcome = measure(view, scan);
    if (!(outcome instanceof Outcome.OperationSuccess success)) {
      answer(outcome);
      return;
    }
    scan.arrange(header(success.revision()), success);
    var response = new PacedResponse(this, scan, out);
    if (scan.remainingBytes() > Integer.MAX_VALUE) {
      fail(ApiError.ANSWER_TOO_LARGE);
    } else if (response.maybeReserve()) {
      Invariant.check(view.maybeRetain(), "a view is retained while it is read");
      scope
          .connection()
          .execute(() -> {
            paced = response;
            response.start(view);
          });
      served();
    } else {
      answer(new Outcome.ResponseTooLarge());
    }
  }

  private void answer(Outcome outcome) {
    switch (outcome) {
      case Outcome.ResponseTooLarge _ -> {
        // A later view is as linearizable as this one.
        if (!budget.maybeRetry(this::serveInTurn, () -> fail(ApiError.TOO_MANY_REQUESTS))) {
          fail(ApiError.ANSWER_TOO_LARGE);
        }
      }
      case Outcome.Failure failure -> fail(ApiErrors.of(failure));
      case Outcome.Success success -> {
        respond(response(success));
        served();
      }
    }
  }
}
