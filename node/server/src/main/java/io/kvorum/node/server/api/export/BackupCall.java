package io.kvorum.node.server.api.export;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.transport.limits.ClientMemory;
import io.kvorum.node.transport.limits.ConnectionMemory;
import io.kvorum.node.transport.logging.Protection;
import io.kvorum.node.transport.rpc.CallScope;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A response stream that is written from one view by a thread of its own, at the client's pace.
final class BackupCall<T> {
  private static final Logger LOG = LoggerFactory.getLogger(BackupCall.class);

  /// Each stream occupies a core and keeps the store from dropping overwritten data.
  static final int MAX_STREAMS = 4;

  /// A message is sent once it reaches this size. On a cold JVM, thousands of small messages take a
  /// second; hundreds of large ones do not.
  static final int MESSAGE_BYTES = 256 << 10;

  /// Bytes that may queue for the connection, so that the backup thread and the event loop do not
  /// wake each other for every message.
  private static final int QUEUED_BYTES = 256 << 10;

  /// A client that reads nothing for this long is considered gone.
  private static final long STALL_SECONDS = 300;

  /// The same while others wait for its place. Pings or other calls may keep its connection moving.
  private static final long BUSY_STALL_SECONDS = 30;

  /// Buffers take this much even if nobody reads. A client that has taken more may pause longer.
  private static final int BUFFER_BYTES = 8 << 20;

  private final ServerCallStreamObserver<T> call;
  private final ConnectionMemory connection = CallScope.current().connection();
  private final Semaphore wakeUp = new Semaphore(0);

  /// The thread that waits for a place.
  private volatile @Nullable Thread waiter;

  private BooleanSupplier othersWait = () -> false;
  private long sentBytes;

  /// Takes over a call. gRPC allows that only before the call's handler returns.
  BackupCall(ServerCallStreamObserver<T> call) {
    this.call = call;
    call.setOnReadyThreshold(QUEUED_BYTES);
    call.setOnReadyHandler(wakeUp::release);
    call.setOnCancelHandler(() -> {
      wakeUp.release();
      Optional.ofNullable(waiter).ifPresent(Thread::interrupt);
    });
  }

  /// Waits for a place, runs the writer on a new thread, then ends the call. The view is always
  /// closed.
  ///
  /// @param free has a permit for each stream that may still start, and is fair
  void start(Semaphore free, ReadView view, Runnable writer) {
    othersWait = free::hasQueuedThreads;
    Thread.ofVirtual()
        .start(() -> {
          if (free.availablePermits() == 0) {
            connection
                .protections()
                .record(Protection.BACKUPS, connection, "a backup waits for others to end");
          }
          if (awaitPlace(free)) {
            Thread.ofPlatform().name("backup").daemon().start(() -> run(free, view, writer));
          } else {
            view.close();
            fail(
                Status.RESOURCE_EXHAUSTED,
                "%d backups are already being sent".formatted(MAX_STREAMS));
          }
        });
  }

  private boolean awaitPlace(Semaphore free) {
    waiter = Thread.currentThread();
    try {
      return !call.isCancelled()
          && free.tryAcquire(ClientMemory.MAX_WAIT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException _) {
      return false;
    }
  }

  private void run(Semaphore free, ReadView view, Runnable writer) {
    try (view) {
      writer.run();
      call.onCompleted();
    } catch (ReaderGoneException gone) {
      LOG.info("a backup was not completed: {}", gone.getMessage());
      fail(Status.DEADLINE_EXCEEDED, String.valueOf(gone.getMessage()));
    } catch (RuntimeException | Invariant.Violation failure) {
      LOG.warn("a backup could not be sent", failure);
      fail(Status.INTERNAL, "the backup failed");
    } finally {
      free.release();
    }
  }

  private void fail(Status status, String description) {
    if (!call.isCancelled()) {
      call.onError(status.withDescription(description).asRuntimeException());
    }
  }

  /// Waits until the client can take the message, and sends it. Only the writer calls this.
  void send(T message) {
    long stalledSeconds = 0;
    while (!call.isReady()) {
      if (call.isCancelled()) {
        throw new ReaderGoneException("the client cancelled it");
      }
      try {
        if (!wakeUp.tryAcquire(1, TimeUnit.SECONDS)
            && losesPlace(
                ++stalledSeconds,
                othersWait.getAsBoolean(),
                connection.hasStopped(sentBytes > BUFFER_BYTES ? 10_000 : 2_000))) {
          connection
              .protections()
              .record(Protection.SLOW_CLIENT, connection, "it has stopped reading a backup");
          throw new ReaderGoneException("the client stopped reading");
        }
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
        throw new ReaderGoneException("interrupted");
      }
    }
    call.onNext(message);
    sentBytes += MESSAGE_BYTES;
  }

  static boolean losesPlace(long stalledSeconds, boolean othersWait, boolean isConnectionStalled) {
    return stalledSeconds >= STALL_SECONDS
        || (othersWait && (stalledSeconds >= BUSY_STALL_SECONDS || isConnectionStalled));
  }

  /// The client has cancelled or stalled.
  private static final class ReaderGoneException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    ReaderGoneException(String message) {
      super(message, null, false, false);
    }
  }
}
