package io.kvorum.suite.members;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.StatusRuntimeException;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.testkit.Await;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/// Clients that read from one member as fast as they can. It is warm when they are constructed.
public final class Readers implements AutoCloseable {
  private static final Duration BOUND = Duration.ofMinutes(5);
  private static final int THREADS = 16;
  private static final int READS_UNTIL_WARM = 12_000;

  private final ManagedChannel channel;
  private final AtomicLong reads = new AtomicLong();

  public Readers(String endpoint) {
    channel = ManagedChannelBuilder.forTarget(endpoint).usePlaintext().build();
    for (int i = 0; i < THREADS; i++) {
      Thread.ofVirtual().start(this::read);
    }
    Await.until("the member is warm", BOUND, () -> reads.get() >= READS_UNTIL_WARM);
  }

  /// A serializable read goes on while the members change their leader.
  private void read() {
    var request =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("k"))
            .setSerializable(true)
            .build();
    try {
      while (true) {
        var _ = KVGrpc.newBlockingStub(channel).range(request);
        reads.incrementAndGet();
      }
    } catch (StatusRuntimeException e) {
      if (!channel.isShutdown()) {
        throw e;
      }
    }
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }
}
