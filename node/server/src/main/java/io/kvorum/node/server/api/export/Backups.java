package io.kvorum.node.server.api.export;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.stub.ServerCallStreamObserver;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.datadir.BackupImage;
import io.kvorum.node.etcdformat.BackgroundHash;
import io.kvorum.node.etcdformat.bolt.BoltImage;
import io.kvorum.node.proto.etcd.ResponseHeader;
import io.kvorum.node.proto.etcd.SnapshotResponse;
import io.kvorum.node.server.pipeline.TransferThrottle;
import io.kvorum.node.server.status.DurationHistogram;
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

  /// The maximum message size. Clients accept 4 MiB.
  private static final int MAX_MESSAGE_BYTES = 1 << 20;

  private final String apiVersion;
  private final TransferThrottle pace;
  private final DurationHistogram timings;
  private final Semaphore free = new Semaphore(BackupCall.MAX_STREAMS, true);

  /// @param timings records the duration of completed backups
  public Backups(String apiVersion, TransferThrottle pace, DurationHistogram timings) {
    this.apiVersion = apiVersion;
    this.pace = pace;
    this.timings = timings;
  }

  /// Streams the state of a view. The view is always closed when the stream ends.
  public void send(ReadView view, ServerCallStreamObserver<SnapshotResponse> call) {
    var paced = new BackupCall<>(call);
    paced.start(free, view, () -> write(view, paced));
  }

  private void write(ReadView view, BackupCall<SnapshotResponse> call) {
    long began = System.nanoTime();
    BoltImage image = BackupImage.of(view, apiVersion);
    LOG.info("sending a backup of {} bytes at revision {}", image.sizeBytes(), view.revision());
    try (var hash = new BackgroundHash()) {
      var stream = new Stream(call, hash, view.revision(), image.sizeBytes());
      image.writeTo(stream::accept);
      stream.end();
    }
    long took = System.nanoTime() - began;
    timings.took(took);
    LOG.info("sent the backup in {} ms", TimeUnit.NANOSECONDS.toMillis(took));
  }

  /// Splits the file into messages, at the client's pace.
  private final class Stream {
    private final BackupCall<SnapshotResponse> call;
    private final BackgroundHash hash;
    private final ResponseHeader header;
    private long remaining;
    private ByteString waiting = ByteString.EMPTY;

    Stream(BackupCall<SnapshotResponse> call, BackgroundHash hash, long revision, long sizeBytes) {
      header = ResponseHeader.newBuilder().setRevision(revision).build();
      this.hash = hash;
      this.call = call;
      remaining = sizeBytes;
    }

    /// Takes ownership of the array, which is sent without a copy.
    void accept(byte[] bytes, int length) {
      hash.update(bytes, length);
      pace.await(length);
      for (int from = 0; from < length; from += MAX_MESSAGE_BYTES / 2) {
        int chunk = Math.min(MAX_MESSAGE_BYTES / 2, length - from);
        waiting = waiting.concat(UnsafeByteOperations.unsafeWrap(bytes, from, chunk));
        if (waiting.size() >= BackupCall.MESSAGE_BYTES) {
          sendWaiting();
        }
      }
    }

    void end() {
      sendWaiting();
      send(UnsafeByteOperations.unsafeWrap(hash.finish()));
    }

    private void sendWaiting() {
      remaining -= waiting.size();
      send(waiting);
      waiting = ByteString.EMPTY;
    }

    private void send(ByteString blob) {
      call.send(
          SnapshotResponse.newBuilder()
              .setHeader(header)
              .setRemainingBytes(remaining)
              .setBlob(blob)
              .setVersion(apiVersion)
              .build());
    }
  }
}
