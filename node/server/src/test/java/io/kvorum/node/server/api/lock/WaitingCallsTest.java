package io.kvorum.node.server.api.lock;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.server.api.OpenStreams;
import io.kvorum.node.transport.limits.ClientMemory;
import io.kvorum.node.transport.limits.ConnectionMemory;
import io.kvorum.testkit.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class WaitingCallsTest {
  private final ClientMemory memory = new ClientMemory(1 << 20);
  private final WaitingCalls calls = new WaitingCalls(new OpenStreams(), memory);
  private final CompletableFuture<Boolean> write = new CompletableFuture<>();

  @Test
  void cancelledCalls_countUntilTheirWritesAreAnswered() {
    try (var context =
        Context.current()
            .withValue(ConnectionMemory.OF_CALL, memory.current())
            .withCancellation()) {
      context.run(() -> assertThat(isAdmitted(200_000)).isTrue());
      assertThat(isAdmitted(1)).isTrue();
    }
    assertThat(isAdmitted(1)).isFalse();

    write.complete(true);
    Await.until("there is room", Duration.ofMinutes(2), () -> isAdmitted(1));
  }

  private boolean isAdmitted(int bytes) {
    var errors = new ArrayList<Throwable>();
    calls.run(
        PutRequest.newBuilder().setValue(ByteString.copyFrom(new byte[bytes])).build(),
        new StreamObserver<>() {
          @Override
          public void onNext(Object response) {}

          @Override
          public void onError(Throwable failure) {
            errors.add(failure);
          }

          @Override
          public void onCompleted() {}
        },
        write::join);
    return errors.isEmpty();
  }
}
