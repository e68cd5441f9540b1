package io.kvorum.node.server.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.kvorum.node.backup.bolt.BoltImage;
import io.kvorum.node.backup.etcd.BackupFile;
import io.kvorum.node.backup.etcd.EtcdBuckets;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.proto.etcd.SnapshotResponse;
import io.kvorum.node.server.api.DowngradeJob;
import io.kvorum.node.server.snapshot.StateHolder;
import io.kvorum.node.server.status.DurationHistogram;
import java.security.MessageDigest;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Streams backups to clients: a point-in-time state in etcd's file format, followed by its
/// SHA-256.
///
/// The file is never written to this member's disk. It is generated from one view, which pins that
/// state while writes continue. Each stream has its own thread, which waits for the client, and
/// uses a few megabytes of memory.
public final class Backups {
  private static final Logger LOG = LoggerFactory.getLogger(Backups.class);

  /// Each stream occupies a core and keeps the store from dropping overwritten data.
  private static final int MAX_STREAMS = 4;

  /// A message is sent once it reaches this size. On a cold JVM, thousands of small messages take a
  /// second; hundreds of large ones do not.
  private static final int MESSAGE_BYTES = 256 << 10;

  /// The maximum message size. Clients accept 4 MiB.
  private static final int MAX_MESSAGE_BYTES = 1 << 20;

  /// Bytes that may queue for the connection, so that the backup thread and the event loop do not
  /// wake each other for every message.
  private static final int QUEUED_BYTES = 256 << 10;

  /// A client that reads nothing for this long is considered gone.
  private static final long STALL_MILLIS = 300_000;

  private final String apiVersion;
  private final DurationHistogram timings;
  private final Semaphore free = new Semaphore(MAX_STREAMS);

  /// @param timings records the duration of completed backups
  public Backups(String apiVersion, DurationHistogram timings) {
    this.apiVersion = apiVersion;
    this.timings = timings;
  }

  /// Streams the state of a view. The view is always closed when the stream ends.
  public void send(ReadView view, ServerCallStreamObserver<SnapshotResponse> call) {
    if (!free.tryAcquire()) {
      view.close();
      call.onError(
          Status.RESOURCE_EXHAUSTED
              .withDescription("%d backups are already being sent".formatted(MAX_STREAMS))
              .asRuntimeException());
      return;
    }
    call.setOnReadyThreshold(QUEUED_BYTES);
    var wakeUp = new Semaphore(0);
    call.setOnReadyHandler(wakeUp::release);
    call.setOnCancelHandler(wakeUp::release);
    Thread.ofPlatform().name("backup").daemon().start(() -> run(view, call, wakeUp));
  }

  private void run(
      ReadView view, ServerCallStreamObserver<SnapshotResponse> call, Semaphore wakeUp) {
    try (view) {
      long began = System.nanoTime();
      String downgrade = DowngradeJob.target(view).orElse("");
      var buckets = new EtcdBuckets(view, StateHolder.cluster(view), apiVersion, downgrade).all();
      BoltImage image = BoltImage.layOut(buckets);
      LOG.info("sending a backup of {} bytes at revision {}", image.sizeBytes(), view.revision());
      var stream = new Stream(call, wakeUp, image.sizeBytes());
      image.writeTo(stream::accept);
      stream.end();
      long took = System.nanoTime() - began;
      timings.took(took);
      LOG.info("sent the backup in {} ms", TimeUnit.NANOSECONDS.toMillis(took));
    } catch (ReaderGoneException gone) {
      LOG.info("a backup was not completed: {}", gone.getMessage());
      if (!call.isCancelled()) {
        call.onError(
            Status.DEADLINE_EXCEEDED.withDescription(gone.getMessage()).asRuntimeException());
      }
    } catch (RuntimeException failure) {
      LOG.warn("a backup could not be sent", failure);
      call.onError(Status.INTERNAL.withDescription("the backup failed").asRuntimeException());
    } finally {
      free.release();
    }
  }

  /// The client has cancelled or stalled.
  private static final class ReaderGoneException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    ReaderGoneException(String message) {
      super(message, null, false, false);
    }
  }

  /// Splits the file into messages, at the client's pace.
  private final class Stream {
    private final ServerCallStreamObserver<SnapshotResponse> call;
    private final Semaphore wakeUp;
    private final MessageDigest hash = BackupFile.sha256();
    private long remaining;
    private ByteString waiting = ByteString.EMPTY;

    Stream(ServerCallStreamObserver<SnapshotResponse> call, Semaphore wakeUp, long sizeBytes) {
      this.call = call;
      this.wakeUp = wakeUp;
      remaining = sizeBytes;
    }

    /// Takes ownership of the array, which is sent without a copy.
    void accept(byte[] bytes, int length) {
      hash.update(bytes, 0, length);
      for (int from = 0; from < length; from += MAX_MESSAGE_BYTES / 2) {
        int piece = Math.min(MAX_MESSAGE_BYTES / 2, length - from);
        waiting = waiting.concat(UnsafeByteOperations.unsafeWrap(bytes, from, piece));
        if (waiting.size() >= MESSAGE_BYTES) {
          sendWaiting();
        }
      }
    }

    void end() {
      sendWaiting();
      send(UnsafeByteOperations.unsafeWrap(hash.digest()));
      call.onCompleted();
    }

    private void sendWaiting() {
      remaining -= waiting.size();
      send(waiting);
      waiting = ByteString.EMPTY;
    }

    private void send(ByteString blob) {
      awaitReader();
      call.onNext(
          SnapshotResponse.newBuilder()
              .setRemainingBytes(remaining)
              .setBlob(blob)
              .setVersion(apiVersion)
              .build());
    }

    private void awaitReader() {
      while (!call.isReady()) {
        if (call.isCancelled()) {
          throw new ReaderGoneException("the client cancelled it");
        }
        try {
          if (!wakeUp.tryAcquire(STALL_MILLIS, TimeUnit.MILLISECONDS)) {
            throw new ReaderGoneException("the client stopped reading");
          }
        } catch (InterruptedException _) {
          Thread.currentThread().interrupt();
          throw new ReaderGoneException("interrupted");
        }
      }
    }
  }
}
