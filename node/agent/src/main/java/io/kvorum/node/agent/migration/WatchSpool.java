package io.kvorum.node.agent.migration;

import io.grpc.Channel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.MetadataUtils;
import io.kvorum.node.client.keys.KeySpan;
import io.kvorum.node.proto.etcd.WatchGrpc;
import io.kvorum.node.proto.etcd.WatchRequest;
import io.kvorum.node.proto.etcd.WatchResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// A watch of all keys, whose responses wait in a file. For as long as a watcher is behind, etcd
/// reads all that it lacks ten times a second, and its writes wait meanwhile.
final class WatchSpool implements ClientResponseObserver<WatchRequest, WatchResponse> {
  private static final long MIN_CAPACITY_BYTES = 1L << 30;

  /// A fuller spool stops reading until it is empty, and the source may compact what it misses. The
  /// first copy of a larger source takes longer, so more changes wait for it.
  private final long capacityBytes;

  private final FileChannel file;
  private @Nullable ClientCallStreamObserver<WatchRequest> requests;
  private long written;
  private long read;
  private volatile @Nullable Status end;

  WatchSpool(FileChannel file, long sourceBytes) {
    capacityBytes = Math.max(MIN_CAPACITY_BYTES, sourceBytes);
    this.file = file;
  }

  void start(Channel channel, long revision) {
    var headers = new Metadata();
    headers.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
    WatchGrpc.newStub(channel)
        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
        .watch(this)
        .onNext(
            WatchRequest.newBuilder()
                .setCreateRequest(
                    KeySpan.EVERYTHING.watch().setStartRevision(revision).setFragment(true))
                .build());
  }

  /// Why the watch has ended; null while it runs.
  @Nullable Status end() {
    return end;
  }

  synchronized Optional<WatchResponse> poll() throws IOException {
    if (read == written) {
      return Optional.empty();
    }
    WatchResponse response = WatchResponse.parseFrom(take(take(Integer.BYTES).getInt()));
    if (read == written) {
      if (written >= capacityBytes) {
        Objects.requireNonNull(requests).request(1);
      }
      read = 0;
      written = 0;
    }
    return Optional.of(response);
  }

  private ByteBuffer take(int length) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(length);
    while (bytes.hasRemaining()) {
      read += file.read(bytes, read);
    }
    return bytes.flip();
  }

  @Override
  public void beforeStart(ClientCallStreamObserver<WatchRequest> stream) {
    stream.disableAutoRequestWithInitial(1);
    requests = stream;
  }

  @Override
  public synchronized void onNext(WatchResponse response) {
    if (response.getCanceled()) {
      end =
          Status.UNAVAILABLE.withDescription(
              "the watch was canceled: "
                  + (response.getCompactRevision() == 0 || !response.getCancelReason().isEmpty()
                      ? response.getCancelReason()
                      : "it fell behind a compaction"));
      return;
    }
    byte[] bytes = response.toByteArray();
    ByteBuffer frame =
        ByteBuffer.allocate(Integer.BYTES + bytes.length).putInt(bytes.length).put(bytes).flip();
    try {
      while (frame.hasRemaining()) {
        file.write(frame, written + frame.position());
      }
      written += frame.limit();
      if (written < capacityBytes) {
        Objects.requireNonNull(requests).request(1);
      }
    } catch (IOException e) {
      end = Status.UNAVAILABLE.withDescription("cannot keep its changes in --work-dir: " + e);
    }
  }

  @Override
  public void onError(Throwable error) {
    end = Status.fromThrowable(error);
  }

  @Override
  public void onCompleted() {
    end = Status.UNAVAILABLE.withDescription("the watch has ended");
  }

  void close() {
    Objects.requireNonNull(requests).cancel("no longer needed", null);
    try {
      file.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
